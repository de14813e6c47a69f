#include "consolidation/apply/apply.h"

#include <algorithm>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "consolidation/apply/session.h"
#include "consolidation/references/questions.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

namespace app = daybook::app;
using daybook::LogLevel;
using daybook::MonotonicNow;

constexpr absl::Duration kPollInterval = absl::Milliseconds(200);
constexpr absl::Duration kReconnectDelayMax = absl::Seconds(5);
constexpr absl::Duration kRetryIntervalMax = absl::Seconds(30);
constexpr absl::Duration kBrokenTablesInterval = absl::Seconds(2);
constexpr absl::Duration kLogInterval = absl::Seconds(2);
// Counting and retrying the waiting rows are each followed by a pause of this many times their duration.
constexpr int kPauseFactor = 10;

struct Progress {
  absl::Status error = absl::UnavailableError("connecting to the destination");
  std::uint64_t position = 0;
  bool is_settled = false;  // no row is due, and the counts are current
  std::map<std::string, std::int64_t> waiting = {{kParent, 0}, {kCollision, 0}, {kRejected, 0}, {kReferenced, 0}};

  std::int64_t refused() const { return waiting.at(kCollision) + waiting.at(kRejected) + waiting.at(kReferenced); }
};

// Runs one session after another on its own thread, and reports their progress.
class Follower {
 public:
  Follower(app::Engine& engine, v1::Plan plan) : engine_(engine), plan_(std::move(plan)) {}

  // A destination that does not fit prevents the start. One that is unreachable only makes the program unready.
  absl::Status Start(app::Host& host) {
    absl::StatusOr<Session> first = Session::Open(engine_, plan_, broken_, stop_);
    if (!first.ok() && !absl::IsUnavailable(first.status())) return first.status();
    Expose(host);
    const auto failures =
        host.metrics().GetCounter("tables_apply_failures_total", "Failed sessions with the destination");
    thread_ = std::jthread(&Follower::Run, this, std::move(first), failures);
    host.AtStop([this] {
      stop_.Notify();
      thread_.join();
    });
    return absl::OkStatus();
  }

 private:
  void Run(absl::StatusOr<Session> session, daybook::observe::Counter failures) {
    for (absl::Duration delay = kPollInterval;; delay = std::min(2 * delay, kReconnectDelayMax)) {
      const absl::Status error = session.ok() ? Follow(*session) : session.status();
      if (stop_.HasBeenNotified()) return;
      session = error;  // closes the connection, which releases its locks
      failures.Increment();
      Progress next = progress();
      if (next.error.ok()) delay = kPollInterval;
      if (std::exchange(next.error, error) != error) {
        daybook::Log(LogLevel::kWarning, "cannot write to the destination; retrying",
                     {{"error", std::string(error.message())}});
      }
      Publish(next);
      if (stop_.WaitForNotificationWithTimeout(delay)) return;
      session = Session::Open(engine_, plan_, broken_, stop_);
    }
  }

  absl::Status Follow(Session& session) {
    Progress next = progress();
    next.error = session.problems();
    broken_ = Session::BrokenTables::kHoldRows;
    next.is_settled = false;
    for (bool is_busy = true; !stop_.HasBeenNotified();) {
      if (!next.error.ok() && MonotonicNow() >= read_tables_at_) {
        DAYBOOK_RETURN_IF_ERROR(session.ReadTables(plan_));
        next.error = session.problems();
        read_tables_at_ = MonotonicNow() + kBrokenTablesInterval;
      }
      DAYBOOK_ASSIGN_OR_RETURN(const bool had_events,
                               session.ApplyEvents(is_busy ? absl::ZeroDuration() : kPollInterval));
      const absl::Duration began = MonotonicNow();
      DAYBOOK_ASSIGN_OR_RETURN(const bool had_due, session.ApplyDue());
      if (had_due && is_retrying_) retry_at_ += kPauseFactor * (MonotonicNow() - began);
      is_retrying_ &= had_due;
      is_busy = had_events || had_due;
      next.position = session.position();
      next.is_settled &= !is_busy;
      // `resolve` changes the counts too, so they are also read while nothing happens here.
      if (MonotonicNow() >= count_at_) {
        DAYBOOK_RETURN_IF_ERROR(Count(session.database(), next));
        next.is_settled = !is_busy;
      }
      if (!had_due && next.refused() > 0 && Lag(next) < kBatchRows)
        DAYBOOK_RETURN_IF_ERROR(RetryRefused(session.database()));
      Publish(next);
      LogProgress(next);
    }
    return absl::OkStatus();
  }

