#ifndef DAYBOOK_POSTGRES_INTERNAL_DEFINITION_H_
#define DAYBOOK_POSTGRES_INTERNAL_DEFINITION_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/codec/event_codec.h"
#include "daybook/codec/upcasters.h"
#include "daybook/core/recorded.h"
#include "daybook/postgres/sql.h"
#include "daybook/store/event_store.h"

// A projection with the user's types behind functions, so that everything else is compiled once.
// Thread safety: value types.
namespace daybook::postgres::internal {

// Decodes a stored event, and calls the projection's On, which may throw. kNotFound: the type is unknown.
using Handler = std::function<absl::Status(const Recorded<store::EventView>&, Sql&)>;

struct Definition {
  struct Input {
    std::string category;
    bool has_table = false;
    Handler (*make_handler)(const codec::Upcasters&) = nullptr;  // null if the projection has no On for its events
  };

  std::string name;
  std::string schema_sql;                  // P::kSchema
  std::vector<std::string> shared_tables;  // P::kSharedTables
  std::vector<Input> inputs;
  std::function<std::string(const StreamId&)> parking_key;  // P::ParkingKey; may be empty
  std::vector<app::internal::HandlerPart> handlers;
};

// Discards statements, like app::internal::ViewProbe.
struct SqlProbe final : Sql {
  using Writer = Sql;

  void Fail(std::string_view /*why*/) override { is_used = true; }

  bool is_used = false;

 private:
  void Add(Statement /*statement*/) override { is_used = true; }
};

template <class P, class E>
concept HandlesEvent = requires(const Recorded<E>& recorded, Sql& sql) { P::On(recorded, sql); };

// True even if On has the wrong signature, which must not pass for a projection without On.
template <class P, class E>
concept MeansToHandle = requires(P& projection, Recorded<E>& recorded, Sql& sql) { projection.On(recorded, sql); };

template <class P, class A>
concept KeepsStateOf = P::template kKeepsStateOf<A>;

template <class P, class A>
Handler MakeHandler(const codec::Upcasters& upcasters) {
  return [codec = codec::EventCodec<typename A::Event>(upcasters)](const Recorded<store::EventView>& stored, Sql& sql) {
    typename A::Event decoded;
    const auto call = [&](const EventMetadata& metadata) {
      const auto on = [&]<class E>(const E& event) {
        static_assert(HandlesEvent<P, E>, "projection lacks: static void On(const Recorded<E>&, postgres::Sql&)");
        P::On(Recorded<E>{event, stored.stream, stored.revision, stored.position, stored.partition, metadata,
                          stored.partitions},
              sql);
      };
      std::visit(on, decoded);
      return absl::OkStatus();
    };
    return codec.DecodeEach(stored.event.type, stored.event.data, decoded, [&](std::uint32_t part) {
      if (part == 0) return call(stored.metadata);
      EventMetadata of_part = stored.metadata;
      of_part.event_id = codec::internal::PartIdOf(stored.metadata.event_id, part);
      return call(of_part);
    });
  };
}

template <class P, class A, class Events = typename A::Event>
inline constexpr bool kHasStatements = false;
template <class P, class A, class... Es>
inline constexpr bool kHasStatements<P, A, std::variant<Es...>> = !KeepsStateOf<P, A> || (MeansToHandle<P, Es> || ...);

template <class P, class A>
Definition::Input InputOf() {
  Definition::Input input = {std::string(A::kCategory), KeepsStateOf<P, A>};
  if constexpr (kHasStatements<P, A>) input.make_handler = &MakeHandler<P, A>;
  return input;
}

template <class P, class... As>
Definition Define() {
  static_assert(sizeof...(As) > 0, "name the aggregates too, as in ProjectTo<Report, Account>");
  if constexpr (requires { P::kStateTables; }) {
    static_assert(P::kStateTables == (std::size_t{KeepsStateOf<P, As>} + ...),
                  "ProjectTo must name each aggregate of the projection's States");
  }
  Definition definition;
  definition.name = P::kName;
  definition.inputs = {InputOf<P, As>()...};
  (app::internal::AddHandlers<P, SqlProbe>(As::kCategory, static_cast<const typename As::Event*>(nullptr),
                                           definition.handlers),
   ...);
  if constexpr (requires { P::kSchema; }) definition.schema_sql = P::kSchema;
  if constexpr (requires { P::kSharedTables; }) {
    for (const std::string_view table : P::kSharedTables) definition.shared_tables.emplace_back(table);
  }
  if constexpr (requires { &P::ParkingKey; }) {
    definition.parking_key = [](const StreamId& stream) { return std::string(P::ParkingKey(stream)); };
  } else {
    // Any caller can send a value that PostgreSQL refuses, and only the author knows which streams may then continue.
    static_assert(sizeof...(As) == 1 || !(kHasStatements<P, As> || ...),
                  "statements for several aggregates need: static std::string ParkingKey(const StreamId&)");
  }
  return definition;
}

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_DEFINITION_H_
