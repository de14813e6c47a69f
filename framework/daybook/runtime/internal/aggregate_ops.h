#ifndef DAYBOOK_RUNTIME_INTERNAL_AGGREGATE_OPS_H_
#define DAYBOOK_RUNTIME_INTERNAL_AGGREGATE_OPS_H_

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/status.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/message_codec.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/context.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/snapshot_policy.h"
#include "daybook/store/event_store.h"

// The seam between the user's types and the committer, which is compiled once: everything that knows State, Command or
// Event stands behind AggregateOps and Request.
namespace daybook::runtime::internal {

// 16 bytes that stand for a command's stream and content.
using Fingerprint = std::array<std::uint8_t, 16>;

// One aggregate's state, of a type that only its ops know.
class StateBox {
 public:
  virtual ~StateBox() = default;
};

// What Decide came to, encoded.
struct Decided {
  enum class Kind { kEvents, kUnchanged, kRejected };
  Kind kind = Kind::kUnchanged;
  std::vector<store::EventData> events;  // of kEvents: type, data and tags. Old ones are overwritten
  std::optional<Reject> rejection;
};

// Another aggregate that a decision reads, or sends a command to.
struct AggregateUse {
  std::string_view category;
  const google::protobuf::Message& state;
  const google::protobuf::Message* command;  // null for a read
  std::string_view key = {};
  bool has_events = false;
  bool is_lead = false;  // the command's own aggregate, which its guard has checked
};

class AggregateOps;
class OpsRegistry;
class Request;
struct CachedState;

// Takes back requests that were not carried out, to send them again.
class Returns {
 public:
  virtual ~Returns() = default;
  // Called before the request is answered with the error `why`. True: it was taken back, and is not answered.
  virtual bool TakeBack(std::unique_ptr<Request>& request, const absl::Status& why) = 0;
};

// One waiting command. The typed parts are Decide and the guard.
class Request {
 public:
  virtual ~Request() = default;

  virtual bool IsGuarded() const { return false; }
  // What the guard says of the state; OK without one.
  virtual absl::Status AskGuard(const StateBox&) const { return absl::OkStatus(); }

  // Decides, encodes the events into `decided`, and folds them into `state`. An error leaves `state` unusable.
  virtual absl::Status Decide(StateBox& state, const Context& context, Decided& decided) const = 0;

  // The command itself; null for a request that has none.
  virtual const google::protobuf::Message* message() const { return nullptr; }

  // True for a request that stores an input's position and decides nothing.
  bool IsInputOnly() const { return ops == nullptr; }

  const AggregateOps* ops = nullptr;
  StreamId stream;
  CommandOptions options;
  OutcomeHandler done;
  Fingerprint fingerprint = {};
  std::size_t bytes = 0;
  std::size_t followers = 0;  // commands of the same batch that come right after it
  // What the store holds for the id; null until the decider has asked.
  const std::optional<store::OutcomeRow>* stored_outcome = nullptr;
  CachedState* cached_state = nullptr;    // the decider's, while it decides a chunk
  absl::StatusOr<CommandOutcome> result;  // handed to `done`
  Returns* returns = nullptr;             // null = nobody takes it back
  bool may_be_done = false;               // by an earlier attempt
};

class InputRequest final : public Request {
 public:
  absl::Status Decide(StateBox&, const Context&, Decided&) const override {
    return absl::InternalError("there is nothing to decide");
  }
};

// What goes to topics of an aggregate, in addition to its events.
struct Published {
  bool has_states = false;
  // Returns the size of an event's public form, or 0 if that needs a `state` that is null. May be empty.
  std::function<std::size_t(const store::EventData& event, const google::protobuf::Message* state)> public_bytes = {};
};

// What the committer needs of an aggregate type. Thread safety: const.
class AggregateOps {
 public:
  virtual ~AggregateOps() = default;

  virtual std::string_view category() const = 0;
  // Tells two types behind one category apart.
  virtual const void* type_tag() const = 0;
  // Of the state's schema, the fold's version and its correction.
  virtual std::uint64_t state_fingerprint() const = 0;
  virtual const SnapshotPolicy& snapshots() const = 0;

