#include "daybook/erasure/internal/tracked_log.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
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
      list_(LogsOf(engine), rules_, [this](const std::vector<ErasureNote>& notes) { guard_.Add(notes); }) {}

absl::Status TrackedLog::Open() {
  DAYBOOK_RETURN_IF_ERROR(list_.Load());
  DAYBOOK_RETURN_IF_ERROR(guard_.Open(list_));
  if (guard_.Count(Presence::kMissing) == 0) return absl::OkStatus();
  engine_.WithholdReads();
  Log(LogLevel::kError, "no data is served", {{"why", std::string(Readiness().message())}});
  return absl::OkStatus();
}

absl::Status TrackedLog::RepeatLost(const RepeatErasure& repeat) {
  for (const auto& [stream, erased_at_us] : guard_.Lost()) {
    Log(LogLevel::kWarning, "repeating an erasure from the register", {{"stream", stream}});
    const runtime::CommandOptions options = {.source_time = Timestamp::FromMicros(erased_at_us),
                                             .source_change = kRepeatedErasure};
    const absl::Status repeated = repeat(engine_, StreamId::Parse(stream).value_or(StreamId()), options);
    DAYBOOK_RETURN_IF_ERROR(Annotate(repeated, "the erasure of " + stream + " cannot be repeated"));
  }
  return absl::OkStatus();
}

absl::Status TrackedLog::Readiness() const {
  if (engine_.CheckReads().ok()) return absl::OkStatus();
  const std::size_t missing = guard_.Count(Presence::kMissing);
  if (missing == 0) return absl::UnavailableError("the repeated erasures are not swept yet; see `daybook erasures`");
  return WithReason(absl::FailedPreconditionError(
                        absl::StrCat("the log lacks erasures that the erasure register names (", missing,
                                     "). `daybook erasures` lists their streams. Send their erasing commands again")),
                    "ERASURES_MISSING");
}

// Histories and subscriptions show erased values until a sweep.
void TrackedLog::ResumeReadsIfSafe(Sweeper& sweeper) {
  if (engine_.CheckReads().ok() || guard_.Count(Presence::kMissing) > 0) return;
  if (!repeated_by_) repeated_by_ = engine_.LogEnds();
  if (!engine_.models().Pending(engine_.models().ServedNames(), *repeated_by_).empty()) return;
  if (awaited_sweeps_ == 0) awaited_sweeps_ = sweeper.Request().value_or(0);
  if (sweeper.ended() < awaited_sweeps_ || !sweeper.error().ok()) return;
  engine_.ResumeReads();
  Log(LogLevel::kInfo, "the log has every erasure in the register, and data is served again");
}

void TrackedLog::Start(Sweeper& sweeper, app::Host& host) {
  observe::Metrics& metrics = host.metrics();
  metrics.AddCallback("erasures_pending", "Erasures whose data is still in the files of this process", {},
                      [this] { return static_cast<double>(list_.counts().pending); });
  metrics.AddCallback("erasures_blocked", "Pending erasures that the sweep refuses until the domain is corrected", {},
                      [this] { return static_cast<double>(list_.counts().blocked); });
  metrics.AddCallback("erasures_missing", "Streams whose erasure is in the register, but not in the log", {},
                      [this] { return static_cast<double>(guard_.Count(Presence::kMissing)); });
  metrics.AddCallback("erasures_recreated", "Streams that a restore lost with their erasure, and that exist again", {},
                      [this] { return static_cast<double>(guard_.Count(Presence::kRecreated)); });
  metrics.AddCallback("erasure_oldest_pending_seconds", "Age of the oldest pending erasure; 0 if there is none", {},
                      [this] {
                        const ErasureList::Counts counts = list_.counts();
                        const std::int64_t age_us = Clock::System().Now().micros() - counts.oldest_recorded_at_us;
                        return counts.pending == 0 ? 0.0 : static_cast<double>(std::max<std::int64_t>(age_us, 0)) / 1e6;
                      });
  host.health().AddCheck("erasures", [this] { return Readiness(); });
  task_.emplace(kFollowInterval, [this, &sweeper] {
    Follow();
    ResumeReadsIfSafe(sweeper);
  });
  host.AtStop([this] {
    stop_.request_stop();
    task_.reset();
    Follow();  // registers the last erasures
  });
}

void TrackedLog::Follow() {
  absl::Status followed = list_.CatchUp(stop_.get_token());
  followed.Update(guard_.Update());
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
  const auto category = std::string_view(filter.stream).substr(0, filter.stream.find('/'));
  if (!filter.stream.empty() && std::ranges::count(rules_.aggregates(), category, &AggregatePart::category) == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("The service has no aggregate with the category ", ToAbsl(category), "."));
  }
  Follow();
  if (const absl::Status failure = error(); !failure.ok()) report.set_error(std::string(failure.message()));
  const ErasureList::Counts counts = list_.counts();
  report.set_has_log(true);
  report.set_pending(counts.pending);
  report.set_blocked(counts.blocked);
  report.set_missing(guard_.Count(Presence::kMissing));
  report.set_recreated(guard_.Count(Presence::kRecreated));
  for (const std::string& one : guard_.Streams(Presence::kMissing, filter.limit)) report.add_missing_streams(one);
  for (const std::string& one : guard_.Streams(Presence::kRecreated, filter.limit)) report.add_recreated_streams(one);
  report.set_has_more(std::max(report.missing(), report.recreated()) > filter.limit);
  DAYBOOK_ASSIGN_OR_RETURN(const auto own, CopiesOfEngine(engine_, outcome_retention_));
  copies.insert(copies.end(), own.begin(), own.end());
  return DescribeErasures(&list_, copies, filter, report);
}

}  // namespace daybook::erasure::internal
