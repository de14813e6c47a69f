#ifndef DAYBOOK_CORE_INTERNAL_PARTS_H_
#define DAYBOOK_CORE_INTERNAL_PARTS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/core/context.h"
#include "daybook/core/decision.h"
#include "daybook/core/stream_id.h"

namespace google::protobuf {
class Message;
}  // namespace google::protobuf

namespace daybook {
namespace internal {

// Defined in aggregate.h.
template <class A>
std::vector<std::string> TagsOf(const typename A::Event& event);
template <class A>
std::string PlacementOf(std::string_view key);

template <class A>
std::vector<std::string> TagsOfAll(const std::vector<typename A::Event>& events) {
  std::vector<std::string> all;
  for (const auto& event : events) {
    for (std::string& tag : TagsOf<A>(event)) all.push_back(std::move(tag));
  }
  return all;
}

// Its address identifies an aggregate type.
template <class A>
inline constexpr char kTypeTag = 0;

// Tells whether any Decide of this program calls Read<A> or Try<A>. Their instantiation sets it before main.
template <class A>
struct UseByOthers {
  static inline bool exists = false;
  static inline const bool kNoted = (exists = true);
};

// The events that another aggregate has emitted in Context::Try.
class Part {
 public:
  using SerializedEvents = std::vector<std::pair<std::string, std::string>>;  // type and data

  virtual ~Part() = default;

  // Points to a std::vector<A::Event>.
  virtual const void* events() const = 0;
  virtual std::vector<std::string> Tags() const = 0;

  // For callers that do not know A. `state` is an A::State, or null for the empty state.
  virtual std::shared_ptr<const void> Evolved(const void* state) const = 0;
  virtual SerializedEvents Serialize() const = 0;

  StreamId stream;
  CommandId id;

 private:
  friend class Parts;

  Revision revision_;  // after its events
  // The state before its events, or after them once is_evolved_ is set. Null stands for the state before the command.
  // Only a stream's last part keeps it.
  std::shared_ptr<const void> state_;
  bool is_evolved_ = false;
};

template <class A>
class PartOf final : public Part {
 public:
  using State = typename A::State;

  explicit PartOf(std::vector<typename A::Event> events) : events_(std::move(events)) {}

  const void* events() const override { return &events_; }

  std::vector<std::string> Tags() const override { return TagsOfAll<A>(events_); }

  std::shared_ptr<const void> Evolved(const void* state) const override {
    auto after = std::make_shared<State>(state == nullptr ? State() : *static_cast<const State*>(state));
    for (const auto& event : events_) std::visit([&](const auto& message) { A::Evolve(*after, message); }, event);
    return after;
  }

  SerializedEvents Serialize() const override {
    SerializedEvents all;
    const auto add = [&](const auto& message) { all.emplace_back(message.GetTypeName(), message.SerializeAsString()); };
    for (const auto& event : events_) std::visit(add, event);
    return all;
  }

 private:
  const std::vector<typename A::Event> events_;
};

// The rules on the fields of one command type. codec/ implements them. Thread safety: const.
class CommandRules {
 public:
  virtual ~CommandRules() = default;
  virtual std::optional<Reject> Check(const google::protobuf::Message& command) const = 0;
};

// Decides a command, and implements Context::Read and Context::Try. The runtime and the test kits supply the states.
//
// Thread safety: one thread.
// Invariants:
//   1. No state changes here. The owner applies accepted() once the lead has emitted events.
//   2. After the first failure, nothing more is read or accepted.
class Parts {
 public:
  static constexpr std::size_t kPartsMax = 256;  // a part's id has one byte for its index
  static constexpr std::size_t kReadsMax = 1000;

  using PlacementFunction = std::string (*)(std::string_view key);
  using RulesFunction = const CommandRules* (*)(const google::protobuf::Message& command);

  // `rules_of` is codec::internal::RulesOf, which core/ cannot link.
  explicit Parts(RulesFunction rules_of) : rules_of_(rules_of) {}
  virtual ~Parts() = default;

  // Begins a command. `lead` outlives its decision. `placement` is the lead's, or null if there is only one partition.
  void Begin(Context& lead, PlacementFunction placement) {
    lead.parts = this;
    lead_ = &lead;
    placement_ = placement;
    reads_ = 0;
    allows_repeats_ = false;
    lent_.clear();
    inside_part_.reset();
    tried_.clear();
    accepted_.clear();
    failure_.reset();
  }

