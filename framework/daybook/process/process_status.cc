// What operators see of a runner, and their requests to it.
#include "daybook/process/internal/runner_impl.h"
#include "daybook/process/internal/saga_machine.h"

namespace daybook::process {

constexpr std::uint64_t kCountedAtMost = 10'000;

ProcessStatus ProcessRunner::Impl::StatusOf(const Kind& kind) const {
  ProcessStatus status;
  status.name = kind.category;
  const auto count = [&](std::string_view prefix) {
    const std::unique_ptr<store::KeyValueCursor> rows = kind.model->ScanPrefix(prefix);
    std::uint64_t counted = 0;
    while (counted < kCountedAtMost && rows->Next().value_or(false)) {
      ++counted;
      if (prefix == internal::kDeadlines && rows->key().ends_with(internal::kSagaStuck)) ++status.sagas_stuck;
    }
    return counted;
  };
  status.inputs = count(internal::kInputs);
  status.commands = count(internal::kCommands);
  status.calls = count(internal::kCalls);
  status.deadlines = count(internal::kDeadlines);
  status.not_taken = count(internal::kFailures);
  status.clock_behind_seconds = clock_watch.behind_seconds();
  const absl::MutexLock lock(&mu);
  status.calls_failed = kind.report.calls_failed();
  status.calls_refused = kind.report.calls_refused();
  status.commands_misrouted = kind.report.commands_misrouted();
  status.held = kind.held.size();
  status.last_error = kind.last_error;
  return status;
}

std::vector<std::string> ProcessRunner::Names() const {
  std::vector<std::string> all;
  for (const auto& kind : impl_->kinds) all.push_back(kind->category);
  return all;
}

std::vector<ProcessStatus> ProcessRunner::Status() const {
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
  for (const auto& kind : impl_->kinds) {
    if (kind->category == category) return kind->held.errors();
  }
  return {};
}

bool ProcessRunner::RetryNow(const StreamId& process) {
  for (const auto& kind : impl_->kinds) {
    if (kind->category == process.category()) return kind->held.RequestRetry(std::string(process.key()));
  }
  return false;
}

void ProcessRunner::Impl::SkipRequestedBackoffs(Kind& kind) {
  std::set<std::uint64_t> requested = kind.held.TakeRequests();
  for (auto next = kind.retries.begin(); !requested.empty() && next != kind.retries.end();) {
    const auto retry = next++;
    const Turns& turns = kind.turns[static_cast<std::size_t>(retry->second.first)];
    const auto turn = turns.find(retry->second.second);
    if (turn == turns.end() || requested.erase(turn->second.held_id) == 0) continue;
    kind.retries.emplace(absl::ZeroDuration(), std::move(kind.retries.extract(retry).mapped()));
  }
}

}  // namespace daybook::process
