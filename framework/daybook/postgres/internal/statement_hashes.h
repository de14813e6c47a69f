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

namespace daybook::postgres::internal {

// So few bits cannot identify a personal value, and a change rarely concerns only one event.
using StatementHash = std::uint16_t;
using EventHashes = std::map<Position, StatementHash>;

// Ignores white space outside string constants.
StatementHash HashOfStatements(std::span<const Statement> statements);

// The table daybook_hashes (docs/internals/formats/postgres.md), which has a hash of the statements of each applied
// event. A new build compares them, because it cannot replay the statements, which may change any table. One digest of
// all events would not do: erased and parked events must be left out.
//
// Thread safety: const.
class StatementHashes {
 public:
  // A row has the hashes of this many positions.
  static constexpr std::uint64_t kBlockEvents = 256;

  explicit StatementHashes(std::string_view schema);

  // Creates the table if it is missing. kFailedPrecondition: the rights do not suffice.
  absl::Status Prepare(Connection& database, const Schema& schema) const;

  // Returns the statements that store these hashes in the transaction of their events.
  std::vector<Statement> Store(PartitionId partition, const EventHashes& hashes) const;
  // Stores the hashes of events that have none. It never hides one that a writer stores.
  absl::Status Adopt(Connection& database, PartitionId partition, const EventHashes& hashes) const;
  // Returns at least the stored hashes in (after, last].
  absl::StatusOr<EventHashes> Read(Connection& database, PartitionId partition, Position after, Position last) const;

 private:
  std::vector<Statement> Upserts(PartitionId partition, const EventHashes& hashes, std::string_view merged) const;

  const std::string table_;  // qualified and quoted
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_STATEMENT_HASHES_H_
