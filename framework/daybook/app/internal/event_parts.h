#ifndef DAYBOOK_APP_INTERNAL_EVENT_PARTS_H_
#define DAYBOOK_APP_INTERNAL_EVENT_PARTS_H_

#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

// The event types of an aggregate and their mapping to public events, with the user's types erased.
namespace daybook::app::internal {

struct EventPart {
  using Message = google::protobuf::Message;

  const Message* type = nullptr;  // the default instance
  // Returns the public event, or null if there is none. The pointer itself is null if the aggregate has no PublicEvent.
  std::unique_ptr<Message> (*to_public)(const Message* state, const Message& event) = nullptr;
  bool needs_state = false;  // otherwise `state` may be null
};

template <class A>
concept HasPublicEvents = requires {
  typename A::PublicEvent;
};
template <class A, class E>
concept MapsAlone = requires(const E& event) {
  A::PublicEventOf(event);
};
template <class A, class E>
concept MapsWithState = requires(const typename A::State& state, const E& event) {
  A::PublicEventOf(state, event);
};

template <class A, class E>
std::unique_ptr<EventPart::Message> ToPublic(const EventPart::Message* state, const EventPart::Message& event) {
  std::optional<typename A::PublicEvent> mapped;
  if constexpr (MapsWithState<A, E>) {
    mapped = A::PublicEventOf(static_cast<const typename A::State&>(*state), static_cast<const E&>(event));
  } else {
    mapped = A::PublicEventOf(static_cast<const E&>(event));
  }
  if (!mapped) return nullptr;
  return std::visit(
      []<class P>(P& message) -> std::unique_ptr<EventPart::Message> {
        return std::make_unique<P>(std::move(message));
      },
      *mapped);
}

template <class A, class E>
EventPart EventPartOf() {
  if constexpr (HasPublicEvents<A>) {
    static_assert(MapsAlone<A, E> != MapsWithState<A, E>,
                  "each event needs either PublicEventOf(event) or PublicEventOf(state, event); return std::nullopt "
                  "to keep it private");
    return {&E::default_instance(), &ToPublic<A, E>, MapsWithState<A, E>};
  } else {
    static_assert(!MapsAlone<A, E> && !MapsWithState<A, E>,
                  "an aggregate with PublicEventOf needs `using PublicEvent = std::variant<...>`");
    return {&E::default_instance()};
  }
}

template <class A, class... Es>
std::vector<EventPart> EventPartsOf(const std::variant<Es...>* /*events*/) {
  return {EventPartOf<A, Es>()...};
}

// Returns the default instances of the aggregate's PublicEvent alternatives; none if it has no PublicEvent.
template <class A>
std::vector<const EventPart::Message*> PublicTypesOf() {
  if constexpr (HasPublicEvents<A>) {
    return []<class... Ps>(const std::variant<Ps...>*) {
      return std::vector<const EventPart::Message*>{&Ps::default_instance()...};
    }(static_cast<const typename A::PublicEvent*>(nullptr));
  } else {
    return {};
  }
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_EVENT_PARTS_H_
