#include "daybook/erasure/internal/erased_processes.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/erasure/internal/erased_instance.h"
#include "daybook/process/internal/advance.h"
#include "daybook/v1/process.pb.h"

namespace daybook::erasure::internal {
namespace {

constexpr int kErasuresInFlightMax = 1000;
constexpr absl::Duration kAttemptPauseMax = absl::Seconds(10);

}  // namespace

void ErasedProcesses::Add(const ErasureNote& erasure) {
  Exposures exposures;
  const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
  WarnIfUnrouted(stream.text(),
                 finder_.AddStream(stream, PlaceOf(erasure).partition, Revision(erasure.revision()), exposures));
  const absl::Duration now = MonotonicNow();
  for (const auto& [instance, exposure] : exposures) {
    if (!IsAffected(exposure)) continue;
    hidden_.Hold(instance.text());
    const absl::MutexLock lock(&mu_);
    added_.push_back({instance, exposure, erasure, now, now});
    held_.insert(instance);
  }
}

void ErasedProcesses::Advance(const std::stop_token& stop) {
  {
    const absl::MutexLock lock(&mu_);
    tasks_.splice(tasks_.begin(), added_);  // new erasures do not wait for a backlog
  }
  for (auto task = tasks_.begin(); task != tasks_.end() && !stop.stop_requested();) {
    if (commands_->in_flight >= kErasuresInFlightMax) return;
    const absl::Duration now = MonotonicNow();
    const bool is_due = task->due_at <= now;
    if (is_due) task->due_at = now + std::min((now - task->added_at) / 4, kAttemptPauseMax);
    task = is_due && Attempt(*task) ? tasks_.erase(task) : std::next(task);
  }
}

bool ErasedProcesses::Attempt(Task& task) {
  if (!IsSaga(*task.exposure.process)) {
    if (!CheckNoInputWaits(engine_, task.instance, task.exposure).ok()) return false;
    ReleaseCalls(task);  // it may need its calls to end
  }
  const auto found = InspectInstance(engine_, logs_, task.instance, task.exposure, task.erasure);
  if (!found.ok()) return false;  // the sweep reports the obstacle
  if (found->needs_command) {
    if (engine_.partitions()[found->partition.value()]->term() != 0) Send(task);  // in a cluster, only the leader does
    return false;
  }
  hidden_.Hide(task.instance.text(), found->boundary);
  hidden_.Release(task.instance.text());
  ReleaseCalls(task);
  return true;
}

void ErasedProcesses::ReleaseCalls(Task& task) {
  if (!std::exchange(task.holds_calls, false)) return;
  const absl::MutexLock lock(&mu_);
  held_.erase(held_.find(task.instance));
}

void ErasedProcesses::Send(const Task& task) {
  v1::ProcessErasure erasure;
  erasure.set_stream(task.erasure.stream());
  erasure.set_revision(task.erasure.revision());
  erasure.set_wall_us(engine_.partition().options().clock->Now().micros());
  bus::BusCommand command;
  command.stream = task.instance;
  command.type = erasure.GetTypeName();
  command.payload = erasure.SerializeAsString();
  runtime::CommandOptions options;
  options.actor = "daybook.erasure";
  ++commands_->in_flight;
  const absl::Status sent = engine_.router().Execute(
      command, std::move(options), [commands = commands_, instance = task.instance](const auto& outcome) {
        commands->Finish(instance, outcome.status());
      });
  if (!sent.ok()) commands_->Finish(task.instance, sent);
}

void ErasedProcesses::Commands::Finish(const StreamId& instance, const absl::Status& result) {
  --in_flight;
  if (absl::IsUnavailable(result) || is_failing.exchange(!result.ok()) || result.ok()) return;
  Log(LogLevel::kWarning, "a saga cannot take an erasure, so its calls wait; retrying",
      {{"saga", instance.text()}, {"error", result.ToString()}});
}

bool ErasedProcesses::IsStale(const StreamId& instance, std::string_view call_id) const {
  if (hidden_.Before(instance.text()) == Revision()) return false;
  {
    const absl::MutexLock lock(&mu_);
    if (held_.contains(instance)) return true;
  }
  const auto state = engine_.commander(instance.category()).Load(instance.key());  // the to-do list may be behind it
  return !state.ok() || process::internal::FindCall(dynamic_cast<const v1::ProcessState&>(**state), call_id) == nullptr;
}

}  // namespace daybook::erasure::internal
