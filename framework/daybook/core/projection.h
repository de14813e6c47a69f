#ifndef DAYBOOK_CORE_PROJECTION_H_
#define DAYBOOK_CORE_PROJECTION_H_

#include <concepts>
#include <cstddef>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/core/recorded.h"

namespace daybook {

// Where a projection writes its read model: an ordered map of bytes, committed with the checkpoint in one batch.
//
//   if (auto old = out.Get(key)) out.Delete(*old);
//   out.Put(key, rendered);
//
// Thread safety: used by one thread, during the call only. Keys: 1 byte to 64 KiB. Values: up to 64 MiB.
class ViewWriter {
 public:
  virtual ~ViewWriter() = default;

  // The present value, with what this batch has staged; nullopt if there is none.
  virtual std::optional<std::string> Get(std::string_view key) = 0;

  // Sets the value. Visible to readers once the batch is committed.
  virtual void Put(std::string_view key, std::string_view value) = 0;

  // Removes the key; nothing happens if it is not there.
  virtual void Delete(std::string_view key) = 0;

  // Refuses this event with `why`. For what "cannot happen". Nothing of its command is committed: it is parked, or the
  // projection stops (ParkingKey below).
  virtual void Fail(std::string_view why) = 0;

  // Returns the keys and values of the first `limit` rows whose keys start with `prefix`, in key order, including what
  // this batch has staged. They are copies, so a loop over them may write. The default implementation calls Fail.
  virtual std::vector<std::pair<std::string, std::string>> ScanPrefix(
      [[maybe_unused]] std::string_view prefix,
      [[maybe_unused]] std::size_t limit = std::numeric_limits<std::size_t>::max()) {
    Fail("this ViewWriter cannot scan its rows: override ScanPrefix");
    return {};
  }
};

namespace internal {

template <class P, class E>
concept ProjectsEvent = requires(const Recorded<E>& recorded, ViewWriter& out) {
  { P::On(recorded, out) } -> std::same_as<void>;
};

template <class P, class E>
struct CheckOn {
  static_assert(ProjectsEvent<P, E>, "projection lacks: static void On(const Recorded<E>&, ViewWriter&)");
  static constexpr bool kOk = ProjectsEvent<P, E>;
};

template <class P, class Events>
struct CheckOns : std::false_type {};
template <class P, class... Es>
struct CheckOns<P, std::variant<Es...>> : std::bool_constant<(CheckOn<P, Es>::kOk && ...)> {};

struct CatchAllOn {
  template <class Any>
  static std::false_type On(const Any&, ViewWriter&);
};

// The added catch-all ties with P's own, so only a more specific overload of P wins.
template <class P>
struct WithCatchAll : P, CatchAllOn {
  using CatchAllOn::On;
  using P::On;
};

// No template parameter is deduced from braces.
template <class P, class Input>
concept HasPlainOn = requires(const Input& input, ViewWriter& out) {
  P::On({input}, out);
};

template <class P, class Input>
concept BeatsCatchAll = !std::is_final_v<P> && requires(const Input& input, ViewWriter& out) {
  { WithCatchAll<P>::On(input, out) } -> std::same_as<void>;
};

// Whether an overload other than a catch-all takes the input. Precondition: P has an On.
template <class P, class Input>
concept HasOwnOn = HasPlainOn<P, Input> || BeatsCatchAll<P, Input>;

template <class P, class Events>
inline constexpr bool kNamesAnEvent = false;
template <class P, class... Es>
inline constexpr bool kNamesAnEvent<P, std::variant<Es...>> = (HasOwnOn<P, Recorded<Es>> || ...);

}  // namespace internal

// A projection of the events of one or more aggregates: one overload of On per event.
//
//   struct Directory {
//     static constexpr std::string_view kName = "directory.v1";   // a new name rebuilds from position 1
//     static void On(const daybook::Recorded<pb::Registered>&, daybook::ViewWriter&);   // …one each
//   };
//   static_assert(daybook::ProjectionOf<Directory, Payee>);
//
// Beside these overloads, `static void On(const auto&, daybook::ViewWriter&) {}` ignores all other events.
//
// If an event cannot be applied, it is parked, and all later events with the same parking key wait behind it. For a
// projection of one aggregate this key is the stream. With several aggregates there is none, because their streams may
// share rows: the projection then stops at the event. To choose another key, add:
//
//   static std::string ParkingKey(const daybook::StreamId& stream);   // "" = stop
//
// Two streams need the same key if the order among their events changes a row.
//
// A projection with routes names the protobuf message of its rows, or a std::variant of several. A route with another
// message then does not compile:
//
//   using RowMessage = pb::Entry;
//
// Invariants: On is deterministic and reads only its arguments, so a rebuild gives the same bytes.
template <class P, class... Aggregates>
concept ProjectionOf = sizeof...(Aggregates) > 0 && requires {
  { P::kName } -> std::convertible_to<std::string_view>;
}
&&(internal::CheckOns<P, typename Aggregates::Event>::value&&...);

}  // namespace daybook

#endif  // DAYBOOK_CORE_PROJECTION_H_