  virtual std::unique_ptr<StateBox> NewState() const = 0;
  virtual std::unique_ptr<StateBox> CloneState(const StateBox& state) const = 0;
  virtual std::size_t StateBytes(const StateBox& state) const = 0;
  virtual std::string SerializeState(const StateBox& state) const = 0;
  virtual absl::Status ParseState(std::string_view bytes, StateBox& state) const = 0;
  // Decodes one event and folds it in. kNotFound: unknown type; kDataLoss: damaged; kInternal: Evolve threw.
  virtual absl::Status Fold(std::string_view type, std::string_view data, StateBox& state) const = 0;
  // Decodes an event, or the last part of a split event that has the tag. Returns null if TagsOf does not return it.
  // Errors as Fold.
  using MessagePointer = std::unique_ptr<google::protobuf::Message>;
  virtual absl::StatusOr<MessagePointer> DecodeTagged(const store::EventView& event, std::string_view tag) const = 0;

  // In these, `events` is a std::vector<A::Event>, and `command` is an A::Command. Encode reuses the entries of `out`.
  virtual absl::Status Encode(const void* events, std::vector<store::EventData>& out) const = 0;
  virtual absl::Status Evolve(const void* events, StateBox& state) const = 0;
  virtual AggregateUse UseOf(const StateBox& state, const void* command) const = 0;
  // Points to the A::State.
  virtual const void* ValueOf(const StateBox& state) const = 0;
  virtual daybook::internal::Parts::PlacementFunction placement() const = 0;

  // Evolves the state with a command's events. kInvalidArgument (reason EVENT_TOO_LARGE): they cannot be published.
  absl::Status Accept(const void* events, const std::vector<store::EventData>& encoded, StateBox& state) const;

  // Changes the fingerprint as a raised fold version would, so that no stored or cached state is used again.
  void CorrectFold(std::uint64_t correction) const;

  const OpsRegistry* registry = nullptr;  // that owns it
  // Loads replay a stream instead of using a snapshot below this revision.
  mutable std::atomic<std::uint64_t> snapshot_revision_min = 0;
  // Set before the first command if the aggregate has an event topic.
  mutable std::optional<Published> published;
  // Set before the first command if the service has a read model that cannot store NUL.
  mutable bool refuses_nul = false;

 protected:
  mutable std::atomic<std::uint64_t> correction_ = 0;
};

// The aggregate types of a partition. Thread safety: every method from any thread.
class OpsRegistry {
 public:
  // A category's first operations stay, and are returned.
  const AggregateOps& Register(std::unique_ptr<AggregateOps> ops);
  // Null if the category is unknown.
  const AggregateOps* Find(std::string_view category) const;

  // The number of partitions over which a PartitionSet spreads these aggregates.
  mutable std::atomic<std::size_t> partitions = 1;
  // Counts the calls of CorrectFold.
  mutable std::atomic<std::uint64_t> corrections = 0;
  // While stored events are known to lack tags, no decision may look one up.
  mutable std::atomic<bool> lacks_tags = false;
  // A look-up sets and notifies it when a stored tag leads to an event for which TagsOf does not return that tag.
  mutable std::atomic<bool> has_surplus_tag = false;
  // Refuses the streams that no command may use. It may be empty, and is set before the first command.
  mutable std::function<absl::Status(const StreamId&)> check_stream;

