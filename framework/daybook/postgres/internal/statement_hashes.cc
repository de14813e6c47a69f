#include "daybook/postgres/internal/statement_hashes.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/postgres/sql.h"

namespace daybook::postgres::internal {
namespace {

constexpr char kHashesTable[] = "daybook_hashes";
constexpr char kPersonalHashesTable[] = "daybook_personal_hashes";
constexpr std::uint64_t kHashBlockEvents = 128;  // PostgreSQL would try to compress a longer row at each append
constexpr std::size_t kHashEntryBytes = 1 + sizeof(StatementHash);

std::int64_t StreamHashOf(const store::EventView& event) { return static_cast<std::int64_t>(Hash64(event.stream)); }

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
  return Hash64(content);
}

void HashChanges::Add(const store::EventView& event, EventHash hash) {
  std::string& entries = blocks_[event.position.value() / kHashBlockEvents];
  entries.push_back(static_cast<char>(event.position.value() % kHashBlockEvents));
  for (unsigned shift = 64; shift > 0; shift -= 8) entries.push_back(static_cast<char>(hash.blank >> (shift - 8)));
  if (hash.full == hash.blank) return;
  positions_.push_back(event.position.value());
  streams_.push_back(StreamHashOf(event));
  full_hashes_.push_back(static_cast<std::int64_t>(hash.full));
}

void HashChanges::Erase(const store::EventView& erasing) { erasures_[StreamHashOf(erasing)] = erasing.position; }

StatementHashes::StatementHashes(std::string_view schema)
    : table_(Quote(schema) + "." + kHashesTable), personal_table_(Quote(schema) + "." + kPersonalHashesTable) {}

bool StatementHashes::ExistIn(const Schema& schema) {
  return schema.Has(kHashesTable) && schema.Has(kPersonalHashesTable);
}

absl::Status StatementHashes::Prepare(Connection& database, const Schema& schema) const {
  if (schema.CanRead(kHashesTable) && schema.CanRead(kPersonalHashesTable)) return absl::OkStatus();
  if (!schema.may_create || ExistIn(schema)) {
    return absl::FailedPreconditionError(
        absl::StrCat("changed statements could not be noticed: grant the rights to create, read and write the tables ",
                     table_, " and ", personal_table_));
  }
  DAYBOOK_RETURN_IF_ERROR(Drop(database, schema));
  return database.Script(absl::StrCat(
      "CREATE TABLE ", table_,
      " (partition integer, block bigint, hashes bytea NOT NULL, PRIMARY KEY (partition, block));", "CREATE TABLE ",
      personal_table_, " (partition integer, position bigint, stream bigint NOT NULL, ",
      "hash bigint NOT NULL, PRIMARY KEY (partition, position)); CREATE INDEX ON ", personal_table_, " (stream)"));
}

absl::Status StatementHashes::Drop(Connection& database, const Schema& schema) const {
  if (!schema.Has(kHashesTable) && !schema.Has(kPersonalHashesTable)) return absl::OkStatus();
  return database.Script(absl::StrCat("DROP TABLE IF EXISTS ", table_, ", ", personal_table_));
}

std::vector<Statement> StatementHashes::Store(PartitionId partition, const HashChanges& changes) const {
  std::vector<Statement> statements;
  for (const auto& [block, entries] : changes.blocks_) {
    statements.push_back({"INSERT INTO " + table_ +
                              " AS stored VALUES ($1, $2, $3) "
                              "ON CONFLICT (partition, block) DO UPDATE SET hashes = stored.hashes || excluded.hashes",
                          ValuesOf(partition.value(), block, Bytes(entries))});
  }
  if (!changes.positions_.empty()) {
    statements.push_back({"INSERT INTO " + personal_table_ +
                              " SELECT $1, unnest($2::bigint[]), unnest($3::bigint[]), unnest($4::bigint[]) "
                              "ON CONFLICT (partition, position) DO UPDATE SET hash = excluded.hash",
                          ValuesOf(partition.value(), changes.positions_, changes.streams_, changes.full_hashes_)});
  }
  for (const auto& [stream, position] : changes.erasures_) {
    // The sums keep the planner from scanning the primary key.
    statements.push_back(
        {"DELETE FROM " + personal_table_ + " WHERE stream = $1 AND partition + 0 = $2 AND position + 0 < $3",
         ValuesOf(stream, partition.value(), position.value())});
  }
  return statements;
}

absl::StatusOr<EventHashes> StatementHashes::Read(Connection& database, PartitionId partition, Position after,
                                                  Position last) const {
  DAYBOOK_ASSIGN_OR_RETURN(
      const Result blocks,
      database.Query("SELECT block, hashes FROM " + table_ + " WHERE partition = $1 AND block BETWEEN $2 AND $3",
                     partition.value(), after.Next().value() / kHashBlockEvents, last.value() / kHashBlockEvents));
  EventHashes hashes;
  for (int row = 0; row < blocks.rows(); ++row) {
    const std::string entries = blocks.bytes(row, 1);
    const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(entries[i]); };
    const Position first(blocks.number(row, 0) * kHashBlockEvents);
    for (std::size_t entry = 0; entry + kHashEntryBytes <= entries.size(); entry += kHashEntryBytes) {
      StatementHash hash = 0;
      for (std::size_t i = 1; i < kHashEntryBytes; ++i) hash = hash << 8U | byte(entry + i);
      const Position position = first.Plus(byte(entry));
      if (after < position && position <= last) hashes[position] = {hash, hash};
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(const Result personal,
                           database.Query("SELECT position, hash FROM " + personal_table_ +
                                              " WHERE partition = $1 AND position > $2 AND position <= $3",
                                          partition.value(), after.value(), last.value()));
  for (int row = 0; row < personal.rows(); ++row) {
    const auto found = hashes.find(Position(personal.number(row, 0)));
    if (std::int64_t full = 0; found != hashes.end() && absl::SimpleAtoi(ToAbsl(personal.text(row, 1)), &full))
      found->second.full = static_cast<StatementHash>(full);
  }
  return hashes;
}

}  // namespace daybook::postgres::internal
