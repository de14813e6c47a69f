#include "daybook/erasure/internal/tracked_log.h"

#include <algorithm>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace daybook::erasure::internal {
namespace {

constexpr absl::Duration kFollowInterval = absl::Milliseconds(200);

std::vector<store::EventStore*> LogsOf(const app::Engine& engine) {
  std::vector<store::EventStore*> logs;
  for (const store::OpenStore& store : engine.stores()) {
    if (store.events != nullptr) logs.push_back(store.events);
  }
  return logs;
}

}  // namespace

TrackedLog::TrackedLog(app::Engine& engine, const std::vector<AggregatePart>& aggregates, std::string register_file,
                       absl::Duration outcome_retention)
    : engine_(engine),
      outcome_retention_(outcome_retention),
      rules_(aggregates),
      guard_(std::move(register_file), engine, rules_),
      list_(LogsOf(engine), rules_, [this](const std::vector<ErasureNote>& notes) { return guard_.Register(notes); }) {}

absl::Status TrackedLog::Open() {
  DAYBOOK_RETURN_IF_ERROR(list_.Load());
  return guard_.Open(list_);
}

void TrackedLog::Start(app::Host& host) {
  observe::Metrics& metrics = host.metrics();
  metrics.AddCallback("erasures_pending", "Erasures whose data is still in the files of this process", {},
                      [this] { return static_cast<double>(list_.counts().pending); });
  metrics.AddCallback("erasures_blocked", "Pending erasures that the sweep refuses until the domain is corrected", {},
                      [this] { return static_cast<double>(list_.counts().blocked); });
  metrics.AddCallback("erasures_missing", "Streams whose erasure is in the register, but not in the log", {},
                      [this] { return static_cast<double>(guard_.missing()); });
  metrics.AddCallback("erasure_oldest_pending_seconds", "Age of the oldest pending erasure; 0 if there is none", {},
                      [this] {
                        const ErasureList::Counts counts = list_.counts();
                        const std::int64_t age_us = Clock::System().Now().micros() - counts.oldest_recorded_at_us;
                        return counts.pending == 0 ? 0.0 : static_cast<double>(std::max<std::int64_t>(age_us, 0)) / 1e6;
                      });
  host.health().AddCheck("erasures", [this] { return guard_.Readiness(); });
  task_.emplace(kFollowInterval, [this] { Follow(); });
  host.AtStop([this] {
    stop_.request_stop();
    task_.reset();
    Follow();  // registers the last erasures
  });
}

void TrackedLog::Follow() {
  const absl::Status followed = list_.CatchUp(stop_.get_token());
  guard_.ResumeReadsIfSafe();
  const absl::MutexLock lock(&mu_);
  if (!followed.ok() && followed != error_) {
    Log(LogLevel::kError, "new erasures cannot be recorded", {{"error", followed.ToString()}});
  }
  error_ = followed;
}

absl::Status TrackedLog::error() const {
  const absl::MutexLock lock(&mu_);
  return error_;
}

absl::Status TrackedLog::Describe(std::vector<app::internal::DataCopy> copies, const ReportFilter& filter,
                                  v1::ErasureReport& report) {
  if (const absl::Status followed = list_.CatchUp(stop_.get_token()); !followed.ok()) {
    report.set_error(std::string(followed.message()));
  }
  const ErasureList::Counts counts = list_.counts();
  report.set_has_log(true);
  report.set_pending(counts.pending);
  report.set_blocked(counts.blocked);
  report.set_missing(guard_.missing());
  for (const std::string& stream : guard_.MissingStreams(filter.limit)) report.add_missing_streams(stream);
  report.set_has_more(report.missing() > filter.limit);
  DAYBOOK_ASSIGN_OR_RETURN(const auto own, CopiesOfEngine(engine_, outcome_retention_));
  copies.insert(copies.end(), own.begin(), own.end());
  return DescribeErasures(&list_, copies, filter, report);
}

}  // namespace daybook::erasure::internal