 private:
  mutable absl::Mutex mu_;
  std::map<std::string, std::unique_ptr<AggregateOps>, std::less<>> ops_ ABSL_GUARDED_BY(mu_);
};

// Runs user code; what it throws becomes kInternal: "`what` threw: …".
absl::Status GuardUserCode(std::string_view what, absl::FunctionRef<void()> code);

// Why the stored event at `place` could not be folded. An unknown type becomes kDataLoss (reason UNKNOWN_EVENT_TYPE).
absl::Status FoldError(const absl::Status& error, std::string_view place);

absl::Status UnknownTaggedType(std::string_view type);

// kInternal if the events cannot be stored: too many, too large, or with a string that could not be read back.
absl::Status CheckEventLimits(std::size_t events, std::string_view category);
absl::Status CheckEvent(const google::protobuf::Message& message, std::string_view data);
// kInvalidArgument (reason BAD_TAG): tags usually consist of what a caller has sent.
absl::Status CheckTagLimits(const std::vector<std::string>& tags);

// Of the stream, and the caller's text or, where that is empty, the command's type and bytes. `bytes` is set to their
// number.
Fingerprint FingerprintOf(const StreamId& stream, std::string_view given, const google::protobuf::Message& command,
                          std::size_t& bytes);

template <class... Messages>
const google::protobuf::Message* MessageIn(const std::variant<Messages...>& any) {
  return std::visit([](const auto& one) -> const google::protobuf::Message* { return &one; }, any);
}

template <class State>
class TypedState final : public StateBox {
 public:
  TypedState() = default;
  explicit TypedState(const State& state) : value(state) {}
  State value;
};

template <class A>
constexpr std::uint64_t FoldVersionOf() {
  if constexpr (requires { A::kFoldVersion; }) {
    return static_cast<std::uint64_t>(A::kFoldVersion);
  } else {
    return 0;
  }
}

// Mixes the schema's number with the fold's version, and with the types that are split or dropped.
std::uint64_t StateFingerprint(std::uint64_t schema, std::uint64_t fold_version,
                               const codec::Upcasters& upcasters = {});

template <Aggregate A>
class TypedOps final : public AggregateOps {
 public:
  using State = typename A::State;
  using Event = typename A::Event;

  TypedOps(SnapshotPolicy snapshots, codec::Upcasters upcasters)
      : codec_(std::move(upcasters)),
        snapshots_(std::move(snapshots)),
        fingerprint_(
            StateFingerprint(codec::SchemaFingerprint(*State::descriptor()), FoldVersionOf<A>(), codec_.upcasters())) {}

  static const void* TypeTag() { return &daybook::internal::kTypeTag<A>; }

  std::string_view category() const override { return A::kCategory; }
  const void* type_tag() const override { return TypeTag(); }
  std::uint64_t state_fingerprint() const override { return fingerprint_ ^ correction_.load(); }
  const SnapshotPolicy& snapshots() const override { return snapshots_; }
  const codec::EventCodec<Event>& codec() const { return codec_; }

  static State& Of(StateBox& state) { return static_cast<TypedState<State>&>(state).value; }
  static const State& Of(const StateBox& state) { return static_cast<const TypedState<State>&>(state).value; }

  std::unique_ptr<StateBox> NewState() const override { return std::make_unique<TypedState<State>>(); }
  std::unique_ptr<StateBox> CloneState(const StateBox& state) const override {
    return std::make_unique<TypedState<State>>(Of(state));
  }
  std::size_t StateBytes(const StateBox& state) const override { return Of(state).SpaceUsedLong(); }
  std::string SerializeState(const StateBox& state) const override {
    return codec::SerializeDeterministically(Of(state));
  }
  absl::Status ParseState(std::string_view bytes, StateBox& state) const override {
    return codec::ParseStrictly(bytes, Of(state));
  }
  absl::Status Fold(std::string_view type, std::string_view data, StateBox& state) const override {
    Event event;
    return codec_.DecodeEach(type, data, event, [&](std::uint32_t /*part*/) {
      return GuardUserCode("Evolve", [&] { Apply(event, Of(state)); });
    });
  }
  absl::StatusOr<MessagePointer> DecodeTagged(const store::EventView& stored, std::string_view tag) const override {
    if (!codec_.Knows(stored.type)) return UnknownTaggedType(stored.type);
    MessagePointer found;
    Event event;
    DAYBOOK_RETURN_IF_ERROR(codec_.DecodeEach(stored.type, stored.data, event, [&](std::uint32_t /*part*/) {
      return GuardUserCode("TagsOf", [&] {
        const std::vector<std::string> tags = daybook::internal::TagsOf<A>(event);
        if (std::find(tags.begin(), tags.end(), tag) == tags.end()) return;
        found.reset(MessageIn(event)->New());
        found->CopyFrom(*MessageIn(event));
      });
    }));
    return found;
  }

