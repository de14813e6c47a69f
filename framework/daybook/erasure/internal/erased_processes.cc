#include "daybook/erasure/internal/erased_processes.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/erasure/internal/erased_instance.h"
#include "daybook/process/internal/advance.h"
#include "daybook/v1/process.pb.h"

namespace daybook::erasure::internal {
namespace {

constexpr int kErasuresInFlightMax = 1000;
constexpr absl::Duration kAttemptPauseMax = absl::Seconds(10);

}  // namespace

absl::Status ErasedProcesses::Add(const ErasureNote& erasure) {
  Exposures exposures;
  const StreamId stream = StreamId::Parse(erasure.stream()).value_or(StreamId());
  const absl::Status routed =
      finder_.AddStream(stream, PlaceOf(erasure).partition, Revision(erasure.revision()), exposures);
  if (absl::IsUnavailable(routed)) return routed;
  WarnIfUnrouted(stream.text(), routed);
  return AddKnown(erasure, std::move(exposures));
}

absl::Status ErasedProcesses::AddKnown(const ErasureNote& erasure, Exposures exposures) {
  DAYBOOK_RETURN_IF_ERROR(noted_.Complete(erasure, exposures));
  const absl::Duration now = MonotonicNow();
  for (const auto& [instance, exposure] : exposures) {
    if (!IsAffected(exposure)) continue;
    hidden_.Hold(instance.text());
    const absl::MutexLock lock(&mu_);
    added_.push_back({instance, exposure, erasure, now, now});
    held_.insert(instance);
  }
  return absl::OkStatus();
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
  const auto found = InspectInstance(engine_, logs_, task.instance, task.exposure, task.erasure);
  if (found.ok() && found->may_lack_input && !noted_.HasBoundary(task.erasure, task.instance)) return false;
  if (!IsSaga(*task.exposure.process)) {
    if (absl::IsUnavailable(found.status())) return false;
    if (!FailErasedCalls(task, found.ok() ? found->boundary : kAllRevisions).value_or(false)) return false;
  }
  if (!found.ok()) return false;  // the sweep reports the obstacle
  if (found->needs_command) {
    SendErasure(task);
    return false;
  }
  hidden_.Hide(task.instance.text(), found->boundary);
  hidden_.Release(task.instance.text());
  ReleaseCalls(task);
  const absl::MutexLock lock(&mu_);
  guards_[task.instance].erase(&task);
  if (guards_[task.instance].empty()) guards_.erase(task.instance);
  return true;
}

absl::StatusOr<bool> ErasedProcesses::FailErasedCalls(Task& task, Revision boundary) {
  DAYBOOK_ASSIGN_OR_RETURN(auto texts, ErasedTexts(*logs_[task.erasure.partition()], rules_, task.erasure));
  const ErasedCalls erased = {std::move(texts), boundary};
  {
    const absl::MutexLock lock(&mu_);
    guards_[task.instance][&task] = {erased.texts, kAllRevisions};  // a failed call may be repeated at once
  }
  ReleaseCalls(task);  // it may need its other calls to end
  DAYBOOK_ASSIGN_OR_RETURN(
      const auto state,
      app::internal::EngineCore::Of(engine_).command_handler(task.instance.category()).Load(task.instance.key()));
  bool has_none = true;
  for (const v1::SentCall& call : dynamic_cast<const v1::ProcessState&>(*state).calls()) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_erased,
                             erased.Has(app::internal::EngineCore::Of(engine_).raw_log(), task.instance, call.id()));
    if (!is_erased) continue;
    v1::ProcessCallAnswer answer;
    answer.set_call_id(call.id());
    answer.set_wall_us(engine_.partition().options().clock->Now().micros());
    answer.mutable_failure()->set_code(static_cast<int>(Code::kFailedPrecondition));
    answer.mutable_failure()->set_reason("DATA_ERASED");
    answer.mutable_failure()->set_message("The request has erased data. An earlier attempt may have taken effect.");
    Send(task.instance, answer);
    has_none = false;
  }
  if (task.exposure.process->fold.instance_state != &v1::OutboxState::default_instance()) return has_none;
  // An outbox keeps a command whose message the program no longer has, but nobody can tell whether it is personal.
  for (const v1::SentCommand& command : dynamic_cast<const v1::ProcessState&>(*state).waiting()) {
    if (google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(command.type()) != nullptr) continue;
    v1::ProcessAnswer answer;
    answer.set_command_id(command.id());
    answer.mutable_refusal()->set_reason("DATA_ERASED");
    Send(task.instance, answer);
    has_none = false;
  }
  return has_none;
}

void ErasedProcesses::ReleaseCalls(Task& task) {
  if (!std::exchange(task.holds_calls, false)) return;
  const absl::MutexLock lock(&mu_);
  held_.erase(held_.find(task.instance));
}

void ErasedProcesses::SendErasure(const Task& task) {
  v1::ProcessErasure erasure;
  erasure.set_stream(task.erasure.stream());
  erasure.set_revision(task.erasure.revision());
  erasure.set_wall_us(engine_.partition().options().clock->Now().micros());
  Send(task.instance, process::internal::AsSagaCommand(erasure));
}

void ErasedProcesses::Send(const StreamId& instance, const google::protobuf::Message& message) {
  const absl::StatusOr<PartitionId> partition = engine_.partition().PartitionOf(instance);
  if (!partition.ok() || engine_.partitions()[partition->value()]->term() == 0) return;
  bus::BusCommand command;
  command.stream = instance;
  command.type = message.GetTypeName();
  command.payload = message.SerializeAsString();
  runtime::CommandOptions options;
  options.actor = "daybook.erasure";
  ++commands_->in_flight;
  const absl::Status sent = engine_.router().Execute(
      command, std::move(options),
      [commands = commands_, instance](const auto& outcome) { commands->Finish(instance, outcome.status()); });
  if (!sent.ok()) commands_->Finish(instance, sent);
}

void ErasedProcesses::Commands::Finish(const StreamId& instance, const absl::Status& result) {
  --in_flight;
  if (absl::IsUnavailable(result) || is_failing.exchange(!result.ok()) || result.ok()) return;
  Log(LogLevel::kWarning, "a process instance cannot take an erasure, so its calls wait; retrying",
      {{"process", instance.text()}, {"error", result.ToString()}});
}

bool ErasedProcesses::IsStale(const StreamId& instance, std::string_view call_id) const {
  if (hidden_.Before(instance.text()) == Revision()) return false;
  std::map<const Task*, ErasedCalls> guards;
  {
    const absl::MutexLock lock(&mu_);
    if (held_.contains(instance)) return true;
    if (const auto found = guards_.find(instance); found != guards_.end()) guards = found->second;
  }
  for (const auto& [task, erased] : guards) {
    if (erased.Has(app::internal::EngineCore::Of(engine_).raw_log(), instance, call_id).value_or(true)) return true;
  }
  const auto state = app::internal::EngineCore::Of(engine_)
                         .command_handler(instance.category())
                         .Load(instance.key());  // the to-do list may be behind it
  return !state.ok() || process::internal::FindCall(dynamic_cast<const v1::ProcessState&>(**state), call_id) == nullptr;
}

}  // namespace daybook::erasure::internal