  absl::Status Count(Connection& database, Progress& next) {
    const absl::Duration began = MonotonicNow();
    DAYBOOK_ASSIGN_OR_RETURN(const auto counts,
                             database.Query("SELECT reason, count(*) FROM daybook_tables.waiting GROUP BY 1"));
    const auto before = std::exchange(next.waiting, Progress().waiting);
    for (int row = 0; row < counts.size(); ++row) next.waiting[*counts.value(row, 0)] = counts.number(row, 1);
    if (next.waiting != before) retry_interval_ = 2 * kPollInterval;
    count_at_ = began + std::max(kPollInterval, kPauseFactor * (MonotonicNow() - began));
    return absl::OkStatus();
  }

  // The log does not tell when the destination's other writers remove an obstacle.
  absl::Status RetryRefused(Connection& database) {
    if (MonotonicNow() < retry_at_ + retry_interval_) return absl::OkStatus();
    retry_at_ = MonotonicNow();
    retry_interval_ = std::min(2 * retry_interval_, kRetryIntervalMax);
    is_retrying_ = true;
    DAYBOOK_RETURN_IF_ERROR(BeginExclusive(database).status());
    return database.Execute("UPDATE daybook_tables.waiting SET due = true WHERE reason <> 'parent'; COMMIT");
  }

  void LogProgress(const Progress& next) {
    const bool is_news = next.position != logged_.position || next.waiting != logged_.waiting;
    if (!is_news || MonotonicNow() < log_at_) return;
    logged_ = next;
    log_at_ = MonotonicNow() + kLogInterval;
    daybook::Log(LogLevel::kInfo, "applied changes to the destination",
                 {{"position", static_cast<std::int64_t>(next.position)},
                  {"lag_events", static_cast<std::int64_t>(Lag(next))},
                  {"waiting_for_parents", next.waiting.at(kParent)},
                  {"refused", next.refused()}});
  }

  void Expose(app::Host& host) {
    host.health().AddCheck("destination", [this] { return progress().error; });
    host.health().AddNote("collisions", [this] {
      const std::int64_t rows = progress().refused();
      return rows == 0 ? "" : absl::StrCat("refused rows: ", rows, ". Run daybook-tables collisions");
    });
    host.metrics().AddCallback("tables_apply_lag_events", "Events that the destination has not received", {},
                               [this] { return static_cast<double>(Lag(progress())); });
    for (const char* reason : {kParent, kCollision, kRejected, kReferenced}) {
      host.metrics().AddCallback("tables_waiting_rows", "Rows whose newest version is not in the destination",
                                 {{"reason", reason}},
                                 [this, reason] { return static_cast<double>(progress().waiting.at(reason)); });
    }
    host.AddStatus("destination", [this] {
      const Progress now = progress();
      const std::uint64_t lag = Lag(now);
      const char* const activity = now.is_settled && lag == 0 ? "caught_up" : "applying";
      std::string waiting;
      for (const auto& [reason, rows] : now.waiting)
        absl::StrAppend(&waiting, waiting.empty() ? "" : ",", app::QuotedJson(reason), ":", rows);
      return absl::StrCat(R"({"state":")", now.error.ok() ? activity : "failing", R"(","position":)", now.position,
                          R"(,"lag_events":)", lag, R"(,"waiting":{)", waiting, R"(},"error":)",
                          app::QuotedJson(std::string(now.error.message())), "}");
    });
  }

  std::uint64_t Lag(const Progress& reached) { return engine_.store().DurableWatermark().value() - reached.position; }

  Progress progress() {
    const absl::MutexLock lock(&mu_);
    return progress_;
  }

  void Publish(const Progress& next) {
    const absl::MutexLock lock(&mu_);
    progress_ = next;
  }

  app::Engine& engine_;
  const v1::Plan plan_;
  absl::Notification stop_;

  // Only the thread uses these. The times are monotonic.
  absl::Duration count_at_;
  absl::Duration log_at_;
  absl::Duration read_tables_at_;
  absl::Duration retry_at_;
  absl::Duration retry_interval_;
  bool is_retrying_ = false;
  Session::BrokenTables broken_ = Session::BrokenTables::kRefuse;  // until the destination has matched once
  Progress logged_;

  absl::Mutex mu_;
  Progress progress_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

class Into final : public app::Extension {
 public:
  explicit Into(std::function<absl::StatusOr<v1::Plan>()> plan) : plan_(std::move(plan)) {}

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (daybook::FlagValue(FLAGS_into).empty()) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(v1::Plan plan, plan_());
    DAYBOOK_RETURN_IF_ERROR(CheckAnswered(plan));
    return host.Keep(std::make_unique<Follower>(engine, std::move(plan))).Start(host);
  }

 private:
  std::function<absl::StatusOr<v1::Plan>()> plan_;
};

}  // namespace
}  // namespace tables::apply

std::unique_ptr<daybook::app::Extension> tables::Apply(std::function<absl::StatusOr<v1::Plan>()> plan) {
  return std::make_unique<apply::Into>(std::move(plan));
}
