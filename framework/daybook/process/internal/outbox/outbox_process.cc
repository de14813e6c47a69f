#include "daybook/process/internal/outbox/outbox_process.h"

#include <algorithm>
#include <utility>

#include "daybook/codec/internal/personal_data.h"

namespace daybook::process::internal {
namespace {

constexpr int kHandedOverCallsMax = 10'000;

template <class Entry>
const std::string& SortKeyOf(const Entry& entry) {
  if constexpr (requires { entry.id(); }) {
    return entry.id();
  } else {
    return entry.name();
  }
}

template <class List>
int SortedIndexOf(const List& list, const std::string& key) {
  const auto is_before = [&](const auto& entry) { return SortKeyOf(entry) < key; };
  return static_cast<int>(std::partition_point(list.begin(), list.end(), is_before) - list.begin());
}

template <class List>
const typename List::value_type* FindSorted(const List& list, const std::string& key) {
  const int index = SortedIndexOf(list, key);
  return index < list.size() && SortKeyOf(list[index]) == key ? &list[index] : nullptr;
}

// These two move the list's pointers as one block.
template <class List>
void EraseSorted(List& list, const std::string& key) {
  if (FindSorted(list, key) == nullptr) return;
  auto** const begin = &*list.pointer_begin();
  auto** const at = begin + SortedIndexOf(list, key);
  std::rotate(at, at + 1, begin + list.size());
  list.DeleteSubrange(list.size() - 1, 1);
}

template <class List>
typename List::value_type& PutSorted(List& list, const typename List::value_type& entry) {
  const int index = SortedIndexOf(list, SortKeyOf(entry));
  if (index == list.size() || SortKeyOf(list[index]) != SortKeyOf(entry)) {
    list.Add();
    auto** const begin = &*list.pointer_begin();
    std::rotate(begin + index, begin + list.size() - 1, begin + list.size());
  }
  return list[index] = entry;
}

// A message that the program no longer has may have had personal fields.
bool MayBePersonal(const v1::SentCommand& command) {
  return google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(command.type()) == nullptr ||
         codec::internal::HasPersonalValues(command.type(), command.payload());
}

// Builds the next event of an instance.
class OutboxStep {
 public:
  explicit OutboxStep(const v1::ProcessState& process) : process_(process) {}

  void CancelTimer(const std::string& name) {
    if (const v1::OutboxTimer* const timer = FindSorted(process_.timers(), name))
      Describe(*timer, *event.add_cancelled());
  }

  void SetTimer(const v1::OutboxTimer& timer) {
    CancelTimer(timer.name());
    *written_.add_timers() = timer;
    Describe(timer, *event.add_deadlines());
  }

  void Fire(const v1::OutboxTimer& timer) {
    Describe(timer, *event.mutable_reached());
    Send(timer.command());
  }

  void Send(const v1::SentCommand& command) {
    if (FindSorted(process_.waiting(), command.id()) == nullptr) *event.add_commands() = command;
  }

  void Erase(const v1::ProcessErasure& erasure) {
    *event.mutable_erasure() = erasure;
    for (const v1::OutboxTimer& timer : process_.timers()) {
      if (MayBePersonal(timer.command())) {
        Describe(timer, *event.add_cancelled());
      } else {
        *written_.add_timers() = timer;
      }
    }
  }

  Decision<HandedOverWork::Event> Finish() {
    const bool ends_one = event.has_reached() || !event.answered().empty() || !event.call_answered().empty();
    const int before = process_.timers_size() + process_.calls_size() + process_.waiting_size();
    const int added = event.deadlines_size() + event.calls_size() + event.commands_size();
    event.set_ended(before + added == event.cancelled_size() + event.calls_cancelled_size() + (ends_one ? 1 : 0));
    event.set_state(written_.SerializeAsString());
    return Emit(std::move(event));
  }

  v1::ProcessAdvanced event;

 private:
  static void Describe(const v1::OutboxTimer& timer, v1::SetDeadline& deadline) {
    deadline.set_name(timer.name());
    deadline.set_due_us(timer.due_us());
  }