  // Checks the rules on the command's fields, and then calls A::Decide. Every lead and every part comes through here.
  template <class A, class C>
  Decision<typename A::Event> Decide(const typename A::State& state, const C& command, const Context& context) const {
    if constexpr (std::is_convertible_v<const C*, const google::protobuf::Message*>) {
      static const CommandRules* const rules = rules_of_(command);
      if (rules != nullptr) {
        if (std::optional<Reject> rejection = rules->Check(command)) return *std::move(rejection);
      }
    }
    return A::Decide(state, command, context);
  }

  void AllowRepeats() { allows_repeats_ = allows_repeats_ || !inside_part_; }

  template <class A>
  const typename A::State& Read(std::string_view key, Acting acting) {
    const StreamId stream(A::kCategory, key);
    CheckRead(stream);
    Found found = Open<A>(stream, nullptr, inside_part_ == Acting::kAsService ? *inside_part_ : acting);
    if (const Part* const earlier = AddEarlierParts(stream, found)) lent_.push_back(earlier->state_);
    return StateOf<A>(found);
  }

  template <class A>
  std::optional<Reject> Try(const Context& lead, std::string_view key, const typename A::Command& command,
                            Acting acting) {
    Context context = {lead.now,
                       {},
                       lead.actor,
                       StreamId(A::kCategory, key),
                       {},
                       lead.ids,
                       lead.tagged,
                       lead.processes,
                       this,
                       lead.partition,
                       lead.partitions};
    CheckTry(context.stream);
    Found found = Open<A>(context.stream, &command, acting);
    if (failure_) return failure_;
    Part* const earlier = AddEarlierParts(context.stream, found);
    context.command_id = IdOfPart(lead.command_id, static_cast<std::uint8_t>(tried_.size()));
    context.revision = found.revision;
    tried_.push_back(context.stream);
    inside_part_ = acting;
    auto decision = std::visit([&](const auto& one) { return Decide<A>(StateOf<A>(found), one, context); }, command);
    inside_part_.reset();
    if (failure_) return failure_;
    if (decision.rejected()) return decision.rejection();
    if (decision.unchanged()) return std::nullopt;
    const Revision revision = found.revision.Plus(decision.events().size());
    Part& part = *accepted_.emplace_back(std::make_unique<PartOf<A>>(std::move(decision.events())));
    part.stream = std::move(context.stream);
    part.id = context.command_id;
    part.revision_ = revision;
    if (earlier != nullptr) part.state_ = std::move(earlier->state_);
    return std::nullopt;
  }

  // Ends the command with the lead's decision. Returns false if that decision must be discarded.
  template <class A>
  bool End(const Decision<typename A::Event>& decision) {
    if (!decision.emits()) accepted_.clear();
    if (accepted_.empty()) return !failure_;
    CheckTags(TagsOfAll<A>(decision.events()));
    return !failure_;
  }

  const std::vector<std::unique_ptr<Part>>& accepted() const { return accepted_; }
  // A failure without a reason is a mistake in the program, not in the request.
  const std::optional<Reject>& failure() const { return failure_; }

 protected:
  struct Use {
    const StreamId& stream;
    const void* type_tag;
    const void* command;  // an A::Command; null for Read
    Acting acting;
  };
  struct Found {
    const void* state = nullptr;  // an A::State that outlives the decision; null for the empty state
    Revision revision;
  };

  // Calls Fail if the aggregate cannot be used.
  virtual Found Find(const Use& use) = 0;
  virtual CommandId IdOfPart(CommandId lead, std::uint8_t index) const = 0;

  void Fail(std::string message, std::string reason = "", Code code = Code::kInvalidArgument) {
    if (!failure_) failure_ = Reject{code, std::move(reason), std::move(message), {}};
  }

 private:
  template <class A>
  static const typename A::State& StateOf(const Found& found) {
    return found.state == nullptr ? A::State::default_instance() : *static_cast<const typename A::State*>(found.state);
  }

