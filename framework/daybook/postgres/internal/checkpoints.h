#ifndef DAYBOOK_POSTGRES_INTERNAL_CHECKPOINTS_H_
#define DAYBOOK_POSTGRES_INTERNAL_CHECKPOINTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/postgres/internal/connection.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/store/internal/history.h"

namespace daybook::postgres::internal {

using projection::internal::ParkedReference;

// How far a read model has come in one partition. Thread safety: a value type.
struct Checkpoint {
  PartitionId partition;
  store::internal::LogMark mark;
  std::uint64_t events = 0;
  std::string parked_stamp;  // random, and replaced whenever the partition's parked events change
  // The leader reports these to the other processes.
  std::optional<Position> log_end;
  std::string error;
  std::uint64_t generation = 0;  // changes when the tables are emptied, created again, or loaded from a dump
};

// The tables daybook_checkpoints and daybook_parked (docs/internals/formats/postgres.md). They are in the read model's
// schema, so that they are dumped, restored and dropped with its rows. Thread safety: const.
class Checkpoints {
 public:
  Checkpoints(std::string_view schema, std::size_t partitions);

  static std::string NewStamp();

  absl::Status Create(Connection& database) const;
  // Adds the checkpoints of an empty read model.
  absl::Status Fill(Connection& database) const;
  // kFailedPrecondition: they are missing or damaged, or were written for another number of partitions.
  absl::StatusOr<std::vector<Checkpoint>> Read(Connection& database) const;
  absl::StatusOr<std::vector<ParkedReference>> ReadParked(Connection& database, PartitionId partition) const;
  // Changes nothing, but fails in a read-only database and without the right to write.
  absl::Status CheckWritable(Connection& database) const;

  // These statements compare and set: they return no row if another writer has replaced `old`.
  Statement Replace(const Checkpoint& old, const Checkpoint& next) const;
  // Ignores the position, so that any instance can release parked events while the leader writes.
  Statement ReplaceStamp(const Checkpoint& old, const Checkpoint& next) const;

  Statement Park(const ParkedReference& event) const;
  Statement Unpark(PartitionId partition, Position command) const;

 private:
  const std::string checkpoints_;  // qualified and quoted
  const std::string parked_;
  const std::size_t partitions_;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_CHECKPOINTS_H_
