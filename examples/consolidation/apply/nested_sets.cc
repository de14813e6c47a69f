#include "consolidation/apply/nested_sets.h"

#include <string>

#include "absl/strings/substitute.h"
#include "consolidation/references/names.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

constexpr char kHasMovedNodeSql[] = R"(
SELECT FROM daybook_tables.keys
WHERE CASE WHEN overrides IS NOT NULL THEN name::json ->> 1 = $1 AND overrides::jsonb ? $2 END LIMIT 1)";

// A node starts after its previous sibling or its parent's start, and ends after its last child or its own start.
constexpr char kBrokenTreesSql[] = R"(
WITH nodes AS (
  SELECT $1 AS key, $2 AS parent, $3 AS tree, $4 AS l, $5 AS r, $6 AS depth,
    lag($5) OVER (PARTITION BY $2 ORDER BY $4) AS previous FROM $0)
SELECT count(DISTINCT n.tree) FROM nodes n LEFT JOIN nodes p ON p.key = n.parent
LEFT JOIN (SELECT parent, max(r) AS r FROM nodes GROUP BY 1) last ON last.parent = n.key
WHERE n.r <> coalesce(last.r, n.l) + 1 OR CASE WHEN p.key IS NULL THEN n.l <> 1
  ELSE n.l <> coalesce(n.previous, p.l) + 1 OR n.tree <> p.tree OR n.depth <> p.depth + 1 END)";

std::optional<std::size_t> IntegerNamed(const Table& table, const char* words) {
  for (const std::size_t index : table.all) {
    const v1::Column& column = table.columns[index].source;
    if (column.type() == v1::INTEGER && HasWord(column.name(), words) && table.CountReferences(index) == 0)
      return index;
  }
  return std::nullopt;
}

}  // namespace

const Reference* ParentReference(const Table& table) {
  for (const Reference& reference : table.references) {
    if (reference.parent == &table && reference.columns.size() == 1 &&
        HasWord(table.columns[reference.columns.front()].source.name(), "parent"))
      return &reference;
  }
  return nullptr;
}

std::optional<std::size_t> LeftColumn(const Table& table) {
  if (!table.tree_column || table.planned.tree().step_length() > 0) return std::nullopt;
  return IntegerNamed(table, "lft left nleft");
}

absl::StatusOr<RebuiltSet> CheckRebuiltSet(Connection& database, const Table& table) {
  const Reference* const parent = ParentReference(table);
  const auto left = LeftColumn(table);
  const auto right = IntegerNamed(table, "rght rgt right nright");
  if (parent == nullptr || !left || !right || !table.tree_column) return RebuiltSet();
  DAYBOOK_ASSIGN_OR_RETURN(
      const auto moved,
      database.Query(kHasMovedNodeSql, {table.name, table.columns[parent->columns.front()].source.name()}));
  if (moved.size() == 0) return RebuiltSet();
  RebuiltSet rebuilt{.positions = {*table.tree_column, *left, *right}};
  const auto depth = IntegerNamed(table, "level depth");
  if (depth) rebuilt.positions.push_back(*depth);
  const std::string sql = absl::Substitute(
      kBrokenTreesSql, table.sql, table.List(parent->to), table.List(parent->columns), table.List({*table.tree_column}),
      table.List({*left}), table.List({*right}), depth ? table.List({*depth}) : "NULL::int");
  DAYBOOK_ASSIGN_OR_RETURN(const auto broken, database.Query(sql));
  rebuilt.broken_trees = broken.number(0, 0);
  return rebuilt;
}

}  // namespace tables::apply
