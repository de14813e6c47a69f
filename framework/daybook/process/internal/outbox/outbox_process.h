#ifndef DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_PROCESS_H_
#define DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_PROCESS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/outbox.h"
#include "daybook/core/projection.h"
#include "daybook/process/internal/advance.h"
#include "daybook/process/internal/step_code.h"
#include "daybook/process/internal/todo.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/v1/process.pb.h"

// The parts of an outbox that depend on the user's types. outbox_lane.h describes how it runs.
namespace daybook::process::internal {

// The built-in process manager of an outbox, as an aggregate. Its events are those of every process manager, so the
// runner and the console treat it like one. An instance has the key of its aggregate, and ends when it has no work.
// An event's `state` has only the timers and dead letters that it adds. An erasure has all, because a sweep clears the
// earlier states.
//
// Invariants:
//   1. Repeating the latest handovers of an instance, in their order, leaves it with the same timers.
//   2. The state's timers and deadlines are sorted by name, and its commands, calls and dead letters by id. So no
//      step scans them, except for an erasure or a verdict.
//   3. No dead letter keeps personal values from before an erasure.
struct HandedOverWork {
  using State = v1::ProcessState;
  using InstanceState = v1::OutboxState;
  using Command =
      std::variant<v1::OutboxHandover, v1::ProcessAnswer, v1::ProcessDeadline, v1::ProcessCallAnswer, v1::ProcessInput>;
  using Event = std::variant<v1::ProcessAdvanced>;

  static Decision<Event> Decide(const State& process, const v1::OutboxHandover& handover, const Context& context);
  static Decision<Event> Decide(const State& process, const v1::ProcessAnswer& answer, const Context& context);
  static Decision<Event> Decide(const State& process, const v1::ProcessDeadline& deadline, const Context& context);
  static Decision<Event> Decide(const State& process, const v1::ProcessCallAnswer& answer, const Context& context);
  // An operator's verdict (AsSagaCommand) ends the calls to the name in its `step`.
  static Decision<Event> Decide(const State& process, const v1::ProcessInput& input, const Context& context);
  static void Evolve(State& process, const v1::ProcessAdvanced& event);
};

template <class O, class A>
struct OutboxProcess : HandedOverWork {
  static constexpr std::string_view kCategory = O::kCategory;
  static std::string PlacementOf(std::string_view key) { return daybook::internal::PlacementOf<A>(key); }

  // These make input slots, with which erasure finds the instance that may hold an event's data.
  template <class E>
  static Route RouteOf(const Recorded<E>& recorded) {
    return Route::StartOrContinue(recorded.stream.key());
  }
  template <class E>
  static void React(State& /*state*/, const Recorded<E>& /*recorded*/, Reaction& /*out*/) {}
};

// The to-do list of an OutboxProcess. It is usually empty, so it reads the log in large batches.
template <class O>
struct OutboxList {
  static constexpr Name kNameText = TodoName<O>(/*from_now=*/false);
  static constexpr std::string_view kName = kNameText.view();
  static constexpr absl::Duration kWriteInterval = absl::Milliseconds(50);

  static void On(const Recorded<v1::ProcessAdvanced>& recorded, ViewWriter& out) {
    if (recorded.stream.category() != O::kCategory) return;
    Advance(recorded, /*lists_inputs=*/false, out);
    AdvanceLetters(recorded, out);
  }
};

// One stored event of the outbox's aggregate.
struct OutboxInput {
  const runtime::internal::AggregateOps& ops;
  const store::EventView& event;
  const InputOrigin& origin;
  std::uint32_t partitions;
  std::shared_ptr<void>& decoded;  // the previous A::Event of this type, whose memory is reused; null at first
};

// An outbox without its types.
struct OutboxCode {
  std::string category;
  std::string source;  // the aggregate's category
  const void* source_tag = nullptr;
  std::vector<std::string> ignored_types;  // the current event types that are not inputs
  // Folds the event into `state`, and calls On if it is an input. User code may throw.
  absl::Status (*apply)(const OutboxInput& input, runtime::internal::StateBox& state, Outgoing& out) = nullptr;
  std::vector<std::string> expected_refusals = {};
};

template <class O, Aggregate A>
absl::Status ApplyToOutbox(const OutboxInput& input, runtime::internal::StateBox& box, Outgoing& out) {
  using Ops = runtime::internal::TypedOps<A>;
  const InputOrigin& at = input.origin;
  const auto apply = [&]<class E>(const E& message) {
    A::Evolve(Ops::Of(box), message);
    if constexpr (daybook::internal::IsAlternativeOf<E, typename O::Input>::value) {
      const Recorded<E> recorded = {message,     at.stream,       at.revision, at.place.position, at.place.partition,
                                    at.metadata, input.partitions};
      O::On(Ops::Of(std::as_const(box)), recorded, out);
    }
  };
  if (input.decoded == nullptr) input.decoded = std::make_shared<typename A::Event>();
  auto& event = *static_cast<typename A::Event*>(input.decoded.get());
  return static_cast<const Ops&>(input.ops).codec().DecodeEach(input.event.type, input.event.data, event,
                                                               [&](std::uint32_t /*part*/) {
                                                                 std::visit(apply, event);
                                                                 return absl::OkStatus();
                                                               });
}

template <class O, class A, class... Inputs, class... Es>
std::vector<std::string> IgnoredTypes(const std::variant<Inputs...>* /*inputs*/, const std::variant<Es...>* /*all*/) {
  (daybook::internal::CheckOutboxInput<O, A, Inputs>(), ...);
  std::vector<std::string> types = {codec::TypeName<Es>()...};
  (std::erase(types, codec::TypeName<Inputs>()), ...);
  return types;
}

template <class O, Aggregate A>
OutboxCode OutboxCodeOf() {
  return {std::string(O::kCategory),
          std::string(A::kCategory),
          runtime::internal::TypedOps<A>::TypeTag(),
          IgnoredTypes<O, A>(static_cast<const typename O::Input*>(nullptr),
                             static_cast<const typename A::Event*>(nullptr)),
          &ApplyToOutbox<O, A>,
          daybook::internal::ExpectedRefusalsOf<O>()};
}

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_PROCESS_H_
