#include "consolidation/types.h"

#include <array>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"

namespace tables {
namespace {

using daybook::cdc::ColumnType;

constexpr auto kTypes = std::to_array<std::pair<const char*, SqlType>>({
    {"|boolean|", {v1::BOOLEAN, ColumnType::kBool}},
    {"|smallint|integer|bigint|", {v1::INTEGER, ColumnType::kInt64}},
    {"|real|double precision|", {v1::FLOAT, ColumnType::kFloat}},
    {"|numeric|", {v1::DECIMAL, ColumnType::kDecimal}},
    {"|character|", {v1::TEXT, ColumnType::kPaddedText}},
    {"|text|character varying|citext|uuid|json|jsonb|xml|interval|inet|cidr|macaddr|", {v1::TEXT}},
    {"|int4range|int8range|numrange|daterange|tsrange|tstzrange|", {v1::TEXT}},
    {"|bytea|", {v1::BYTES, ColumnType::kBytes}},
    {"|date|", {v1::DATE, ColumnType::kDate}},
    {"|time without time zone|", {v1::TIME, ColumnType::kInt64}},
    {"|timestamp without time zone|", {v1::TIMESTAMP, ColumnType::kTimestampMicros}},
    {"|timestamp with time zone|", {v1::TIMESTAMPTZ, ColumnType::kTimestampTz}},
});

}  // namespace

SqlType ParseSqlType(const std::string& name) {
  if (name.ends_with("[]")) return {};
  std::vector<std::string> parts = absl::StrSplit(absl::AsciiStrToLower(name), absl::ByAnyChar("()"));
  parts.resize(3);
  if (parts[0].starts_with("interval ")) parts[0] = "interval";  // such as "interval day to second"
  SqlType found;
  for (const auto& [names, type] : kTypes) {
    if (absl::StrContains(names, "|" + parts[0] + parts[2] + "|")) found = type;
  }
  if (parts[1].empty()) return found;
  const std::pair<std::string, std::string> modifiers = absl::StrSplit(parts[1], ',');
  int digits = 0;
  if (!absl::SimpleAtoi(modifiers.first, &digits)) return {};
  if (!modifiers.second.empty() && !absl::SimpleAtoi(modifiers.second, &found.scale)) return {};
  if (found.type == v1::DECIMAL) found.precision = digits;
  found.is_millis = digits <= 3;
  if (found.type == v1::TIMESTAMP && found.is_millis) found.captured = ColumnType::kTimestampMillis;
  return found;
}

std::int64_t HighestKey(const std::string& type) {
  if (type == "smallint") return INT16_MAX;
  return type == "integer" ? INT32_MAX : INT64_MAX;
}

}  // namespace tables
