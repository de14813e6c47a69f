#include "consolidation/references/sample.h"

#include <algorithm>
#include <functional>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "consolidation/plan.h"
#include "consolidation/references/names.h"
#include "consolidation/references/rules.h"
#include "consolidation/references/values.h"
#include "consolidation/scan.h"

namespace tables {
namespace {

using postgres::Quote;

constexpr std::size_t kSampledKeysMax = 100;
constexpr std::size_t kSampledPathsMax = 10'000;
constexpr std::size_t kShortValueMax = 255;
constexpr std::size_t kShortValuesMin = 1000;
constexpr std::size_t kSampledValueBytesMax = 1 << 20;
constexpr std::size_t kRememberedValuesMax = 100'000;
constexpr std::int64_t kDensityProbes = 50;

constexpr char kReadableSql[] = R"sql(
SELECT nspname || '.' || relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind IN ('r', 'p') AND has_table_privilege(c.oid, 'SELECT') AND has_schema_privilege(n.oid, 'USAGE'))sql";

// The random part has about 50 pages.
constexpr char kSampledRowsSql[] = R"sql((
  (SELECT $0 FROM $1 ORDER BY $2 DESC LIMIT 1000) UNION ALL
  (SELECT $0 FROM $1 TABLESAMPLE SYSTEM ((
     SELECT least(100, 100.0 * 50 * 8192 /
       (1 + coalesce(sum(pg_relation_size(relid)), pg_relation_size($$1::regclass))))
     FROM pg_partition_tree($$1::regclass))) REPEATABLE (1) LIMIT 10000) UNION ALL
  (SELECT $0 FROM $1 LIMIT 1000)))sql";

constexpr char kSampledValuesSql[] = R"sql(
SELECT DISTINCT value FROM (
  SELECT value, sum(octet_length(value)) OVER (ROWS UNBOUNDED PRECEDING) AS bytes
  FROM (SELECT left($0::text, 1 << 20) COLLATE "C" AS value FROM $1 sampled) cut) counted
WHERE bytes <= 8 << 20 AND value <> '')sql";

// Matches pickles, Django's signed values, XML, PHP's serialized values, and the base64 of JSON, zlib, gzip and Fernet.
constexpr char kEncodedPattern[] = R"(^(gA([JN][A-Za-z0-9]|[SW]V)[A-Za-z0-9+/=]+$|\.eJ|<\?xml|a:\d+:\{|O:\d+:"|)"
                                   R"((eyJ|W3si|eJ[w-z]|eN[o-r]|H4sI|gAAAAA)[\w+/=.:-]{16,}$))";
// Matches no bytes, PNG, JPEG, GIF, PDF and RIFF.
constexpr char kMediaPattern[] = R"(^\\x($|89504e47|ffd8ff|47494638|25504446|52494646))";

// Returns a subquery, whose parameter is the table's name.
std::string SampledRows(const v1::Table& table, const std::string& columns) {
  return absl::Substitute(kSampledRowsSql, columns, SqlName(table), Quote(table.primary_key(0)));
}

void CountScalar(const std::string& scalar, Scalars& seen) {
  std::vector<std::int64_t> integers;
  bool fits = true;
  RewriteIntegers(scalar, [&](const std::string& digits) {
    fits &= absl::SimpleAtoi(digits, &integers.emplace_back());
    return digits;
  });
  if (!fits || integers.empty()) {
    seen.has_null |= scalar == "null";
    const std::size_t hash = std::hash<std::string>()(scalar);
    if (scalar.size() <= 1 || scalar == "null" || seen.other_hashes.contains(hash)) return;  // a root's path can be "/"
    if (seen.other_hashes.size() < kSampledKeysMax) seen.other_hashes.insert(hash);
    ++seen.others;
    return;
  }
  ++(integers.size() == 1 ? seen.singles : seen.lists);
  for (const std::int64_t integer : integers) {
    if (seen.integers.size() < kSampledKeysMax) seen.integers.insert(integer);
  }
}

}  // namespace

Sampler::Sampler(postgres::Connection* source, const v1::Plan& plan, Extent extent)
    : source_(source),
      plan_(plan),
      extent_(extent),
      roots_of_names_(RootsOfNames(plan)),
      readable_(Query(kReadableSql)) {}

std::string Sampler::Rows(const v1::Table& table, const std::string& columns) const {
  if (extent_ == Extent::kSample) return SampledRows(table, columns);
  return absl::Substitute("(SELECT $0 FROM $1 WHERE $$1::text <> '')", columns, SqlName(table));
}

