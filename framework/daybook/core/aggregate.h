#ifndef DAYBOOK_CORE_AGGREGATE_H_
#define DAYBOOK_CORE_AGGREGATE_H_

#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "daybook/core/context.h"
#include "daybook/core/decision.h"
#include "daybook/core/internal/parts.h"

namespace daybook {

namespace internal {

template <class A, class C>
concept DecidesCommand = requires(const typename A::State& state, const C& command, const Context& context) {
  { A::Decide(state, command, context) } -> std::same_as<Decision<typename A::Event>>;
};

template <class A, class E>
concept EvolvesEvent = requires(typename A::State& state, const E& event) {
  { A::Evolve(state, event) } -> std::same_as<void>;
};

// One struct a pair, so that the compiler's message names the overload that is missing.
template <class A, class C>
struct CheckDecide {
  static_assert(DecidesCommand<A, C>,
                "aggregate lacks: static Decision Decide(const State&, const C&, const Context&)");
  static constexpr bool kOk = DecidesCommand<A, C>;
};

template <class A, class E>
struct CheckEvolve {
  static_assert(EvolvesEvent<A, E>, "aggregate lacks: static void Evolve(State&, const E&)");
  static constexpr bool kOk = EvolvesEvent<A, E>;
};

template <class A, class Commands>
struct CheckCommands : std::false_type {};
template <class A, class... Cs>
struct CheckCommands<A, std::variant<Cs...>> : std::bool_constant<(CheckDecide<A, Cs>::kOk && ...)> {};

template <class A, class Events>
struct CheckEvents : std::false_type {};
template <class A, class... Es>
struct CheckEvents<A, std::variant<Es...>> : std::bool_constant<(CheckEvolve<A, Es>::kOk && ...)> {};

template <class A, class E>
concept TagsEvent = requires(const E& event) {
  { A::TagsOf(event) } -> std::same_as<std::vector<std::string>>;
};
template <class A, class E>
concept MeansToTag = requires(A& aggregate, E& event) { aggregate.TagsOf(event); };

// A TagsOf with another signature would be ignored, and with it the rule that its tags enforce.
template <class A, class E>
struct CheckTagsOf {
  static_assert(TagsEvent<A, E> || !MeansToTag<A, E>,
                "TagsOf must be: static std::vector<std::string> TagsOf(const E&)");
  static constexpr bool kHasTags = TagsEvent<A, E>;
};
template <class A, class Events>
struct AnyTags : std::false_type {};
template <class A, class... Es>
struct AnyTags<A, std::variant<Es...>> : std::bool_constant<(CheckTagsOf<A, Es>::kHasTags || ...)> {};

// Clang does not discard the first branch if this is a generic lambda.
template <class A, class E>
std::vector<std::string> TagsOfMessage([[maybe_unused]] const E& message) {
  if constexpr (TagsEvent<A, E>) {
    return A::TagsOf(message);
  } else {
    return {};
  }
}

template <class A>
std::vector<std::string> TagsOf(const typename A::Event& event) {
  return std::visit([](const auto& message) { return TagsOfMessage<A>(message); }, event);
}

template <class A>
concept HasPlacement = requires { &A::PlacementOf; };
// The key that says in which partition the stream `key` is.
template <class A>
std::string PlacementOf(std::string_view key) {
  if constexpr (HasPlacement<A>) {
    static_assert(std::is_same_v<decltype(A::PlacementOf(key)), std::string>,
                  "PlacementOf must be: static std::string PlacementOf(std::string_view key)");
    return A::PlacementOf(key);
  } else {
    return std::string(key);
  }
}

template <class A>
concept HasAggregateTypes = requires {
  typename A::State;
  typename A::Command;
  typename A::Event;
  { A::kCategory } -> std::convertible_to<std::string_view>;
};

}  // namespace internal

// Whether events of the aggregate have tags.
template <class A>
inline constexpr bool kHasTags = internal::AnyTags<A, typename A::Event>::value;

// Whether the aggregate says how its streams are spread over partitions.
template <class A>
inline constexpr bool kHasPlacement = internal::HasPlacement<A>;

// A pure decider: category, state, commands, events, and one overload of Decide per command and Evolve per event.
//
//   struct Payee {
//     static constexpr std::string_view kCategory = "payee";     // stream prefix; on disk for ever
//     using State = pb::PayeeState;                              // also the snapshot format
//     using Command = std::variant<pb::Register, pb::Suspend>;
//     using Event = std::variant<pb::Registered, pb::Suspended>;
//     static daybook::Decision<Event> Decide(const State&, const pb::Register&, const daybook::Context&);  // …one each
//     static void Evolve(State&, const pb::Registered&);                                                   // …one each
//   };
//   static_assert(daybook::Aggregate<Payee>);
//
// Events can have tags, by which the decisions of other streams find them:
//
//     static std::vector<std::string> TagsOf(const pb::Registered& e) { return {"email:" + e.email()}; }
//
// and in Decide: if (context.LastTagged("email:" + c.email())) return Reject{Code::kAlreadyExists, "EMAIL_TAKEN"};
//
// Where a service has several partitions, a decision finds the tagged events of its own one. So streams that need each
// other's tags must have one key in common that places them, here the country in "de/4711":
//
//     static std::string PlacementOf(std::string_view key) { return std::string(key.substr(0, key.find('/'))); }
//
// Invariants the framework relies on, and testing::Spec checks:
//   1. Decide reads nothing but its arguments: the same arguments give the same decision.
//   2. Evolve is total: it accepts every event ever written, in any state, and never throws.
//   3. State and every event survive a round trip through their wire form.
//   4. TagsOf reads nothing but the event. An event without an overload has no tags.
// PlacementOf reads nothing but the key. Streams are stored where it says, so an App refuses to start after a change
// that would move one (docs/guides/changes.md).
template <class A>
concept Aggregate = internal::HasAggregateTypes<A> && internal::CheckCommands<A, typename A::Command>::value &&
                    internal::CheckEvents<A, typename A::Event>::value;

}  // namespace daybook

#endif  // DAYBOOK_CORE_AGGREGATE_H_
