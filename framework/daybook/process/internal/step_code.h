#ifndef DAYBOOK_PROCESS_INTERNAL_STEP_CODE_H_
#define DAYBOOK_PROCESS_INTERNAL_STEP_CODE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "daybook/codec/message_codec.h"
#include "daybook/core/decision.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/process_manager.h"
#include "daybook/core/reaction.h"
#include "daybook/core/recorded.h"
#include "daybook/core/stream_id.h"

// A process manager's RouteOf and React without its types, for inline steps (inline_steps.h). States are serialized.
// User code may throw.
namespace daybook::process::internal {

struct InputOrigin {
  StreamId stream;
  Revision revision;
  LogPlace place;
  EventMetadata metadata;
};

// Holds one parsed event of one input type. Thread safety: one thread at a time.
class InputSlot {
 public:
  virtual ~InputSlot() = default;

  virtual const std::string& type() const = 0;
  virtual bool Parse(const std::string& data) = 0;
  virtual Route RouteOf(const InputOrigin& origin, std::uint32_t partitions) const = 0;
  virtual void React(std::string& state, const InputOrigin& origin, Reaction& out) const = 0;
};

struct StepCode {
  std::vector<std::unique_ptr<InputSlot>> (*new_slots)() = nullptr;
  // `rejection` is null if the command was executed.
  void (*react_to_outcome)(std::string& state, const Reaction::Command& command, const Reject* rejection,
                           Reaction& out) = nullptr;
  bool has_local_inputs = false;
};

template <class P, class Input>
void ReactOnBytes(std::string& bytes, const Input& input, Reaction& out) {
  typename P::State state;
  state.ParseFromString(bytes);
  P::React(state, input, out);
  state.SerializeToString(&bytes);
}

template <class P, class E>
class TypedInputSlot final : public InputSlot {
 public:
  const std::string& type() const override { return codec::TypeName<E>(); }
  bool Parse(const std::string& data) override { return event_.ParseFromString(data); }
  Route RouteOf(const InputOrigin& origin, std::uint32_t partitions) const override {
    return P::RouteOf(RecordedAt(origin, partitions));
  }
  void React(std::string& state, const InputOrigin& origin, Reaction& out) const override {
    ReactOnBytes<P>(state, RecordedAt(origin, 1), out);  // as ProcessAggregate passes it
  }

 private:
  Recorded<E> RecordedAt(const InputOrigin& at, std::uint32_t partitions) const {
    return {event_, at.stream, at.revision, at.place.position, at.place.partition, at.metadata, partitions};
  }

  E event_;
};

template <class P, class Inputs, class... As>
struct Slots;
template <class P, class... Es, class... As>
struct Slots<P, std::variant<Es...>, As...> {
  template <class E>
  static void AddIfEmitted(std::vector<std::unique_ptr<InputSlot>>& slots) {
    if constexpr ((daybook::internal::IsAlternativeOf<E, typename As::Event>::value || ...)) {
      slots.push_back(std::make_unique<TypedInputSlot<P, E>>());
    }
  }
  static std::vector<std::unique_ptr<InputSlot>> New() {
    std::vector<std::unique_ptr<InputSlot>> slots;
    (AddIfEmitted<Es>(slots), ...);
    return slots;
  }
};

// `As` are the aggregates whose events P's to-do list reads.
template <RunnableProcess P, class... As>
StepCode StepCodeOf() {
  StepCode code;
  if constexpr (sizeof...(As) > 0) code.new_slots = &Slots<P, typename P::Input, As...>::New;
  code.react_to_outcome = [](std::string& state, const Reaction::Command& command, const Reject* rejection,
                             Reaction& out) {
    if (rejection != nullptr) {
      ReactOnBytes<P>(state, CommandRefused{command.stream, command.type, *rejection}, out);
    } else if constexpr (HearsCommandsDone<P>) {
      ReactOnBytes<P>(state, CommandDone{command.stream, command.type}, out);
    }
  };
  if constexpr (requires { P::kLocalInputs; }) code.has_local_inputs = P::kLocalInputs;
  return code;
}

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_STEP_CODE_H_
