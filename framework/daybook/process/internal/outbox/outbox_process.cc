#include "daybook/process/internal/outbox/outbox_process.h"

#include <algorithm>
#include <utility>

#include "daybook/base/uuid_source.h"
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
template <class Request>
bool MayBePersonal(const Request& request) {
  return google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(request.type()) == nullptr ||
         codec::internal::HasPersonalValues(request.type(), request.payload());
}

bool MayBePersonal(const v1::OutboxLetter& letter) {
  return letter.has_call() ? MayBePersonal(letter.call()) : MayBePersonal(letter.command());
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

  void Call(const v1::SentCall& call) {
    if (FindSorted(process_.calls(), call.id()) == nullptr) *event.add_calls() = call;
  }

  void AddLetter(v1::OutboxLetter letter, const Context& context) {
    if (FindSorted(process_.letters(), letter.id()) != nullptr) return;
    const auto& earlier = process_.pending_at_erasure();
    if (std::find(earlier.begin(), earlier.end(), letter.id()) != earlier.end()) {
      if (MayBePersonal(letter)) return;
      letter.clear_message();
    }
    letter.set_refused_us(context.now.micros());
    *written_.add_letters() = std::move(letter);
    ++letters_;
  }

  // It is recorded even without the letter, so that a row that an earlier release has left can be removed.
  void EndLetter(const std::string& id) {
    written_.add_ended_letters(id);
    if (FindSorted(process_.letters(), id) != nullptr) --letters_;
  }

  // A call keeps its idempotency key. A command needs a new id, because its rejection is stored under the old one.
  void Resend(const v1::OutboxLetter& letter) {
    EndLetter(letter.id());
    if (letter.has_call()) return Call(letter.call());
    v1::SentCommand command = letter.command();
    command.set_id(std::string(NameBasedUuid(UuidOf(command.id()), "resend").raw()));
    Send(command);
  }

  void Erase(const v1::ProcessErasure& erasure) {
    *event.mutable_erasure() = erasure;
    for (const v1::OutboxLetter& letter : process_.letters()) {
      if (MayBePersonal(letter)) {
        EndLetter(letter.id());
      } else {
        (*written_.add_letters() = letter).clear_message();
      }
    }
    for (const v1::OutboxTimer& timer : process_.timers()) {
      if (MayBePersonal(timer.command())) {
        Describe(timer, *event.add_cancelled());
      } else {
        *written_.add_timers() = timer;
      }
    }
  }

  bool is_empty() const { return event.ByteSizeLong() + written_.ByteSizeLong() == 0; }

  Decision<HandedOverWork::Event> Finish() {
    const bool ends_one = event.has_reached() || !event.answered().empty() || !event.call_answered().empty();
    const int before = process_.timers_size() + process_.calls_size() + process_.waiting_size();
    const int added = event.deadlines_size() + event.calls_size() + event.commands_size();
    event.set_ended(letters_ == 0 &&
                    before + added == event.cancelled_size() + event.calls_cancelled_size() + (ends_one ? 1 : 0));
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
  int letters_ = process_.letters_size();  // after the event
};

}  // namespace

auto HandedOverWork::Decide(const State& process, const v1::OutboxHandover& handover, const Context& context)
    -> Decision<Event> {
  OutboxStep step(process);
  if (handover.has_call()) step.Call(handover.call());
  if (handover.has_command()) step.Send(handover.command());
  if (handover.has_letter()) step.AddLetter(handover.letter(), context);
  if (!step.is_empty() && process.calls_size() + process.letters_size() >= kHandedOverCallsMax) {
    return Reject{
        Code::kFailedPrecondition,
        "OUTBOX_FULL",
        "10,000 calls and dead letters of one aggregate are pending, so further work waits; repair or end the "
        "failing calls, and resend or discard the letters",
        {}};
  }
  if (handover.has_resent_letter()) {
    const v1::OutboxLetter* const letter = FindSorted(process.letters(), handover.resent_letter());
    if (letter == nullptr) {
      return Reject{Code::kNotFound, "NO_PENDING_STEP", "the dead letter was handled or erased meanwhile", {}};
    }
    step.Resend(*letter);
  }
  if (handover.has_discarded_letter()) step.EndLetter(handover.discarded_letter());
  if (handover.has_timer()) step.SetTimer(handover.timer());
  if (handover.has_cancelled_timer()) step.CancelTimer(handover.cancelled_timer());
  if (handover.has_erasure()) step.Erase(handover.erasure());
  if (step.is_empty()) return Unchanged{};
  step.event.set_position(handover.position());
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessAnswer& answer, const Context& context)
    -> Decision<Event> {
  if (FindSorted(process.waiting(), answer.command_id()) == nullptr) return Unchanged{};
  OutboxStep step(process);
  step.event.set_answered(answer.command_id());
  step.event.set_failure_reason(answer.refusal().reason());
  if (answer.has_letter()) step.AddLetter(answer.letter(), context);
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

auto HandedOverWork::Decide(const State& process, const v1::ProcessCallAnswer& answer, const Context& context)
    -> Decision<Event> {
  if (FindSorted(process.calls(), answer.call_id()) == nullptr) return Unchanged{};
  OutboxStep step(process);
  step.event.set_call_answered(answer.call_id());
  step.event.set_failure_reason(answer.failure().reason());
  if (answer.has_letter()) step.AddLetter(answer.letter(), context);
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

  if (event.has_erasure()) {
    process.clear_letters();
    process.clear_pending_at_erasure();
    for (const v1::SentCall& call : process.calls()) process.add_pending_at_erasure(call.id());
    for (const v1::SentCommand& command : process.waiting()) process.add_pending_at_erasure(command.id());
  }
  for (const std::string& id : written.ended_letters()) EraseSorted(*process.mutable_letters(), id);
  for (const v1::OutboxLetter& letter : written.letters()) PutSorted(*process.mutable_letters(), letter);
}

}  // namespace daybook::process::internal
