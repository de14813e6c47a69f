#ifndef DAYBOOK_PROCESS_INTERNAL_PROCESS_AGGREGATE_H_
#define DAYBOOK_PROCESS_INTERNAL_PROCESS_AGGREGATE_H_

#include <string>
#include <string_view>
#include <type_traits>
#include <variant>

#include "daybook/core/aggregate.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/reaction.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/saga/saga_commands.h"
#include "daybook/v1/process.pb.h"

namespace daybook::process {

// The aggregate that implements a process manager. Each process instance is a stream, whose commands are the events
// routed to it, its deadlines, and the results of its commands and calls. It is executed and stored like any other
// aggregate.
//
//   runtime::Executor<ProcessAggregate<Onboarding>> processes(*partition);
//
// Invariants:
//   1. Each event is handled once, in log order, however often it is delivered.
//   2. Each deadline is handled once, and only if it is still set. So is the result of each command or call.
template <RunnableProcess P>
struct ProcessAggregate {
  static constexpr std::string_view kCategory = P::kCategory;
  using State = v1::ProcessState;
  using InstanceState = typename P::State;  // the message in State::state
  using Manager = P;
  using Command = std::variant<v1::ProcessInput, v1::ProcessAnswer, v1::ProcessDeadline, v1::ProcessDeclared,
                               v1::ProcessCallAnswer>;
  using Event = std::variant<v1::ProcessAdvanced, v1::ProcessDeclared>;
  using Decision = daybook::Decision<Event>;

  static Decision Decide(const State& process, const v1::ProcessInput& input, const Context& context) {
    if (internal::IsSagaCommand(input)) {
      return internal::DecideSagaCommand(internal::SagaDefinitionOf<P>(), process, input, context);
    }
    if (internal::IsTaken(process, input.position())) return Unchanged{};
    if (internal::ConcernsNone(process, input)) return Emit(internal::Ignored(input));
    if (const std::string error = internal::WhyNotTaken(process, input, context.stream); !error.empty()) {
      return Emit(internal::Failed(input, error));
    }
    typename P::State state = StateOf(process);
    Reaction reaction(context.stream.key());
    const std::string unknown = Take(input, state, reaction, static_cast<const typename P::Input*>(nullptr));
    if (!unknown.empty()) return Emit(internal::Failed(input, unknown));
    if (input.verb() == v1::ProcessInput::VERB_STOP) reaction.End();
    v1::ProcessAdvanced advanced =
        internal::Advance(process, reaction, internal::CauseOf(input, process), input.wall_us(), context);
    for (v1::SetDeadline& set : *advanced.mutable_deadlines()) set.set_is_from_backlog(input.is_backlog());
    advanced.set_position(input.position());
    advanced.set_state(state.SerializeAsString());
    return Emit(std::move(advanced));
  }

  static Decision Decide(const State& process, const v1::ProcessAnswer& answer, const Context& context) {
    const v1::SentCommand* const sent = internal::FindWaiting(process, answer.command_id());
    if (sent == nullptr) return Unchanged{};
    typename P::State state;
    state.ParseFromString(process.state());
    Reaction reaction(context.stream.key());
    if (process.status() == State::STATUS_RUNNING) ReactToAnswer(*sent, answer, state, reaction);
    v1::ProcessAdvanced advanced =
        internal::Advance(process, reaction, internal::CauseOf(*sent), answer.wall_us(), context);
    advanced.set_answered(answer.command_id());
    advanced.set_failure_reason(answer.refusal().reason());
    advanced.set_state(state.SerializeAsString());
    return Emit(std::move(advanced));
  }

  static Decision Decide(const State& process, const v1::ProcessDeadline& deadline, const Context& context) {
    if (!internal::IsSet(process, deadline)) return Unchanged{};
    typename P::State state;
    state.ParseFromString(process.state());
    Reaction reaction(context.stream.key());
    P::React(state, DeadlineReached{deadline.name(), Timestamp::FromMicros(deadline.due_us())}, reaction);
    v1::ProcessAdvanced advanced =
        internal::Advance(process, reaction, internal::CauseOf(process), deadline.wall_us(), context);
    advanced.mutable_reached()->set_name(deadline.name());
    advanced.mutable_reached()->set_due_us(deadline.due_us());
    advanced.set_state(state.SerializeAsString());
    return Emit(std::move(advanced));
  }

  static Decision Decide(const State& process, const v1::ProcessCallAnswer& answer, const Context& context) {
    const v1::SentCall* const call = internal::FindCall(process, answer.call_id());
    if (call == nullptr) return Unchanged{};
    typename P::State state;
    state.ParseFromString(process.state());
    Reaction reaction(context.stream.key());
    if constexpr (CallingProcess<P>) {
      const Reject failure = internal::RejectOf(answer.failure());
      P::React(state,
               CallAnswered{call->to(), answer.type(), answer.answer(), answer.has_failure() ? &failure : nullptr},
               reaction);
    }
    v1::ProcessAdvanced advanced =
        internal::Advance(process, reaction, internal::CauseOf(process), answer.wall_us(), context);
    advanced.set_call_answered(answer.call_id());
    advanced.set_failure_reason(answer.failure().reason());
    advanced.set_state(state.SerializeAsString());
    return Emit(std::move(advanced));
  }

  // Marks the log position at which a process manager with From::kNow starts.
  static Decision Decide(const State& process, const v1::ProcessDeclared& declared, const Context& context) {
    if (process.status() != State::STATUS_UNSPECIFIED || context.revision != Revision()) return Unchanged{};
    return Emit(declared);
  }

  static void Evolve(State& process, const v1::ProcessAdvanced& event) { internal::Evolve(process, event); }
  static void Evolve(State&, const v1::ProcessDeclared&) {}

 private:
  static void ReactToAnswer(const v1::SentCommand& sent, const v1::ProcessAnswer& answer, typename P::State& state,
                            Reaction& reaction) {
    const StreamId stream = internal::StreamOf(sent);
    if (answer.has_refusal()) {
      const Reject rejection = internal::RejectOf(answer.refusal());
      P::React(state, CommandRefused{stream, sent.type(), rejection}, reaction);
    } else if constexpr (HearsCommandsDone<P>) {
      P::React(state, CommandDone{stream, sent.type()}, reaction);
    }
  }

  // Returns the state that an event is applied to. It is empty if the event starts the process instance.
  static typename P::State StateOf(const State& process) {
    typename P::State state;
    if (process.status() == State::STATUS_RUNNING) state.ParseFromString(process.state());
    return state;
  }

  // Passes the event to React. Returns "" on success, and otherwise the reason why it cannot be handled.
  template <class... Es>
  static std::string Take(const v1::ProcessInput& input, typename P::State& state, Reaction& reaction,
                          const std::variant<Es...>*) {
    std::string why = "the process does not listen to " + input.type();
    (void)(TakeAs<Es>(input, state, reaction, why) || ...);
    return why;
  }
  template <class E>
  static bool TakeAs(const v1::ProcessInput& input, typename P::State& state, Reaction& reaction, std::string& why) {
    if (E::descriptor()->full_name() != input.type()) return false;
    E event;
    internal::EventContext context;
    why = event.ParseFromString(input.event()) ? internal::ReadContext(input, context) : "its event cannot be read";
    if (why.empty()) {
      const LogPlace place = Unpack(input.position());
      P::React(state,
               Recorded<E>{event, context.stream, Revision(input.revision()), place.position, place.partition,
                           context.metadata},
               reaction);
    }
    return true;
  }
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_INTERNAL_PROCESS_AGGREGATE_H_
