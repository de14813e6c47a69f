#ifndef DAYBOOK_PROCESS_SAGA_H_
#define DAYBOOK_PROCESS_SAGA_H_

#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "daybook/core/reaction.h"
#include "daybook/process/internal/saga_machine.h"
#include "daybook/process/saga_step.h"
#include "daybook/v1/saga.pb.h"

namespace daybook::process {

// A process manager that executes a list of steps in order, and undoes them in reverse order if one fails or the saga
// is cancelled (docs/guides/sagas.md).
//
//   struct Provisioning {
//     static constexpr std::string_view kCategory = "provisioning";
//     using Data = v1::Order;                                         // a protobuf message
//     using StartsOn = std::variant<v1::Enabled>;
//     using CancelsOn = std::variant<v1::Disabled, v1::Deactivated>;  // or void
//     static Data Start(const Recorded<v1::Enabled>&);                // one for each event of StartsOn
//     static std::vector<SagaStep> Steps(const Data&);
//     // Optional. Reads the response to an action or undo. A rejection means that the call had no effect.
//     static std::optional<Reject> OnResponse(Data&, const CallAnswered&);
//     // Optional. Sent as soon as a step fails, unless the saga has been cancelled. A rejection is logged.
//     static SagaStep::Command OnFailure(const Data&, const Reject&);
//   };
//   app.Process<Saga<Provisioning>, From::kNow, Account>();
//
// All these functions must be pure. With CancelsOn, each aggregate has one instance, under the aggregate's key. With
// void, each starting event has its own instance, under the key "KEY/REVISION".
//
// Invariants:
//   1. A step is undone only when it is known to have succeeded, so an undo never overtakes its action.
//   2. All attempts of a call share an idempotency key, which differs for each run, step and undo.
//   3. Compensation never gives up, and an instance starts again only after it has finished.
template <class Definition>
class Saga {
  using Data = typename Definition::Data;
  static constexpr bool kCancellable = !std::is_void_v<typename Definition::CancelsOn>;
  template <class E>
  static constexpr bool kStarts = daybook::internal::IsAlternativeOf<E, typename Definition::StartsOn>::value;

 public:
  static constexpr std::string_view kCategory = Definition::kCategory;
  using State = v1::SagaState;
  using RunData = Data;  // the message in State::Run::data
  using Input = typename internal::SagaInput<typename Definition::StartsOn, typename Definition::CancelsOn>::Type;

  template <class E>
  static Route RouteOf(const Recorded<E>& recorded) {
    const std::string key(recorded.stream.key());
    if (!kCancellable) return Route::Start(key + "/" + std::to_string(recorded.revision.value()));
    return kStarts<E> ? Route::StartOrContinue(key) : Route::Continue(key);
  }

  template <class E>
  static void React(State& state, const Recorded<E>& recorded, Reaction& out) {
    if constexpr (kStarts<E>) {
      const Data data = Definition::Start(recorded);
      Machine(state, out).Start(recorded.metadata.event_id, data);
    } else {
      Machine(state, out).Cancel();
    }
  }
  static void React(State& state, const CallAnswered& input, Reaction& out) { Machine(state, out).On(input); }
  static void React(State& state, const CommandDone& input, Reaction& out) { Machine(state, out).On(input); }
  static void React(State& state, const CommandRefused& input, Reaction& out) { Machine(state, out).On(input); }
  static void React(State& state, const DeadlineReached& input, Reaction& out) { Machine(state, out).On(input); }

 private:
  using Message = google::protobuf::Message;

  static internal::SagaMachine Machine(State& state, Reaction& out) {
    return {{&Data::default_instance(), kCancellable, &Steps, &OnResponse, &OnFailure}, state, out};
  }

  static std::vector<SagaStep> Steps(const Message& data) { return Definition::Steps(static_cast<const Data&>(data)); }

  static std::optional<Reject> OnResponse(Message& data, const CallAnswered& response) {
    if constexpr (internal::HasOnResponse<Definition>)
      return Definition::OnResponse(static_cast<Data&>(data), response);
    return std::nullopt;
  }

  static std::optional<SagaStep::Command> OnFailure(const Message& data, const Reject& why) {
    if constexpr (internal::HasOnFailure<Definition>) return Definition::OnFailure(static_cast<const Data&>(data), why);
    return std::nullopt;
  }
};

}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_SAGA_H_
