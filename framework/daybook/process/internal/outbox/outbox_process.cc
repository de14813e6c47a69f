#include "daybook/process/internal/outbox/outbox_process.h"

#include <algorithm>
#include <utility>

#include "daybook/codec/internal/personal_data.h"

namespace daybook::process::internal {
namespace {

// Each step costs time in proportion to the instance's pending work.
constexpr int kHandedOverCallsMax = 10'000;

// Builds the next event of an instance.
class OutboxStep {
 public:
  explicit OutboxStep(const v1::ProcessState& process) : process_(process) { state_.ParseFromString(process.state()); }

  template <class Predicate>
  void CancelTimers(const Predicate& matches) {
    auto& timers = *state_.mutable_timers();
    for (const v1::OutboxTimer& timer : timers) {
      if (matches(timer)) Describe(timer, *event.add_cancelled());
    }
    timers.erase(std::remove_if(timers.begin(), timers.end(), matches), timers.end());
  }
  void CancelTimer(const std::string& name) {
    CancelTimers([&](const v1::OutboxTimer& timer) { return timer.name() == name; });
  }

  void SetTimer(const v1::OutboxTimer& timer) {
    CancelTimer(timer.name());
    *state_.add_timers() = timer;
    *added_.add_timers() = timer;
    Describe(timer, *event.add_deadlines());
  }

  // Precondition: the timer is set.
  void Fire(const std::string& name) {
    auto& timers = *state_.mutable_timers();
    const auto timer = std::find_if(timers.begin(), timers.end(), [&](const auto& one) { return one.name() == name; });
    Describe(*timer, *event.mutable_reached());
    Send(timer->command());
    timers.erase(timer);
  }

  void Send(const v1::SentCommand& command) {
    if (FindWaiting(process_, command.id()) == nullptr) *event.add_commands() = command;
  }

  Decision<HandedOverWork::Event> Finish() {
    const int answered = event.answered().empty() && event.call_answered().empty() ? 0 : 1;
    const int pending = state_.timers_size() + process_.calls_size() + event.calls_size() + process_.waiting_size() +
                        event.commands_size() - event.calls_cancelled_size() - answered;
    event.set_ended(pending == 0);
    event.set_state((event.has_erasure() ? state_ : added_).SerializeAsString());
    return Emit(std::move(event));
  }

  v1::ProcessAdvanced event;

 private:
  static void Describe(const v1::OutboxTimer& timer, v1::SetDeadline& deadline) {
    deadline.set_name(timer.name());
    deadline.set_due_us(timer.due_us());
  }

  const v1::ProcessState& process_;
  v1::OutboxState state_;
  v1::OutboxState added_;
};

bool HasPersonalCommand(const v1::OutboxTimer& timer) {
  return codec::internal::HasPersonalValues(timer.command().type(), timer.command().payload());
}

}  // namespace

auto HandedOverWork::Decide(const State& process, const v1::OutboxHandover& handover, const Context& /*context*/)
    -> Decision<Event> {
  OutboxStep step(process);
  if (handover.has_call() && FindCall(process, handover.call().id()) == nullptr)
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
  if (handover.has_erasure()) {
    step.CancelTimers(HasPersonalCommand);
    *step.event.mutable_erasure() = handover.erasure();
  }
  if (step.event.ByteSizeLong() == 0) return Unchanged{};
  step.event.set_position(handover.position());
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessAnswer& answer, const Context& /*context*/)
    -> Decision<Event> {
  if (FindWaiting(process, answer.command_id()) == nullptr) return Unchanged{};
  OutboxStep step(process);
  step.event.set_answered(answer.command_id());
  step.event.set_failure_reason(answer.refusal().reason());
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessDeadline& deadline, const Context& /*context*/)
    -> Decision<Event> {
  if (!IsSet(process, deadline)) return Unchanged{};
  OutboxStep step(process);
  step.Fire(deadline.name());
  return step.Finish();
}

auto HandedOverWork::Decide(const State& process, const v1::ProcessCallAnswer& answer, const Context& /*context*/)
    -> Decision<Event> {
  if (FindCall(process, answer.call_id()) == nullptr) return Unchanged{};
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
  std::string kept = event.has_erasure() ? "" : std::move(*process.mutable_state());
  if (event.has_reached() || event.cancelled_size() > 0) {
    const auto has_ended = [&](const v1::OutboxTimer& timer) {
      const auto is_it = [&](const v1::SetDeadline& deadline) { return deadline.name() == timer.name(); };
      return (event.has_reached() && is_it(event.reached())) ||
             std::any_of(event.cancelled().begin(), event.cancelled().end(), is_it);
    };
    v1::OutboxState state;
    state.ParseFromString(kept);
    auto& timers = *state.mutable_timers();
    timers.erase(std::remove_if(timers.begin(), timers.end(), has_ended), timers.end());
    kept = state.SerializeAsString();
  }
  internal::Evolve(process, event);
  process.set_state(std::move(kept) + event.state());  // protobuf merges concatenated messages
}

}  // namespace daybook::process::internal