  absl::Status Encode(const void* decided, std::vector<store::EventData>& out) const override {
    const auto& events = *static_cast<const std::vector<Event>*>(decided);
    if (absl::Status limits = CheckEventLimits(events.size(), A::kCategory); !limits.ok()) return limits;
    out.resize(events.size());
    auto next = out.begin();
    for (const auto& event : events) {
      store::EventData& data = *next++;
      data.data.clear();
      data.tags.clear();
      data.type = codec_.TypeOf(event);
      codec_.EncodeTo(event, data.data);
      absl::Status checked = std::visit([&](const auto& message) { return CheckEvent(message, data.data); }, event);
      if (!checked.ok()) return checked;
      if constexpr (kHasTags<A>) {
        absl::Status tagged = GuardUserCode("TagsOf", [&] { data.tags = daybook::internal::TagsOf<A>(event); });
        if (tagged.ok()) tagged = CheckTagLimits(data.tags);
        if (!tagged.ok()) return tagged;
      }
    }
    return absl::OkStatus();
  }

  absl::Status Evolve(const void* events, StateBox& state) const override {
    return GuardUserCode("Evolve", [&] {
      for (const Event& event : *static_cast<const std::vector<Event>*>(events)) Apply(event, Of(state));
    });
  }
  AggregateUse UseOf(const StateBox& state, const void* command) const override {
    const auto* const typed = static_cast<const typename A::Command*>(command);
    return {A::kCategory, Of(state), typed == nullptr ? nullptr : MessageIn(*typed)};
  }
  const void* ValueOf(const StateBox& state) const override { return &Of(state); }
  daybook::internal::Parts::PlacementFunction placement() const override { return &daybook::internal::PlacementOf<A>; }

  static void Apply(const Event& event, State& state) {
    std::visit([&](const auto& message) { A::Evolve(state, message); }, event);
  }

 private:
  const codec::EventCodec<Event> codec_;
  const SnapshotPolicy snapshots_;
  const std::uint64_t fingerprint_;
};

template <Aggregate A>
class TypedRequest final : public Request {
 public:
  using Guard = std::function<absl::Status(const typename A::State&)>;

  TypedRequest(typename A::Command command, Guard guard) : command_(std::move(command)), guard_(std::move(guard)) {}

  // Fills in what the intake needs to know of the content.
  void Identify() { fingerprint = FingerprintOf(stream, options.fingerprint, *message(), bytes); }

  const google::protobuf::Message* message() const override { return MessageIn(command_); }

  bool IsGuarded() const override { return guard_ != nullptr; }

  absl::Status AskGuard(const StateBox& state) const override {
    absl::Status answer;
    absl::Status status = GuardUserCode("a guard", [&] { answer = guard_(TypedOps<A>::Of(state)); });
    return status.ok() ? answer : status;
  }

  absl::Status Decide(StateBox& box, const Context& context, Decided& decided) const override {
    const auto& typed = static_cast<const TypedOps<A>&>(*ops);
    typename A::State& state = TypedOps<A>::Of(box);
    std::optional<Decision<typename A::Event>> decision;
    absl::Status status = GuardUserCode("Decide", [&] {
      const typename A::State& constant = state;
      const auto decide = [&](const auto& message) { return context.parts->Decide<A>(constant, message, context); };
      decision.emplace(std::visit(decide, command_));
      // The decider reports the failure. The state stays untouched, so it need not be loaded again.
      if (!context.parts->End<A>(*decision)) decision.emplace(Unchanged{});
    });
    if (!status.ok()) return status;
    if (decision->rejected()) {
      decided.kind = Decided::Kind::kRejected;
      decided.rejection = decision->rejection();
      return absl::OkStatus();
    }
    if (decision->unchanged()) {
      decided.kind = Decided::Kind::kUnchanged;
      return absl::OkStatus();
    }
    decided.kind = Decided::Kind::kEvents;
    status = typed.Encode(&decision->events(), decided.events);
    return status.ok() ? typed.Accept(&decision->events(), decided.events, box) : status;
  }

 private:
  const typename A::Command command_;
  const Guard guard_;  // may be empty
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_AGGREGATE_OPS_H_
