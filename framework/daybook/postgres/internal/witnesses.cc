#include "daybook/postgres/internal/witnesses.h"

#include <bit>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/postgres/internal/fold_record.h"

namespace daybook::postgres::internal {
namespace {

constexpr std::uint64_t kWitnessedPositions = 256;
constexpr unsigned kBucketsPerDoubling = 16;
// So few bits cannot identify a personal value, and a change rarely concerns only one witness.
constexpr std::uint64_t kWitnessHashMask = 0xffff;

// The sample has the first event of each type in each bucket. Returns the bucket's first position.
std::uint64_t BucketOf(Position position) {
  if (position.value() <= kWitnessedPositions) return position.value();
  return position.value() - position.value() % (std::bit_floor(position.value()) / kBucketsPerDoubling);
}

}  // namespace

std::uint64_t Witness::HashOf(std::span<const Statement> statements) {
  std::string content;
  for (const Statement& statement : statements) {
    std::string sql = statement.sql;
    std::erase_if(sql, [](char letter) { return letter == ' ' || letter == '\n' || letter == '\t'; });
    AppendLengthPrefixed(content, sql);
    for (const Value& parameter : statement.parameters)
      AppendLengthPrefixed(content, parameter ? "=" + *parameter : "");
  }
  return Hash64(content) & kWitnessHashMask;
}

Witnesses::Witnesses(std::string_view schema) : table_(Quote(schema) + "." + Quote(FoldRecord::kTable)) {}

std::optional<Statement> Witnesses::Note(PartitionId partition, const store::EventView& event,
                                         std::span<const Statement> made) {
  if (last_buckets_.size() <= partition.value()) last_buckets_.resize(partition.value() + 1);
  const std::uint64_t bucket = BucketOf(event.position);
  if (std::exchange(last_buckets_[partition.value()][event.type], bucket) == bucket) return std::nullopt;
  const std::string name = absl::StrCat("witness ", partition.value(), " ", bucket, " ", ToAbsl(event.type));
  const std::string value = absl::StrCat(partition.value(), " ", event.position.value(), " ", Witness::HashOf(made));
  return Statement{"INSERT INTO " + table_ + " VALUES ($1, $2) ON CONFLICT DO NOTHING", ValuesOf(name, value)};
}

absl::StatusOr<std::vector<Witness>> Witnesses::Read(Connection& database) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Result rows,
                           database.Query("SELECT split_part(value, ' ', 1), split_part(value, ' ', 2), "
                                          "split_part(value, ' ', 3) FROM " +
                                          table_ + " WHERE name LIKE 'witness %'"));
  std::vector<Witness> witnesses;
  for (int row = 0; row < rows.rows(); ++row) {
    const PartitionId partition(static_cast<std::uint32_t>(rows.number(row, 0)));
    witnesses.push_back({{partition, Position(rows.number(row, 1))}, rows.number(row, 2)});
  }
  return witnesses;
}

}  // namespace daybook::postgres::internal
