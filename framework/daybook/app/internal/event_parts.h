#ifndef DAYBOOK_APP_INTERNAL_EVENT_PARTS_H_
#define DAYBOOK_APP_INTERNAL_EVENT_PARTS_H_

#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/core/projection.h"
#include "daybook/core/recorded.h"

// The event types of an aggregate, their mapping to public events and their handlers in projections, with the user's
// types erased.
namespace daybook::app::internal {

struct EventPart {
  using Message = google::protobuf::Message;

  const Message* type = nullptr;  // the default instance
  // Returns the public event, or null if there is none. The pointer itself is null if the aggregate has no PublicEvent.
  std::unique_ptr<Message> (*to_public)(const Message* state, const Message& event) = nullptr;
  bool needs_state = false;  // otherwise `state` may be null
};

template <class A>
concept HasPublicEvents = requires { typename A::PublicEvent; };
template <class A, class E>
concept MapsAlone = requires(const E& event) { A::PublicEventOf(event); };
template <class A, class E>
concept MapsWithState = requires(const typename A::State& state, const E& event) { A::PublicEventOf(state, event); };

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

// The On that a projection has for one event type.
struct HandlerPart {
  std::string_view category;
  const EventPart::Message* event = nullptr;  // the default instance
  // Null unless that On is a template. Calls it without a read model, and returns whether it has asked for one.
  bool (*uses_rows)(const Recorded<EventPart::Message>& recorded) = nullptr;
};

// Stands in for an empty read model.
struct ViewProbe final : ViewWriter {
  using Writer = ViewWriter;

  std::optional<std::string> Get(std::string_view /*key*/) override {
    is_used = true;
    return std::nullopt;
  }
  void Put(std::string_view /*key*/, std::string_view /*value*/) override { is_used = true; }
  void Delete(std::string_view /*key*/) override { is_used = true; }
  void Fail(std::string_view /*why*/) override { is_used = true; }  // so does the default ScanPrefix

  bool is_used = false;
};

template <class P, class E, class Writer>
concept HasAnyOnFor = requires(const Recorded<E>& recorded, Writer& out) { P::On(recorded, out); };
// No template parameter is deduced from braces.
template <class P, class E, class Writer>
concept HasPlainOnFor = requires(const Recorded<E>& recorded, Writer& out) { P::On({recorded}, out); };

template <class P, class E, class Probe>
bool UsesRows(const Recorded<EventPart::Message>& one) {
  const Recorded<E> recorded = {
      static_cast<const E&>(one.event), one.stream, one.revision, one.position, one.partition, one.metadata};
  Probe probe;
  P::On(recorded, static_cast<typename Probe::Writer&>(probe));
  return probe.is_used;
}

template <class P, class E, class Probe>
void AddHandler(std::string_view category, std::vector<HandlerPart>& handlers) {
  if constexpr (HasPlainOnFor<P, E, typename Probe::Writer>) {
    handlers.push_back({category, &E::default_instance()});
  } else if constexpr (HasAnyOnFor<P, E, typename Probe::Writer>) {
    handlers.push_back({category, &E::default_instance(), &UsesRows<P, E, Probe>});
  }
}

// Adds the handlers that P has for an aggregate's events. `Probe` is like ViewProbe.
template <class P, class Probe, class... Es>
void AddHandlers(std::string_view category, const std::variant<Es...>* /*events*/, std::vector<HandlerPart>& handlers) {
  (AddHandler<P, Es, Probe>(category, handlers), ...);
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_EVENT_PARTS_H_