void Sampler::ScanValues(const v1::Table& table, const std::string& expression,
                         absl::FunctionRef<void(const std::string&)> visit) {
  if (source_ == nullptr || !status_.ok()) return;
  absl::flat_hash_set<std::size_t> seen;
  const std::string sql =
      absl::Substitute("SELECT value FROM (SELECT $0::text AS value FROM $1 sampled) cells WHERE value <> ''",
                       expression, SqlName(table));
  status_ = postgres::Scan(*source_, sql, {}, 1, [&](const postgres::Rows& rows) {
    for (const auto& row : rows) {
      const std::size_t hash = std::hash<std::string>()(*row.front());
      if (seen.contains(hash)) continue;
      if (seen.size() < kRememberedValuesMax) seen.insert(hash);
      visit(*row.front());
    }
    return absl::OkStatus();
  });
}

bool Sampler::CanHoldKeys(const std::string& path) const {
  const std::string word = MentionedWord(path);
  return word.empty() || IsUnnamedMention(path) || roots_of_names_.contains(RootOf(word));
}

bool Sampler::AddValue(const v1::Column& column, const std::string& value, ColumnSample& sample) const {
  sample.has_arrays |= value.starts_with('[');
  const auto count = [&](const std::string& path, const std::string& scalar) {
    if (!CanHoldKeys(path)) return scalar;
    if (sample.paths.size() < kSampledPathsMax || sample.paths.contains(path)) {
      CountScalar(scalar, sample.paths[path]);
    } else {
      sample.has_unread_paths |= scalar.find_first_of("0123456789") != std::string::npos;
    }
    return scalar;
  };
  return RewriteScalars(column, value, roots_of_names_, count).has_value();
}

std::set<std::string> Sampler::Query(const std::string& sql, const std::vector<postgres::Value>& parameters) {
  if (source_ == nullptr || !status_.ok()) return {};
  const auto rows = source_->Query(sql, parameters);
  status_ = rows.status();
  std::set<std::string> values;
  for (int row = 0; rows.ok() && row < rows->size(); ++row) values.emplace(rows->text(row, 0));
  return values;
}

ColumnSample Sampler::Read(const v1::Table& table, const v1::Column& column) {
  ColumnSample sample;
  sample.has_arrays = column.sql_type().ends_with("[]");
  if (!readable_.contains(table.name())) return sample;
  const std::string name = Quote(column.name());
  const std::string sql = absl::Substitute(kSampledValuesSql, name, SampledRows(table, name));
  for (const std::string& value : Query(sql, {SqlName(table)})) {
    if (value.size() <= kShortValueMax) sample.short_values.insert(value);
    if (!AddValue(column, value, sample) && value.size() < kSampledValueBytesMax) sample.has_unread_paths = true;
  }
  const bool has_enough = IsNumber(column) && sample.paths.at("").integers.size() == kSampledKeysMax;
  if (extent_ == Extent::kSample || has_enough) return sample;
  sample.paths = {{"", {}}};
  ScanValues(table, "sampled." + name, [&](const std::string& value) {
    if (value.size() <= kShortValueMax && sample.short_values.size() < kShortValuesMin)
      sample.short_values.insert(value);
    if (!AddValue(column, value, sample)) sample.has_unread_paths = true;
  });
  return sample;
}

std::string Sampler::TypeNameSql(const v1::Table& table, const std::string& type_column) const {
  const v1::Reference* const reference = ForeignKeyOf(table, type_column);
  const v1::Table* const types =
      reference == nullptr ? ContentTypesOf(plan_, table, type_column) : FindTable(plan_, reference->table());
  if (!readable_.contains(table.name())) return "";
  if (types == nullptr) return "sampled." + Quote(type_column) + "::text";
  if (!readable_.contains(types->name())) return "";
  std::vector<std::string> names = TypeNameColumns(*types);
  for (std::string& name : names) name = "t." + Quote(name);
  return absl::Substitute("(SELECT concat_ws('.', $0) FROM $1 t WHERE t.$2 = sampled.$3)", absl::StrJoin(names, ", "),
                          SqlName(*types), Quote(reference == nullptr ? types->primary_key(0) : reference->to(0)),
                          Quote(type_column));
}

std::set<std::string> Sampler::Types(const v1::Table& table, const std::string& type_column,
                                     const std::string& column) {
  constexpr char kSql[] = R"sql(
    SELECT name FROM (SELECT $0 AS name FROM (SELECT DISTINCT $1 FROM $2 used WHERE $3 IS NOT NULL) sampled) named
    WHERE name <> '')sql";
  const std::string name = TypeNameSql(table, type_column);
  if (name.empty()) return {};
  const std::string rows = Rows(table, Quote(type_column) + ", " + Quote(column));
  return Query(absl::Substitute(kSql, name, Quote(type_column), rows, Quote(column)), {SqlName(table)});
}