  template <class A>
  Found Open(const StreamId& stream, const void* command, Acting acting) {
    static_cast<void>(&UseByOthers<A>::kNoted);
    if (!stream.IsValid()) {
      Fail("The key of the " + std::string(A::kCategory) + " must be 1 to 255 bytes without control characters.",
           "BAD_STREAM_KEY");
    } else if (placement_ != nullptr && !IsWithLead(PlacementOf<A>(stream.key()))) {
      Fail("One command cannot use both " + lead_->stream.text() + " and " + stream.text() +
               ", because they may be in different partitions. Use a saga. Or give them the same PlacementOf value, "
               "and move the stored aggregates with --relocate_from.",
           "ACROSS_PARTITIONS", Code::kFailedPrecondition);
    }
    return failure_ ? Found() : Find({stream, &kTypeTag<A>, command, acting});
  }

  bool IsWithLead(const std::string& placement) const {
    return placement == placement_(lead_->stream.key()) || placement == InPartition(lead_->partition);
  }

  // Moves `found` past the stream's accepted parts, and returns the last of them, or null.
  Part* AddEarlierParts(const StreamId& stream, Found& found) {
    if (!allows_repeats_ || failure_) return nullptr;
    const auto last =
        std::find_if(accepted_.rbegin(), accepted_.rend(), [&](const auto& one) { return one->stream == stream; });
    if (last == accepted_.rend()) return nullptr;
    Part& part = **last;
    if (!part.is_evolved_) part.state_ = part.Evolved(part.state_ == nullptr ? found.state : part.state_.get());
    part.is_evolved_ = true;
    found = {part.state_.get(), part.revision_};
    return &part;
  }

  void CheckRead(const StreamId& stream) {
    if (++reads_ > kReadsMax)
      Fail("A command can read at most 1,000 aggregates. Split the request.", "TOO_MANY_AGGREGATES");
    if (allows_repeats_) return;
    if (std::any_of(accepted_.begin(), accepted_.end(), [&](const auto& part) { return part->stream == stream; })) {
      Fail("The command reads " + stream.text() +
               " after it has changed it. Name another aggregate, or call Read before Try.",
           "AGGREGATE_REPEATED");
    }
  }

  void CheckTry(const StreamId& stream) {
    if (inside_part_) Fail("a part calls Context::Try for " + stream.text() + "; only the lead's Decide may call it");
    if (tried_.size() == kPartsMax) {
      Fail("A command can make at most 256 changes to other aggregates. Split the request.", "TOO_MANY_AGGREGATES");
    }
    if (stream == lead_->stream ||
        (!allows_repeats_ && std::find(tried_.begin(), tried_.end(), stream) != tried_.end())) {
      Fail("The command uses " + stream.text() + " twice. Name each aggregate once.", "AGGREGATE_REPEATED");
    }
  }

  // The parts do not see each other's tags, so two of them could both find a value free.
  void CheckTags(std::vector<std::string> claimed) {
    for (const std::unique_ptr<Part>& part : accepted_) {
      const std::vector<std::string> tags = part->Tags();
      if (std::find_first_of(tags.begin(), tags.end(), claimed.begin(), claimed.end()) != tags.end()) {
        Fail("The command gives " + part->stream.text() +
                 " an indexed value (a tag) that another of its changes has too. Send separate commands.",
             "BAD_TAG");
      }
      claimed.insert(claimed.end(), tags.begin(), tags.end());
    }
  }

  RulesFunction rules_of_;
  const Context* lead_ = nullptr;
  PlacementFunction placement_ = nullptr;
  std::size_t reads_ = 0;
  bool allows_repeats_ = false;
  std::vector<std::shared_ptr<const void>> lent_;  // states that Read has returned
  std::optional<Acting> inside_part_;
  std::vector<StreamId> tried_;
  std::vector<std::unique_ptr<Part>> accepted_;
  std::optional<Reject> failure_;
};

}  // namespace internal

inline void Context::AllowRepeats() const { parts->AllowRepeats(); }

template <class A>
const typename A::State& Context::Read(std::string_view key, Acting acting) const {
  return parts->Read<A>(key, acting);
}

template <class A>
std::optional<Reject> Context::Try(std::string_view key, const typename A::Command& command, Acting acting) const {
  return parts->Try<A>(*this, key, command, acting);
}

}  // namespace daybook

#endif  // DAYBOOK_CORE_INTERNAL_PARTS_H_
