#include "consolidation/apply/equal_rows.h"

#include "absl/algorithm/container.h"
#include "absl/strings/substitute.h"
#include "daybook/base/status.h"

namespace tables::apply {

absl::StatusOr<bool> EqualsRow(Batch& batch, Change& change, const Values& key) {
  // A missing parent's key is not known yet. Rows in a cycle can only assume that their parents merge too.
  for (const auto& [reference, parent] : change.links) {
    const bool keeps_its_key = reference->parent->planned.merge_equal() && reference->parent->serials.empty();
    if (!parent->second.exists() && !keeps_its_key) return false;
  }
  change.Translate();
  const Table& table = *change.table;
  Columns compared = change.present;
  std::erase_if(compared, [&](std::size_t index) { return absl::c_linear_search(table.serials, index); });
  const Values holder = table.RowWithKey(key);
  Values parameters;
  const std::string given = table.Unnest(table.all, {&change.values}, parameters);
  // PostgreSQL prints both rows, because some types have several spellings, and others have no equality.
  const std::string sql = absl::Substitute(
      "SELECT $0, $1 FROM $2 v, $3 k JOIN $4 t ON $5", table.List(table.all, "v."), table.List(table.all, "t."), given,
      table.Unnest(table.key, {&holder}, parameters), table.sql, table.SameKey("t", "k"));
  bool is_equal = false;
  const auto compare = [&]() -> absl::Status {
    DAYBOOK_ASSIGN_OR_RETURN(const auto rows, batch.database.Query(sql, parameters));
    const auto pick = [&](int first) { return table.Pick(compared, ValuesAt(rows, 0, first, table.all.size())); };
    is_equal = rows.size() == 1 && pick(0) == pick(static_cast<int>(table.all.size()));
    return absl::OkStatus();
  };
  absl::Status invalid_value;
  DAYBOOK_RETURN_IF_ERROR(batch.Attempt(compare, invalid_value));
  return is_equal;
}

absl::StatusOr<bool> IsMergedByRule(Connection& database, const Change& change) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto decisions,
                           database.Query("SELECT FROM daybook_tables.decisions WHERE name = $1 AND same_as = $2",
                                          {change.name(), Json(change.mapping().target)}));
  return decisions.size() == 0;
}

}  // namespace tables::apply