std::map<std::string, std::set<std::string>> Sampler::TypesByPath(const v1::Table& table,
                                                                  const std::string& type_column,
                                                                  const v1::Column& column) {
  const std::string name = TypeNameSql(table, type_column);
  if (name.empty()) return {};
  const std::string typed = absl::StrCat("(", name, " || chr(10) || sampled.", Quote(column.name()), "::text)");
  std::map<std::string, std::set<std::string>> types;
  const auto add = [&](const std::string& value) {
    const std::size_t end = value.find('\n');
    RewriteScalars(column, value.substr(end + 1), roots_of_names_,
                   [&](const std::string& path, const std::string& scalar) {
                     Scalars seen;
                     if (CanHoldKeys(path)) CountScalar(scalar, seen);
                     if (!seen.integers.empty() && types.size() < kSampledPathsMax)
                       types[path].insert(value.substr(0, end));
                     return scalar;
                   });
  };
  if (extent_ == Extent::kAllRows) {
    ScanValues(table, typed, add);
    return types;
  }
  const std::string rows = SampledRows(table, Quote(type_column) + ", " + Quote(column.name()));
  for (const std::string& value : Query(absl::Substitute(kSampledValuesSql, typed, rows), {SqlName(table)})) add(value);
  return types;
}

std::set<std::string> Sampler::LabelsOfIntegers(const v1::Table& table, const std::string& labels,
                                                const std::string& column) {
  constexpr char kSql[] = R"sql(
    SELECT label FROM (SELECT $1::text COLLATE "C" AS label FROM $0 sampled WHERE $2::text COLLATE "C" ~ '^\d+$$') found
    WHERE label ~ '^[A-Za-z][\w .]{1,60}$$' GROUP BY label ORDER BY count(*) DESC, label LIMIT 200)sql";
  if (!readable_.contains(table.name())) return {};
  const std::string rows = Rows(table, Quote(labels) + ", " + Quote(column));
  return Query(absl::Substitute(kSql, rows, Quote(labels), Quote(column)), {SqlName(table)});
}

bool Sampler::IsEncoded(const v1::Table& table, const v1::Column& column) {
  const bool is_binary = column.sql_type() == "bytea";
  const bool is_text = IsPlainText(column);
  if (!readable_.contains(table.name()) || (!is_binary && !is_text)) return false;
  const std::string rows = Rows(table, "substr(" + Quote(column.name()) + ", 1, 80)::text AS head");
  const std::string sql = absl::StrCat("SELECT 1 FROM ", rows, R"( sampled WHERE head COLLATE "C" )",
                                       is_binary ? "!~" : "~", " $2 LIMIT 1");
  return !Query(sql, {SqlName(table), is_binary ? kMediaPattern : kEncodedPattern}).empty();
}

bool Sampler::HasSequence(const v1::Table& table, const std::string& column) {
  return readable_.contains(table.name()) &&
         !Query("SELECT 1 WHERE pg_get_serial_sequence($1, $2) IS NOT NULL", {SqlName(table), column}).empty();
}

bool Sampler::HasOneRowWith(const v1::Table& table, const std::string& column, int value) {
  constexpr char kSql[] = R"sql(
    SELECT 1 WHERE (SELECT count(*) FROM (SELECT FROM $0 WHERE $1 = $2 LIMIT 2) found) = 1
      AND EXISTS (SELECT FROM $0 WHERE $1 <> $2))sql";
  return readable_.contains(table.name()) &&
         !Query(absl::Substitute(kSql, SqlName(table), Quote(column), value)).empty();
}

std::size_t Sampler::CountKeys(const v1::Table& table, const std::set<std::int64_t>& keys) {
  if (keys.empty() || table.primary_key_size() != 1 || !readable_.contains(table.name())) return 0;
  if (!IsNumber(*FindColumn(table, table.primary_key(0)))) return 0;
  return Query(absl::Substitute("SELECT $0 FROM $1 WHERE $0 IN ($2)", Quote(table.primary_key(0)), SqlName(table),
                                absl::StrJoin(keys, ",")))
      .size();
}

double Sampler::KeyDensity(const v1::Table& table, std::int64_t highest) {
  std::set<std::int64_t> probes;
  const std::int64_t step = std::max<std::int64_t>(highest / kDensityProbes, 1);
  for (std::int64_t probe = highest; probe > 0; probe -= step) probes.insert(probe);
  return static_cast<double>(CountKeys(table, probes) + 1) / static_cast<double>(probes.size() + 1);
}

std::vector<const v1::Table*> Sampler::TablesWith(const std::set<std::int64_t>& keys) {
  std::vector<const v1::Table*> found;
  for (const v1::Table& table : plan_.tables()) {
    if (3 * CountKeys(table, keys) > 2 * keys.size()) found.push_back(&table);
  }
  return found;
}

}  // namespace tables
