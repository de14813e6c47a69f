#include "consolidation/apply/overrides.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "consolidation/references/names.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

constexpr char kChangedMark[] = "!";

// Django's own permissions are about whole models.
constexpr char kSharedPermissionsSql[] = R"(
SELECT codename FROM $0 t WHERE codename !~ '^(add|change|delete|view)_[a-z0-9]+$$' AND t.$1::text IN (
  SELECT destination_key ->> 0 FROM daybook_tables.key_map WHERE table_name = $$1 AND same_as))";

std::string HashOfCell(const Column& column, const Value& value) {
  return absl::StrCat(absl::Hex(daybook::Hash64(Json(Values{column.Canonical(value)}))));
}

bool IsCopiedVerbatim(const Table& table, std::size_t index) {
  const std::string& name = table.columns[index].source.name();
  const auto translates_it = [&](const v1::LooseReference& reference) { return reference.column() == name; };
  return table.CountReferences(index) == 0 && absl::c_none_of(table.loose_references, translates_it);
}

bool IsDecidedValue(const Change& change, std::size_t index, const std::string& hash) {
  const Column& column = change.table->columns[index];
  const auto decided = change.mapping().overrides.find(column.source.name());
  return decided != change.mapping().overrides.end() && IsCopiedVerbatim(*change.table, index) &&
         hash == HashOfCell(column, decided->second);
}

}  // namespace

void WatchOverrides(Change& change) {
  Mapping& mapping = change.mapping();
  if (change.is_deleted || mapping.overrides.empty()) return;
  for (const std::size_t index : change.present) {
    const Column& column = change.table->columns[index];
    const auto decided = mapping.overrides.find(column.source.name());
    if (decided == mapping.overrides.end()) continue;
    const std::string hash = HashOfCell(column, change.cells[index]);
    std::string& known = mapping.source_hashes[decided->first];
    if (known == hash) continue;
    // If the value at the time of the decision is unknown, this version may have changed it.
    const bool is_harmless = IsDecidedValue(change, index, hash);
    known = absl::StrCat(is_harmless ? "" : kChangedMark, hash);
    mapping.is_dirty = true;
  }
}

void WatchNewOverride(const Change& change, std::size_t column, const Values& row) {
  const Table& table = *change.table;
  const std::string& name = table.columns[column].source.name();
  Mapping& mapping = change.mapping();
  if (absl::c_linear_search(change.present, column)) {
    mapping.source_hashes[name] = HashOfCell(table.columns[column], change.cells[column]);
  } else if (mapping.overrides.contains(name)) {
    if (std::string& known = mapping.source_hashes[name]; known.starts_with(kChangedMark)) known.erase(0, 1);
  } else if (!row.empty() && (!row[column] || IsCopiedVerbatim(table, column))) {
    mapping.source_hashes[name] = HashOfCell(table.columns[column], row[column]);
  }
}

Columns OutdatedOverrides(const Change& change) {
  Columns outdated;
  for (const auto& [name, hash] : change.mapping().source_hashes) {
    const auto index = change.table->Find(name);
    if (!index || hash.empty()) continue;
    // The destination may not have applied the change yet.
    const std::string current = HashOfCell(change.table->columns[*index], change.cells[*index]);
    if (hash.starts_with(kChangedMark) || (current != hash && !IsDecidedValue(change, *index, current)))
      outdated.push_back(*index);
  }
  return outdated;
}

absl::StatusOr<SharedPermissions> SharedPermissions::Read(Connection& destination, const Schema& schema) {
  SharedPermissions shared;
  for (const auto& [name, table] : schema) {
    const auto is_waiver = [](const v1::Uniqueness& decision) { return decision.column() == "codename"; };
    if (!HoldsPermissions(*table.plan, table.planned) || absl::c_any_of(table.planned.unique(), is_waiver)) continue;
    const std::string sql = absl::Substitute(kSharedPermissionsSql, table.sql, table.columns[table.key.front()].sql);
    DAYBOOK_ASSIGN_OR_RETURN(const auto rows, destination.Query(sql, {name}));
    for (int row = 0; row < rows.size(); ++row) shared.permissions_.push_back({name, std::string(rows.text(row, 0))});
  }
  return shared;
}

std::string SharedPermissions::ProblemOf(const Change& change) const {
  for (const auto& [name, decided] : change.mapping().overrides) {
    const auto index = change.table->Find(name);
    if (!index || !change.cells[*index] || change.cells[*index] == decided) continue;
    const std::string& original = *change.cells[*index];
    for (const auto& [table, codename] : permissions_) {
      if (!codename.ends_with("_" + original) && !original.ends_with("." + codename)) continue;
      return absl::StrCat("a decision renames it, but its permission ", codename,
                          " has merged with another row's. Rename both in the source, and merge into a new "
                          "destination. If the permission is not this row's, decide with plan --unique=",
                          table, ".codename=none");
    }
  }
  return "";
}

}  // namespace tables::apply
