// What operators see of a runner, and their requests to it.
#include <limits>
#include <set>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/codec/internal/envelope.h"
#include "daybook/process/internal/refusals.h"
#include "daybook/process/internal/runner/catch_up.h"
#include "daybook/process/internal/runner/runner_impl.h"
#include "daybook/process/internal/saga/saga_machine.h"

namespace daybook::process {

constexpr std::uint64_t kCountedAtMost = 10'000;
constexpr absl::Duration kStoredListsWait = absl::Milliseconds(500);

ProcessRunner::Impl::Kind* ProcessRunner::Impl::Find(std::string_view category) const {
  for (const auto& kind : kinds) {
    if (kind->category == category) return kind.get();
  }
  return nullptr;
}

Timestamp ProcessRunner::Impl::StuckBefore() const {
  return Timestamp::FromMicros(options.clock->Now().micros() - absl::ToInt64Microseconds(options.stuck_after));
}

// The log's time survives a restart, which the time of the first failure would not.
Timestamp ProcessRunner::Impl::RecordedAt(std::string_view row) const {
  if (row.starts_with(internal::kDeadlines)) return Timestamp::FromMicros(internal::ReadDeadlineKey(row).due_us);
  const LogPlace place = internal::ReadPlace(row);
  runtime::Partition& log = *own.logs()[own.logs().size() == 1 ? 0 : place.partition.value()];
  const auto events = log.store().ReadAll(place.position);
  if (!events->Next().value_or(false)) return options.clock->Now();
  const absl::StatusOr<EventMetadata> metadata = codec::DecodeEnvelope(events->event().envelope);
  return metadata.ok() ? metadata->recorded_at : options.clock->Now();
}

void ProcessRunner::Impl::Hold(Kind& kind, internal::HeldWork::Handle& handle, std::string_view row,
                               ProcessFailure failure, const absl::Status& status) {
  failure.error = std::string(status.message());
  failure.response = internal::ResponseOf(status);
  // A full queue is back pressure, however old the work is.
  if (!handle) failure.since = absl::IsResourceExhausted(status) ? options.clock->Now() : RecordedAt(row);
  kind.held.Hold(handle, failure, failure.call.empty() ? internal::CallNumber() : internal::ReadCallNumber(row));
  const absl::MutexLock lock(&mu);
  kind.last_error = std::move(failure.error);
}

bool ProcessRunner::Impl::IsWorthLogging(const absl::Status& status) {
  return !absl::IsResourceExhausted(status) && !absl::IsCancelled(status);
}

void ProcessRunner::Impl::LogFailure(const Kind& kind, const std::string& process_key, const absl::Status& status) {
  Log(LogLevel::kWarning, "a process instance has failed; retrying",
      {{"process", absl::StrCat(kind.category, "/", process_key)},
       {"error", internal::WithoutResponse(status).ToString()}});
}

ProcessStatus ProcessRunner::Impl::StatusOf(const Kind& kind) const {
  ProcessStatus status;
  status.name = kind.category;
  std::set<std::string> stuck;
  const auto count = [&](std::string_view prefix) {
    const std::unique_ptr<store::KeyValueCursor> rows = kind.model->ScanPrefix(prefix);
    std::uint64_t counted = 0;
    while (counted < kCountedAtMost && rows->Next().value_or(false)) {
      ++counted;
      const std::string_view key = rows->key();
      if (!key.starts_with(internal::kDeadlines)) continue;
      // A saga that became stuck under release 0.3.0 has no mark until its next attempt.
      if (key.ends_with(internal::kSagaStuckMark) || key.ends_with(internal::kSagaStuck)) {
        stuck.insert(internal::ReadDeadlineKey(key).process_key);
      }
    }
    return counted;
  };
  status.inputs = count(internal::kInputs);
  status.commands = count(internal::kCommands);
  status.calls = count(internal::kCalls);
  status.deadlines = count(internal::kDeadlines);
  if (status.deadlines == kCountedAtMost) count(internal::DeadlinesFrom(daybook::internal::kNever.micros()));
  if (kind.outbox != nullptr) {
    status.calls = std::min(status.calls + kind.outbox->open_calls, kCountedAtMost);
    status.deadlines = std::min(status.deadlines + kind.outbox->open_timers, kCountedAtMost);
  }
  status.not_taken = count(internal::kFailures);
  status.sagas_stuck = stuck.size();
  kind.held.Count(StuckBefore(), stuck, status);
  status.clock_behind_seconds = clock_watch.behind_seconds();
  const absl::MutexLock lock(&mu);
  status.calls_failed = kind.report.calls_failed();
  status.calls_refused = kind.report.calls_refused();
  status.commands_misrouted = kind.report.commands_misrouted();
  status.last_error = kind.last_error;
  status.calls_unhandled = kind.unhandled;
  std::erase_if(status.calls_unhandled, [&](const std::string& to) { return !status.calls_failing.contains(to); });
  return status;
}

std::vector<std::string> ProcessRunner::Names() const {
  std::vector<std::string> all;
  for (const auto& kind : impl_->kinds) all.push_back(kind->category);
  return all;
}

std::vector<ProcessStatus> ProcessRunner::Status() const {
  // A list postpones storing its rows until somebody waits for them. One that is far behind is counted as it is.
  std::vector<std::string> lists;
  for (const auto& kind : impl_->kinds) lists.push_back(kind->todo);
  if (lists.empty()) return {};
  const absl::Status stored = impl_->models.WaitUntil(lists, internal::EndsOf(impl_->own.logs()), kStoredListsWait);
  if (!stored.ok()) Log(LogLevel::kDebug, "counting to-do lists that are behind", {{"why", stored.ToString()}});
  std::vector<ProcessStatus> all;
  for (const auto& kind : impl_->kinds) all.push_back(impl_->StatusOf(*kind));
  return all;
}

std::vector<std::string> ProcessRunner::KeysWithDeadlines(std::string_view category) const {
  std::vector<std::string> keys;
  for (const auto& kind : impl_->kinds) {
    if (kind->category != category) continue;
    const std::unique_ptr<store::KeyValueCursor> rows = kind->model->ScanPrefix(internal::kDeadlines);
    while (keys.size() < kCountedAtMost && rows->Next().value_or(false)) {
      keys.push_back(internal::ReadDeadlineKey(rows->key()).process_key);
    }
  }
  return keys;
}

std::map<std::string, std::string> ProcessRunner::Failures(std::string_view category) const {
  std::map<std::string, std::string> errors;
  for (ProcessFailure& failure : FailuresFrom(category, "", std::numeric_limits<std::size_t>::max())) {
    errors.emplace(std::move(failure.process_key), std::move(failure.error));
  }
  return errors;
}

std::vector<ProcessFailure> ProcessRunner::FailuresFrom(std::string_view category, std::string_view first_key,
                                                        std::size_t instances_max) const {
  const Impl::Kind* const kind = impl_->Find(category);
  if (kind == nullptr) return {};
  return kind->held.From(first_key, instances_max, impl_->StuckBefore());
}

bool ProcessRunner::RetryNow(const StreamId& process) {
  Impl::Kind* const kind = impl_->Find(process.category());
  return kind != nullptr && kind->held.RequestRetry(std::string(process.key()));
}

std::size_t ProcessRunner::RetryAllNow(std::string_view category) {
  Impl::Kind* const kind = impl_->Find(category);
  return kind == nullptr ? 0 : kind->held.RequestRetryOfAll();
}

void ProcessRunner::Impl::SkipRequestedBackoffs(Kind& kind) {
  const internal::HeldWork::Requests requests = kind.held.TakeRequests();
  if (!requests.is_all && requests.process_keys.empty()) return;
  for (const auto& [to, number] : requests.calls) kind.callees[to].queue.SkipBackoff(number);
  for (auto& [to, callee] : kind.callees) {
    if (requests.is_all) callee.queue.SkipAllBackoffs();
  }
  for (auto next = kind.retries.upper_bound(absl::ZeroDuration()); next != kind.retries.end();) {
    const auto retry = next++;
    if (!requests.is_all && !requests.process_keys.contains(retry->second.second)) continue;
    kind.retries.emplace(absl::ZeroDuration(), std::move(kind.retries.extract(retry).mapped()));
  }
}

}  // namespace daybook::process
