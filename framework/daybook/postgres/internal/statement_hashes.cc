#include "daybook/postgres/internal/statement_hashes.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/postgres/sql.h"

namespace daybook::postgres::internal {
namespace {

constexpr char kHashesTable[] = "daybook_hashes";
constexpr std::size_t kHashEntryBytes = 3;  // the offset in the block, and the hash

}  // namespace

StatementHash HashOfStatements(std::span<const Statement> statements) {
  std::string content;
  for (const Statement& statement : statements) {
    bool is_quoted = false;
    for (const char letter : statement.sql) {
      is_quoted = is_quoted != (letter == '\'');
      if (is_quoted || !absl::ascii_isspace(static_cast<unsigned char>(letter))) content.push_back(letter);
    }
    content.push_back('\0');
    for (const Value& parameter : statement.parameters) {
      content.push_back(parameter ? '\1' : '\2');
      if (parameter) AppendLengthPrefixed(content, *parameter);
    }
  }
  return static_cast<StatementHash>(Hash64(content));
}

StatementHashes::StatementHashes(std::string_view schema) : table_(Quote(schema) + "." + kHashesTable) {}

absl::Status StatementHashes::Prepare(Connection& database, const Schema& schema) const {
  if (schema.CanRead(kHashesTable)) return absl::OkStatus();
  if (!schema.may_create || schema.Has(kHashesTable)) {
    return absl::FailedPreconditionError(
        "changed statements could not be noticed: grant the rights to create, read and write the table " + table_);
  }
  return database.Script("CREATE TABLE " + table_ +
                         " (partition integer, block bigint, hashes bytea NOT NULL, PRIMARY KEY (partition, block))");
}

std::vector<Statement> StatementHashes::Upserts(PartitionId partition, const EventHashes& hashes,
                                                std::string_view merged) const {
  std::map<std::uint64_t, std::string> blocks;
  for (const auto& [position, hash] : hashes) {
    blocks[position.value() / kBlockEvents] +=
        {static_cast<char>(position.value() % kBlockEvents), static_cast<char>(hash >> 8U), static_cast<char>(hash)};
  }
  const std::string upsert = absl::StrCat(
      "INSERT INTO ", table_,
      " AS stored VALUES ($1, $2, $3) ON CONFLICT (partition, block) DO UPDATE SET hashes = ", ToAbsl(merged));
  std::vector<Statement> statements;
  statements.reserve(blocks.size());
  for (const auto& [block, entries] : blocks)
    statements.push_back({upsert, ValuesOf(partition.value(), block, Bytes(entries))});
  return statements;
}

std::vector<Statement> StatementHashes::Store(PartitionId partition, const EventHashes& hashes) const {
  return Upserts(partition, hashes, "stored.hashes || excluded.hashes");
}

// One row for each transaction, so it cannot deadlock with a writer.
absl::Status StatementHashes::Adopt(Connection& database, PartitionId partition, const EventHashes& hashes) const {
  for (const Statement& upsert : Upserts(partition, hashes, "excluded.hashes || stored.hashes"))
    DAYBOOK_RETURN_IF_ERROR(database.Query(upsert).status());
  return absl::OkStatus();
}

absl::StatusOr<EventHashes> StatementHashes::Read(Connection& database, PartitionId partition, Position after,
                                                  Position last) const {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Result rows,
      database.Query("SELECT block, hashes FROM " + table_ + " WHERE partition = $1 AND block BETWEEN $2 AND $3",
                     partition.value(), after.Next().value() / kBlockEvents, last.value() / kBlockEvents));
  EventHashes hashes;
  for (int row = 0; row < rows.rows(); ++row) {
    const std::uint64_t first = rows.number(row, 0) * kBlockEvents;
    const std::string entries = rows.bytes(row, 1);
    const auto byte = [&](std::size_t i) { return static_cast<unsigned>(static_cast<unsigned char>(entries[i])); };
    for (std::size_t i = 0; i + kHashEntryBytes <= entries.size(); i += kHashEntryBytes)
      hashes[Position(first + byte(i))] = static_cast<StatementHash>(byte(i + 1) << 8U | byte(i + 2));
  }
  return hashes;
}

}  // namespace daybook::postgres::internal
