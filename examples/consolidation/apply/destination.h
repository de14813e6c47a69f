#ifndef DAYBOOK_CONSOLIDATION_APPLY_DESTINATION_H_
#define DAYBOOK_CONSOLIDATION_APPLY_DESTINATION_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "consolidation/apply/schema.h"
#include "daybook/base/config.h"

DAYBOOK_DECLARE_FLAG(std::string, into);
DAYBOOK_DECLARE_FLAG(int, limit);

namespace tables::apply {

// The one row of daybook_tables.checkpoint.
struct Checkpoint {
  std::string token;  // what --reapply must quote; it changes with each use
  std::uint64_t position = 0;
  std::string event;  // identifies the event at `position`, and so the log
  v1::Plan plan;
  std::set<std::string> sources;  // the names in daybook_tables.sources
};

// Connects to the database that --into names.
absl::StatusOr<Connection> ConnectToDestination(const absl::Notification* stop = nullptr);

// Returns nullopt if nothing was ever applied. kFailedPrecondition: a newer release wrote it.
absl::StatusOr<std::optional<Checkpoint>> ReadCheckpoint(Connection& database);
absl::Status CreateBookkeeping(Connection& database);

// Format 2 adds the table `ranges`, which keeps keys in order. A destination in format 1 numbers rows as they arrive,
// until a plan asks for RENUMBER. AddRanges does nothing in format 2.
absl::StatusOr<bool> UsesRanges(Connection& database, const v1::Plan& plan);
absl::Status AddRanges(Connection& database);

// Begins a transaction that excludes every other change to the bookkeeping. Returns Checkpoint::event.
absl::StatusOr<std::string> BeginExclusive(Connection& database);

// What a subcommand works with.
struct Destination {
  static absl::StatusOr<Destination> Open();

  Connection database;
  Schema schema;
  std::string token;
  std::set<std::string> sources;
  v1::Plan plan;
};

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_DESTINATION_H_
