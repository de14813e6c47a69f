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

#include "daybook/core/key.h"
#include "daybook/core/recorded.h"

namespace google::protobuf {
class Message;
}  // namespace google::protobuf

namespace daybook {

// Where a projection writes its read model: an ordered map of rows, committed with the checkpoint in one batch.
//
//   out.Put(Key(row.client_id(), row.id()), row);
//   out.Update<pb::Entry>(recorded.stream.key(), [&](pb::Entry& entry) { entry.set_name(recorded.event.name()); });
//
// A row is a protobuf message, or bytes. If the projection declares a RowMessage, these mistakes call Fail:
//   1. A message of another type is stored.
//   2. Bytes are stored, although RowMessage is a variant. Such rows would not know their type.
//   3. A key was joined by hand from a value that has a /. Use Key instead.
//
// Thread safety: used by one thread, during the call only. Keys: 1 byte to 64 KiB. Values: up to 64 MiB.
class ViewWriter {
 public:
  virtual ~ViewWriter() = default;

  // Returns the row, including what this batch has staged. nullopt: there is none, or it has another type of the
  // variant. A row that cannot be parsed calls Fail.
  template <class Row>
  std::optional<Row> Get(std::string_view key) {
    const std::optional<std::string> bytes = Get(key);
    Row row;
    if (!bytes || !Decode(*bytes, row)) return std::nullopt;
    return row;
  }

  // Stores a message, which is serialised deterministically. Readers see it once the batch is committed.
  void Put(const Key& key, const google::protobuf::Message& row) { Put(key, Encode(row)); }
  void Put(std::string_view key, const google::protobuf::Message& row) { Put(key, Encode(row)); }

  // Calls `change(Row&)`, and stores the result. It calls Fail if Get<Row> finds nothing.
  template <class Row, std::invocable<Row&> Change>
  void Update(std::string_view key, Change change) {
    std::optional<Row> row = Get<Row>(key);
    if (!row) {
      return Fail("Update found no " + std::string(Row::descriptor()->full_name()) +
                  " under its key. If the row can be missing, use Get and Put");
    }
    change(*row);
    PutUnambiguous(key, Encode(*row));
  }

  // The same for rows of bytes.
  virtual std::optional<std::string> Get(std::string_view key) = 0;
  virtual void Put(std::string_view key, std::string_view value) = 0;
  void Put(const Key& key, std::string_view value) { PutUnambiguous(key, value); }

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

 private:
  // The writer that a service or a ProjectionSpec passes to On implements these.
  virtual void PutUnambiguous(std::string_view key, std::string_view value) { Put(key, value); }
  virtual std::string Encode(const google::protobuf::Message& /*row*/) {
    Fail("this ViewWriter cannot store messages: test the projection with a ProjectionSpec");
    return {};
  }
  virtual bool Decode(std::string_view /*bytes*/, google::protobuf::Message& /*row*/) {
    Fail("this ViewWriter cannot read messages: test the projection with a ProjectionSpec");
    return false;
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
concept HasPlainOn = requires(const Input& input, ViewWriter& out) { P::On({input}, out); };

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
// A projection with routes must name the protobuf message of its rows, or a std::variant of several. Each route then
// shows only the rows of its own type:
//
//   using RowMessage = pb::Entry;
//
// Invariants: On is deterministic and reads only its arguments, so a rebuild gives the same bytes.
template <class P, class... Aggregates>
concept ProjectionOf = sizeof...(Aggregates) > 0 && requires {
  { P::kName } -> std::convertible_to<std::string_view>;
} && (internal::CheckOns<P, typename Aggregates::Event>::value && ...);

}  // namespace daybook

#endif  // DAYBOOK_CORE_PROJECTION_H_