  const v1::ProcessState& process_;
  v1::OutboxState written_;
};

}  // namespace

auto HandedOverWork::Decide(const State& process, const v1::OutboxHandover& handover, const Context& /*context*/)
    -> Decision<Event> {
  OutboxStep step(process);
  if (handover.has_call() && FindSorted(process.calls(), handover.call().id()) == nullptr)
    *step.event.add_calls() = handover.call();
  if (process.calls_size() + step.event.calls_size() > kHandedOverCallsMax) {
    return Reject{Code::kFailedPrecondition,
                  "OUTBOX_FULL",
                  "10,000 calls of one aggregate are pending, so further work waits; repair or end the failing calls",
                  {}};
  }
  if (handover.has_timer()) step.SetTimer(handover.timer());
  if (handover.has_command()) step.Send(handover.command());
  if (handover.has_cancelled_timer()) step.CancelTimer(handover.cancelled_timer());
  if (handover.has_erasure()) step.Erase(handover.erasure());
  if (step.event.ByteSizeLong() == 0) return Unchanged{};
  step.event.set_position(handover.position());
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessAnswer& answer, const Context& /*context*/)
    -> Decision<Event> {
  if (FindSorted(process.waiting(), answer.command_id()) == nullptr) return Unchanged{};
  OutboxStep step(process);
  step.event.set_answered(answer.command_id());
  step.event.set_failure_reason(answer.refusal().reason());
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessDeadline& deadline, const Context& /*context*/)
    -> Decision<Event> {
  const v1::OutboxTimer* const timer = FindSorted(process.timers(), deadline.name());
  if (timer == nullptr || timer->due_us() != deadline.due_us()) return Unchanged{};
  OutboxStep step(process);
  step.Fire(*timer);
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessCallAnswer& answer, const Context& /*context*/)
    -> Decision<Event> {
  if (FindSorted(process.calls(), answer.call_id()) == nullptr) return Unchanged{};
  OutboxStep step(process);
  step.event.set_call_answered(answer.call_id());
  step.event.set_failure_reason(answer.failure().reason());
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessInput& input, const Context& /*context*/)
    -> Decision<Event> {
  OutboxStep step(process);
  v1::ProcessResolution& verdict = *step.event.mutable_resolution();
  if (input.type() != codec::TypeName<v1::ProcessResolution>() || !verdict.ParseFromString(input.event())) {
    return Reject{Code::kInvalidArgument, "BAD_RESOLUTION", "An outbox takes only an operator's verdict.", {}};
  }
  verdict.clear_response();
  verdict.clear_wall_us();
  for (const v1::SentCall& call : process.calls()) {
    if (call.to() == verdict.step()) step.event.add_calls_cancelled(call.id());
  }
  if (step.event.calls_cancelled_size() > 0) return step.Finish();
  return Reject{Code::kFailedPrecondition,
                "NO_PENDING_STEP",
                "This instance has no pending call with that name. Check its key and its calls.",
                {}};
}

void HandedOverWork::Evolve(State& process, const v1::ProcessAdvanced& event) {
  v1::ProcessAdvanced common;  // what changes none of the sorted lists
  common.set_position(event.position());
  common.set_ended(event.ended());
  if (event.has_erasure()) *common.mutable_erasure() = event.erasure();
  internal::Evolve(process, common);

  EraseSorted(*process.mutable_waiting(), event.answered());
  for (const v1::SentCommand& command : event.commands())
    PutSorted(*process.mutable_waiting(), command).clear_payload();
  EraseSorted(*process.mutable_calls(), event.call_answered());
  for (const std::string& id : event.calls_cancelled()) EraseSorted(*process.mutable_calls(), id);
  for (const v1::SentCall& call : event.calls()) PutSorted(*process.mutable_calls(), call).clear_payload();

  const auto end_timer = [&](const v1::SetDeadline& deadline) {
    EraseSorted(*process.mutable_deadlines(), deadline.name());
    EraseSorted(*process.mutable_timers(), deadline.name());
  };
  if (event.has_reached()) end_timer(event.reached());
  for (const v1::SetDeadline& deadline : event.cancelled()) end_timer(deadline);
  for (const v1::SetDeadline& deadline : event.deadlines()) PutSorted(*process.mutable_deadlines(), deadline);
  v1::OutboxState written;
  written.ParseFromString(event.state());
  for (const v1::OutboxTimer& timer : written.timers()) PutSorted(*process.mutable_timers(), timer);
}

}  // namespace daybook::process::internal
