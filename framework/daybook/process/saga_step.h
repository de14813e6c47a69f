#ifndef DAYBOOK_PROCESS_SAGA_STEP_H_
#define DAYBOOK_PROCESS_SAGA_STEP_H_

#include <google/protobuf/message.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/time/time.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/reaction.h"
#include "daybook/core/stream_id.h"

namespace daybook::process {

namespace internal {

struct StepCommand {
  std::function<void(Reaction& out)> send;
};
struct StepCall {
  std::string to;
  std::function<void(std::string_view to, std::string_view key, Reaction& out)> make;
};
struct StepWait {
  std::vector<const google::protobuf::Descriptor*> types;
  std::function<bool(const google::protobuf::Message& event)> matches;
};

}  // namespace internal

// One step of a saga (saga.h): an action, and the action that compensates for it.
//
//   SagaStep{"card", SagaStep::Call("issue card", order), SagaStep::Call("cancel card", order), absl::Hours(1)}
//
// Thread safety: a value type.
struct SagaStep {
  // Both types are opaque. Create their values with Send, Call and WaitFor.
  using Command = internal::StepCommand;
  using Action = std::variant<Command, internal::StepCall, internal::StepWait>;

  // Sends a command to the aggregate with this key. The action fails if the aggregate rejects it.
  template <Aggregate A, class C>
  static Command Send(std::string_view key, C command) {
    static_assert(std::is_constructible_v<typename A::Command, const C&>, "the aggregate has no such command");
    return {[stream = StreamId(A::kCategory, key), command = std::move(command)](Reaction& out) {
      out.Send(stream, command);
    }};
  }

  // Calls the handler that is registered under the name `to`. The action fails if the handler returns CallRefusedError.
  // After any other error it is retried with the same OutsideCall::key.
  template <class Request>
  static Action Call(std::string_view to, Request request) {
    return internal::StepCall{
        std::string(to), [request = std::move(request)](std::string_view name, std::string_view key, Reaction& out) {
          out.Call(name, request, key);
        }};
  }

  // Waits for one of these events, which the saga lists in WaitsFor. The event may arrive before the saga reaches the
  // step. With `matches`, it waits for an event for which that function returns true.
  template <class... Events, class Matches>
  static Action WaitFor(Matches matches) {
    static_assert(sizeof...(Events) > 0, "name the events to wait for, as in WaitFor<v1::Paid>()");
    auto is_awaited = [matches = std::move(matches)](const google::protobuf::Message& event) {
      return ((event.GetDescriptor() == Events::descriptor() && matches(static_cast<const Events&>(event))) || ...);
    };
    return internal::StepWait{{Events::descriptor()...}, std::move(is_awaited)};
  }
  template <class... Events>
  static Action WaitFor() {
    return WaitFor<Events...>([](const google::protobuf::Message&) { return true; });
  }

  std::string name;  // unique within the saga; stored, so never change it
  Action action;
  std::optional<Action> undo = std::nullopt;
  // The time for a wait, or for all attempts of a call, after which the saga fails with STEP_TIMED_OUT. A call without
  // an undo is then abandoned. One with an undo is retried until its outcome is known. Commands cannot have a timeout.
  absl::Duration timeout = absl::InfiniteDuration();
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_SAGA_STEP_H_
