#ifndef DAYBOOK_POSTGRES_INTERNAL_STATEMENT_HASHES_H_
#define DAYBOOK_POSTGRES_INTERNAL_STATEMENT_HASHES_H_

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/postgres/internal/schema.h"
#include "daybook/store/event_store.h"

namespace daybook::postgres::internal {

using StatementHash = std::uint64_t;

// Stands for the statements of an event that is parked, or was dropped.
inline constexpr StatementHash kUnappliedHash = 0;
// Stands for the statements of an event on which the projection fails.
inline constexpr StatementHash kFailureHash = 1;

// Ignores white space outside string constants.
StatementHash HashOfStatements(std::span<const Statement> statements);

// The hashes of one event's statements. They are equal unless the statements depend on its personal values.
struct EventHash {
  StatementHash blank = kUnappliedHash;  // for the event as a sweep would leave it
  StatementHash full = kUnappliedHash;   // for the event as it is; this one could identify a personal value
};
using EventHashes = std::map<Position, EventHash>;

// The hashes that one transaction changes. Thread safety: a value type.
class HashChanges {
 public:
  void Add(const store::EventView& event, EventHash hash);
  // Deletes the full hashes of the stream's earlier events.
  void Erase(const store::EventView& erasing);

 private:
  friend class StatementHashes;

  std::map<std::uint64_t, std::string> blocks_;
  // These are the columns of the new full hashes.
  std::vector<std::uint64_t> positions_;
  std::vector<std::int64_t> streams_;
  std::vector<std::int64_t> full_hashes_;
  std::map<std::int64_t, Position> erasures_;  // by stream
};

// The tables daybook_hashes and daybook_personal_hashes (docs/internals/formats/postgres.md), which have the hashes of
// each event. A new build compares them, because it cannot replay the statements, which may change any table.
//
// Thread safety: const.
// Invariants:
//   1. The tables exist only if a projection with statements has written the read model from its first event.
//   2. No hash depends on a personal value whose erasing event has been applied.
class StatementHashes {
 public:
  explicit StatementHashes(std::string_view schema);

  static bool ExistIn(const Schema& schema);
  // Creates the tables if they are missing. kFailedPrecondition: the rights do not suffice.
  absl::Status Prepare(Connection& database, const Schema& schema) const;
  absl::Status Drop(Connection& database, const Schema& schema) const;

  // Returns the statements that make these changes in the transaction of their events.
  std::vector<Statement> Store(PartitionId partition, const HashChanges& changes) const;
  // Returns the stored hashes in (after, last].
  absl::StatusOr<EventHashes> Read(Connection& database, PartitionId partition, Position after, Position last) const;

 private:
  // Both are qualified and quoted.
  const std::string table_;
  const std::string personal_table_;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_STATEMENT_HASHES_H_
