#ifndef DAYBOOK_PROCESS_SAGA_H_
#define DAYBOOK_PROCESS_SAGA_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/core/reaction.h"
#include "daybook/process/internal/saga/saga_inputs.h"
#include "daybook/process/internal/saga/saga_machine.h"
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
//
//     // Optional. The events that steps wait for with SagaStep::WaitFor.
//     using WaitsFor = std::variant<v1::Paid>;
//     // The key of the instance that such an event is for. With CancelsOn, it defaults to the event's own key.
//     static std::string KeyOf(const Recorded<v1::Paid>&);
//     // Optional. Reads such an event. A rejection fails the step.
//     static std::optional<Reject> OnEvent(Data&, const Recorded<v1::Paid>&);
//   };
//   app.Process<Saga<Provisioning>, From::kNow, Account>();
//
// All these functions must be pure. With CancelsOn, each aggregate has one instance, under the aggregate's key. With
// void, each starting event has its own instance, under the key "KEY/REVISION".
//
// Invariants:
//   1. A step is undone only when it is known to have succeeded, so an undo never overtakes its action.
//   2. All attempts of a call share an idempotency key, which differs for each run, step and undo.
//   3. Compensation gives up only if an operator says so, and an instance starts again only after it has finished.
//   4. When a stream is erased, the saga loses the personal data that came from it. If it has lost any, it executes no
//      further step, and fails with DATA_ERASED.
template <class Definition>
class Saga {
  using Data = typename Definition::Data;
  static constexpr bool kCancellable = !std::is_void_v<typename Definition::CancelsOn>;
  template <class E>
  static constexpr bool kStarts = daybook::internal::IsAlternativeOf<E, typename Definition::StartsOn>::value;
  using Awaited = typename internal::AwaitedEvents<Definition>::Type;
  template <class E>
  static constexpr bool kAwaited = daybook::internal::IsAlternativeOf<E, Awaited>::value;

 public:
  static constexpr std::string_view kCategory = Definition::kCategory;
  using State = v1::SagaState;
  using RunData = Data;  // the message in State::Run::data
  using Input = typename internal::SagaInput<typename Definition::StartsOn,
                                             internal::EventsOrNone<typename Definition::CancelsOn>, Awaited>::Type;

  template <class E>
  static Route RouteOf(const Recorded<E>& recorded) {
    if constexpr (kAwaited<E>) return RouteOfAwaited(recorded);
    const std::string key(recorded.stream.key());
    if (!kCancellable) return Route::Start(key + "/" + std::to_string(recorded.revision.value()));
    return kStarts<E> ? Route::StartOrContinue(key) : Route::Continue(key);
  }

  template <class E>
  static void React(State& state, const Recorded<E>& recorded, Reaction& out) {
    const auto read = [&](const Message& event, Message& data) {
      return Read(Recorded<E>{static_cast<const E&>(event), recorded.stream, recorded.revision, recorded.position,
                              recorded.partition, recorded.metadata, recorded.partitions},
                  static_cast<Data&>(data));
    };
    const internal::SagaEvent event = {recorded.event, recorded.stream, recorded.revision, recorded.metadata.event_id,
                                       read};
    if constexpr (kStarts<E>) {
      Machine(state, out).Start(event);
    } else if constexpr (kAwaited<E>) {
      Machine(state, out).Receive(event);
    } else {
      Machine(state, out).Cancel();
    }
  }
  static void React(State& state, const CallAnswered& input, Reaction& out) { Machine(state, out).On(input); }
  static void React(State& state, const CommandDone& input, Reaction& out) { Machine(state, out).On(input); }
  static void React(State& state, const CommandRefused& input, Reaction& out) { Machine(state, out).On(input); }
  static void React(State& state, const DeadlineReached& input, Reaction& out) { Machine(state, out).On(input); }

  // Internal to the framework.
  static internal::SagaDefinition SagaDefinition() {
    const auto is_awaited = &internal::EventTypes<Awaited>::Contains;
    return {&Data::default_instance(), kCancellable, is_awaited, &Steps, &OnResponse, &OnFailure};
  }

 private:
  using Message = google::protobuf::Message;

  static internal::SagaMachine Machine(State& state, Reaction& out) { return {SagaDefinition(), state, out}; }

  template <class E>
  static Route RouteOfAwaited(const Recorded<E>& recorded) {
    if constexpr (internal::HasKeyOf<Definition, E>) {
      const std::string key(Definition::KeyOf(recorded));
      return StreamId(kCategory, key).IsValid() ? Route::Continue(key) : Route::Ignore();
    } else {
      static_assert(kCancellable, "saga lacks: static std::string KeyOf(const Recorded<E>&) for an event of WaitsFor");
      return Route::Continue(recorded.stream.key());
    }
  }

  template <class E>
  static std::optional<Reject> Read(const Recorded<E>& recorded, Data& data) {
    if constexpr (kStarts<E>) {
      data = Definition::Start(recorded);
    } else if constexpr (kAwaited<E> && internal::HasOnEvent<Definition, E>) {
      return Definition::OnEvent(data, recorded);
    }
    return std::nullopt;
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

namespace internal {

// This does not match a class that derives from a saga, which may have other routes.
template <class Definition, class... Es, class... As>
struct Slots<Saga<Definition>, std::variant<Es...>, As...> {
  struct Derived : Saga<Definition> {};
  template <class E>
  static constexpr bool HasOwnRoute() {
    if constexpr (daybook::internal::IsAlternativeOf<E, typename AwaitedEvents<Definition>::Type>::value)
      return HasKeyOf<Definition, E>;
    return false;
  }

  static std::vector<std::unique_ptr<InputSlot>> New() {
    std::vector<std::unique_ptr<InputSlot>> slots = Slots<Derived, std::variant<Es...>, As...>::New();
    if ((HasOwnRoute<Es>() || ...)) return slots;
    const KeyedInputs inputs = {{std::string_view(As::kCategory)...}, std::is_void_v<typename Definition::CancelsOn>};
    for (auto& slot : slots) slot = std::make_unique<KeyedSlot>(std::move(slot), inputs);
    return slots;
  }
};

}  // namespace internal
}  // namespace daybook::process

#endif  // DAYBOOK_PROCESS_SAGA_H_
