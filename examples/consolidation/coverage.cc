#include "consolidation/coverage.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "consolidation/plan.h"
#include "daybook/base/status.h"

namespace tables {
namespace {

// Returns a row for each table, for each of its columns, and for each table that a column refers to.
constexpr char kContentsQuery[] = R"sql(
WITH named AS (
  SELECT c.oid, nspname || '.' || root.relname AS name FROM pg_class c
  JOIN pg_class root ON root.oid = coalesce(pg_partition_root(c.oid), c.oid)
  JOIN pg_namespace n ON n.oid = root.relnamespace
  WHERE c.relkind IN ('r', 'p') AND c.relname <> 'dbz_signal' AND nspname !~ '^(pg_|information_schema$)')
SELECT name, NULL, NULL FROM named
UNION
SELECT child.name, attname, parent.name FROM named child JOIN pg_attribute ON attrelid = child.oid
LEFT JOIN pg_constraint ON conrelid = attrelid AND contype = 'f' AND attnum = ANY (conkey)
LEFT JOIN named parent ON parent.oid = confrelid
WHERE attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY 1, 2, 3)sql";

std::string Plain(const std::string& name) {
  return absl::StrReplaceAll(absl::AsciiStrToLower(name), {{"_", ""}, {" ", ""}});
}

// Returns the length of the table's name if a column is named after it, and otherwise 0.
std::size_t NamedAfter(const std::string& column, const v1::Table& table) {
  const std::string name = Plain(table.name().substr(table.name().find('.') + 1));
  std::vector<std::string> forms = {name};
  if (name.ends_with('s')) forms.push_back(name.substr(0, name.size() - 1));
  if (name.ends_with("es")) forms.push_back(name.substr(0, name.size() - 2));
  if (name.ends_with("ies")) forms.push_back(name.substr(0, name.size() - 3) + "y");
  const auto matches = [&](const std::string& form) {
    return column == form || column == "id" + form || column.ends_with(form + "id");
  };
  return std::ranges::any_of(forms, matches) ? name.size() : 0;
}

bool EndsLikeReference(const std::string& column) {
  const std::string name = absl::AsciiStrToLower(column);
  const auto matches = [&](const char* ending) { return name.ends_with(ending); };
  const auto endings = {"id", "ids", "_by", "_fk", "parent"};
  const auto words = {"paid", "valid"};
  return name != "id" && std::ranges::any_of(endings, matches) && std::ranges::none_of(words, matches);
}

const v1::Table* LikelyParent(const v1::Plan& plan, const v1::Table& table, const v1::Column& column) {
  const std::string name = Plain(column.name());
  const bool is_whole_key = table.primary_key_size() == 1 && table.primary_key(0) == column.name();
  const v1::Table* best = nullptr;
  std::size_t best_length = 0;
  for (const v1::Table& parent : plan.tables()) {
    if (parent.primary_key_size() != 1 || !IsNumber(*FindColumn(parent, parent.primary_key(0)))) continue;
    const std::string key = Plain(parent.primary_key(0));
    const bool has_its_key = !is_whole_key && key != "id" && name == key;
    const std::size_t length = NamedAfter(name, parent) + (has_its_key ? 1 : 0);
    if (length <= best_length) continue;
    best = &parent;
    best_length = length;
  }
  return best;
}

}  // namespace

absl::StatusOr<std::vector<Omission>> FindOmissions(postgres::Connection& source, const v1::Plan& plan) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, source.Query(kContentsQuery));
  const bool lists_skipped = plan.version() >= kPlanVersion;
  std::vector<Omission> found;
  for (int row = 0; row < rows.size(); ++row) {
    const std::string name(rows.text(row, 0)), column(rows.text(row, 1)), parent(rows.text(row, 2));
    const v1::Table* const table = FindTable(plan, name);
    if (table == nullptr && column.empty() && !Lists(plan.skipped_tables(), name)) {
      found.push_back({"the table " + name, lists_skipped});
    }
    if (table == nullptr || column.empty() || Lists(table->skipped_columns(), column)) continue;
    if (FindColumn(*table, column) == nullptr) {
      found.push_back({absl::StrCat("the column ", name, ".", column), true});
    } else if (!parent.empty() && !Refers(*table, column) && !Lists(table->ignored_references(), column)) {
      found.push_back({absl::StrCat("a foreign key from ", name, ".", column, " to ", parent),
                       lists_skipped || FindTable(plan, parent) != nullptr});
    }
  }
  return found;
}

std::vector<std::string> LikelyReferences(const v1::Plan& plan) {
  std::vector<std::string> found;
  for (const v1::Table& table : plan.tables()) {
    for (const v1::Column& column : table.columns()) {
      const std::string& name = column.name();
      const bool is_array =
          column.sql_type() == "smallint[]" || column.sql_type() == "integer[]" || column.sql_type() == "bigint[]";
      const bool has_numbers = IsNumber(column) || is_array;
      const bool is_key = Lists(table.primary_key(), name);
      if (!has_numbers || Refers(table, name) || Lists(table.ignored_references(), name)) continue;
      if (is_key && NamedAfter(Plain(name), table) > 0) continue;
      if (const v1::Table* const parent = LikelyParent(plan, table, column)) {
        found.push_back(absl::StrCat(table.name(), ".", name, "=", parent->name()));
      } else if (is_array || (!(is_key && table.primary_key_size() == 1) && EndsLikeReference(name))) {
        found.push_back(absl::StrCat(table.name(), ".", name));
      }
    }
  }
  return found;
}

}  // namespace tables
