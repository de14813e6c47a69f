#include "daybook/postgres/internal/checkpoints.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/status.h"
#include "daybook/postgres/sql.h"

namespace daybook::postgres::internal {

Checkpoints::Checkpoints(std::string_view schema, std::size_t partitions)
    : checkpoints_(Quote(schema) + ".daybook_checkpoints"),
      parked_(Quote(schema) + ".daybook_parked"),
      partitions_(partitions) {}

std::string Checkpoints::NewStamp() { return ToHex(daybook::internal::RandomBytes(8)); }

absl::Status Checkpoints::Create(Connection& database) const {
  DAYBOOK_RETURN_IF_ERROR(database.Script(
      "CREATE TABLE " + checkpoints_ +
      " (partition integer PRIMARY KEY, mark text NOT NULL, events bigint NOT NULL, parked_stamp text NOT NULL, "
      "log_end bigint, error text NOT NULL)"));
  DAYBOOK_RETURN_IF_ERROR(database.Script(
      "CREATE TABLE " + parked_ +
      " (partition integer, command bigint, position bigint, stream bytea NOT NULL, key bytea NOT NULL, "
      "recorded_at_us bigint, why text NOT NULL, PRIMARY KEY (partition, command, position))"));
  return Fill(database);
}

absl::Status Checkpoints::Fill(Connection& database) const {
  const std::string insert = "INSERT INTO " + checkpoints_ + " SELECT generate_series(0, $1 - 1), $2, 0, $3, NULL, ''";
  return database.Query(insert, partitions_, store::internal::LogMark().ToString(), NewStamp()).status();
}

absl::StatusOr<std::vector<Checkpoint>> Checkpoints::Read(Connection& database) const {
  // Release 0.5.0 has stored rows with negative partitions, which are no checkpoints.
  const std::string select =
      "SELECT partition, mark, events, parked_stamp, log_end, error, pg_relation_filenode(tableoid) FROM " +
      checkpoints_ + " WHERE partition >= 0 ORDER BY 1";
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows, database.Query(select));
  if (static_cast<std::size_t>(rows.rows()) != partitions_) {
    return absl::FailedPreconditionError(
        absl::StrCat("the tables were built from ", rows.rows(), " partitions, but the service has ", partitions_));
  }
  std::vector<Checkpoint> all;
  for (int row = 0; row < rows.rows(); ++row) {
    const auto mark = store::internal::LogMark::Parse(rows.text(row, 1));
    if (!mark || rows.number(row, 0) != all.size()) return absl::FailedPreconditionError(checkpoints_ + " is damaged");
    Checkpoint& checkpoint = all.emplace_back();
    checkpoint.partition = PartitionId(static_cast<std::uint32_t>(row));
    checkpoint.mark = *mark;
    checkpoint.events = rows.number(row, 2);
    checkpoint.parked_stamp = rows.text(row, 3);
    if (!rows.is_null(row, 4)) checkpoint.log_end = Position(rows.number(row, 4));
    checkpoint.error = rows.text(row, 5);
    checkpoint.generation = rows.number(row, 6);
  }
  return all;
}

absl::StatusOr<std::vector<ParkedReference>> Checkpoints::ReadParked(Connection& database,
                                                                     PartitionId partition) const {
  const std::string select = "SELECT command, position, stream, key, recorded_at_us, why FROM " + parked_ +
                             " WHERE partition = $1 ORDER BY 1, 2";
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows, database.Query(select, partition.value()));
  std::vector<ParkedReference> all;
  for (int row = 0; row < rows.rows(); ++row) {
    ParkedReference& event = all.emplace_back();
    event.command = Position(rows.number(row, 0));
    event.place = {partition, Position(rows.number(row, 1))};
    event.stream = rows.bytes(row, 2);
    event.key = rows.bytes(row, 3);
    if (!rows.is_null(row, 4))
      event.recorded_at = Timestamp::FromMicros(static_cast<std::int64_t>(rows.number(row, 4)));
    event.why = rows.text(row, 5);
  }
  return all;
}

absl::Status Checkpoints::CheckWritable(Connection& database) const {
  return database.Query("UPDATE " + checkpoints_ + " SET error = error WHERE false").status();
}

Statement Checkpoints::Replace(const Checkpoint& old, const Checkpoint& next) const {
  return {"UPDATE " + checkpoints_ +
              " SET mark = $4, parked_stamp = $5, events = $6, log_end = $7, error = $8"
              " WHERE partition = $1 AND mark = $2 AND parked_stamp = $3 RETURNING 1",
          ValuesOf(old.partition.value(), old.mark.ToString(), old.parked_stamp, next.mark.ToString(),
                   next.parked_stamp, next.events, next.log_end.value_or(Position()).value(), next.error)};
}

Statement Checkpoints::ReplaceStamp(const Checkpoint& old, const Checkpoint& next) const {
  return {"UPDATE " + checkpoints_ +
              " SET parked_stamp = $3, events = events + $4 WHERE partition = $1 AND parked_stamp = $2 RETURNING 1",
          ValuesOf(old.partition.value(), old.parked_stamp, next.parked_stamp, next.events - old.events)};
}

Statement Checkpoints::Park(const ParkedReference& event) const {
  const Value recorded_at = event.recorded_at ? ValueOf(event.recorded_at->micros()) : std::nullopt;
  return {"INSERT INTO " + parked_ + " VALUES ($1, $2, $3, $4, $5, $6, $7)",
          ValuesOf(event.place.partition.value(), event.command.value(), event.place.position.value(),
                   Bytes(event.stream), Bytes(event.key), recorded_at, event.why)};
}

Statement Checkpoints::Unpark(PartitionId partition, Position command) const {
  return {"DELETE FROM " + parked_ + " WHERE partition = $1 AND command = $2",
          ValuesOf(partition.value(), command.value())};
}

}  // namespace daybook::postgres::internal
