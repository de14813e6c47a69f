#include "consolidation/apply/unique.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

// Returns a row for each column that the index uses, with the index's expressions and predicate, and whether a
// foreign key refers to the column.
constexpr char kIndexSql[] = R"(
SELECT attname, (SELECT string_agg(pg_get_indexdef(indexrelid, n, false), ', ') FROM generate_series(1, indnkeyatts) n),
  coalesce(pg_get_expr(indpred, indrelid), 'true'),
  EXISTS (SELECT FROM pg_constraint WHERE confrelid = indrelid AND attnum = ANY (confkey))
FROM pg_class JOIN pg_index ON indexrelid = pg_class.oid JOIN pg_attribute ON attrelid = indrelid
WHERE relname = $2 AND $1::regclass IN (indrelid, pg_partition_root(indrelid))
  AND (attnum = ANY (indkey[:indnkeyatts - 1]) OR indexprs IS NOT NULL AND attnum IN (
    SELECT refobjsubid FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = indexrelid))
ORDER BY attnum DESC)";

// Returns an SQL expression for a value that no row has, or "".
std::string UnusedValue(const Table& table, std::size_t index) {
  const Column& column = table.columns[index];
  if (table.Identifies(index) || column.is_always_identity) return "";
  if (column.is_nullable) return "NULL";
  if (table.CountReferences(index) > 0) return "";
  if (column.base_type == "uuid") return "gen_random_uuid()";
  if (column.base_type == "text" || column.base_type == "character varying" || column.base_type == "bpchar") {
    return absl::Substitute("(left(md5(random()::text), 8) || t.$0)::$1", column.sql, column.type);
  }
  const v1::Type type = column.source.type();
  if (type == v1::TEXT || type == v1::BYTES || type == v1::BOOLEAN) return "";
  return absl::Substitute("t.$0 + (SELECT max($0) - min($0) + '1' FROM $1)", column.sql, table.sql);
}

}  // namespace

absl::StatusOr<Value> FindHolder(Batch& batch, const Change& change, const std::string& index) {
  const Table& table = *change.table;
  auto& cached = batch.indexes[{&table, index}];
  if (!cached) {
    DAYBOOK_ASSIGN_OR_RETURN(cached, batch.database.Query(kIndexSql, {table.sql, index}));
  }
  const postgres::Result& definition = *cached;
  if (definition.size() == 0) return Value();
  for (int row = 0; row < definition.size(); ++row) {
    if (!table.Find(definition.text(row, 0))) return Value();  // the destination computes this column
  }
  Values parameters;
  const std::string sql = absl::Substitute(
      "SELECT $0 FROM $1 WHERE ($2) = (SELECT $2 FROM $3 v) AND $4 LIMIT 1", table.List(table.key), table.sql,
      *definition.value(0, 1), table.Unnest(table.all, {&change.values}, parameters), *definition.value(0, 2));
  Value holder;
  const auto find = [&]() -> absl::Status {
    DAYBOOK_ASSIGN_OR_RETURN(const auto found, batch.database.Query(sql, parameters));
    if (found.size() > 0) holder = AddressOf(table, ValuesAt(found, 0, 0, table.key.size()));
    return absl::OkStatus();
  };
  absl::Status invalid_value;
  DAYBOOK_RETURN_IF_ERROR(batch.Attempt(find, invalid_value));
  return holder;
}

absl::Status Vacate(Connection& database, const Table& table, const std::vector<const Values*>& rows,
                    const std::string& index) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto definition, database.Query(kIndexSql, {table.sql, index}));
  for (int row = 0; row < definition.size(); ++row) {
    const auto column = table.Find(definition.text(row, 0));
    const std::string unused = column && !definition.flag(row, 3) ? UnusedValue(table, *column) : "";
    if (unused.empty()) continue;
    Values parameters;
    const std::string sql =
        absl::Substitute("UPDATE $0 t SET $1 = $2 FROM $3 v WHERE $4", table.sql, table.columns[*column].sql, unused,
                         table.Unnest(table.key, rows, parameters), table.SameKey("t", "v"));
    return database.Execute(sql, parameters);
  }
  return absl::InvalidArgumentError("no column of " + index + " can take a temporary value");
}

}  // namespace tables::apply
