#include "consolidation/apply/schema.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "consolidation/apply/destination.h"
#include "consolidation/apply/triggers.h"
#include "consolidation/plan.h"
#include "consolidation/references/names.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

using Problems = std::vector<std::string>;

constexpr char kColumnsSql[] = R"(
SELECT attname, format_type(base.type, base.modifier), format_type(base.type, -1),
  coalesce(pg_get_serial_sequence($1, attname), (
    SELECT min(s.seqrelid::regclass::text) FROM pg_attrdef
    JOIN pg_depend ON classid = 'pg_attrdef'::regclass AND objid = pg_attrdef.oid
    JOIN pg_sequence s ON s.seqrelid = refobjid WHERE (adrelid, adnum) = (attrelid, attnum))),
  NOT attnotnull, attidentity = 'a', attgenerated <> '', atthasdef OR attidentity <> '',
  EXISTS (SELECT FROM pg_constraint WHERE conrelid = attrelid AND contype = 'p' AND attnum = ANY (conkey))
FROM pg_attribute, LATERAL (
  WITH RECURSIVE d(type, modifier, depth) AS (
    SELECT atttypid, atttypmod, 0 UNION ALL
    SELECT typbasetype, typtypmod, depth + 1 FROM d JOIN pg_type ON oid = type AND typtype = 'd')
  SELECT * FROM d ORDER BY depth DESC LIMIT 1) base
WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped)";

constexpr char kLackingRightsSql[] = R"(
SELECT string_agg(p, ', ') FROM unnest('{SELECT,INSERT,UPDATE,DELETE}'::text[]) p
WHERE NOT has_table_privilege($1, p))";

// The columns that refer to one of the tables in $2.
constexpr char kForeignColumnsSql[] = R"(
SELECT attname, conname FROM pg_constraint JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)
WHERE conrelid = ANY ($1::regclass || ARRAY(SELECT relid FROM pg_partition_tree($1::regclass)))
  AND coalesce(pg_partition_root(confrelid), confrelid) = ANY (ARRAY(SELECT to_regclass(unnest($2::text[])))))";

// Returns the problems of a whole table. $2 lists the columns of its key.
constexpr char kTableProblemsSql[] = R"(
SELECT problem FROM pg_class c, LATERAL (VALUES
  (row_security_active(c.oid), ' has row security, so the user needs BYPASSRLS'),
  (relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid),
   ' has child tables, whose rows can have the same keys'),
  (NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND indisvalid AND indpred IS NULL
     AND indkey[:indnkeyatts - 1] <@ ARRAY(
       SELECT attnum FROM pg_attribute WHERE attrelid = c.oid AND attname = ANY ($2))),
   ' needs a unique index on the columns of its key')) checks (fails, problem)
WHERE c.oid = $1::regclass AND fails)";

constexpr char kSequenceSql[] = R"(
SELECT seqrelid::regclass, seqincrement, seqmax, has_sequence_privilege(seqrelid, 'SELECT'),
  has_sequence_privilege(seqrelid, 'USAGE, UPDATE'), has_sequence_privilege(seqrelid, 'UPDATE')
FROM pg_sequence WHERE seqrelid = to_regclass($1))";

// Within a family, PostgreSQL rejects a value that does not fit. Other conversions could round it silently.
std::string FamilyOf(const std::string& type) {
  if (type == "smallint" || type == "integer") return "bigint";
  return type.starts_with("character varying") && !type.ends_with("]") ? "text" : type;
}

Columns Indexes(const Table& table, const google::protobuf::RepeatedPtrField<std::string>& names) {
  Columns indexes;
  for (const std::string& name : names) indexes.push_back(table.Find(name).value());
  return indexes;
}

absl::StatusOr<Sequence> ReadSequence(Connection& database, const std::string& name) {
  if (name.empty()) return Sequence();
  DAYBOOK_ASSIGN_OR_RETURN(const auto row, database.Query(kSequenceSql, {name}));
  if (row.size() == 0) return Sequence();
  return Sequence{*row.value(0, 0), row.number(0, 1), row.number(0, 2), row.flag(0, 3) && row.flag(0, 4),
                  row.flag(0, 3) && row.flag(0, 5)};
}

absl::Status ReadTable(Connection& database, const v1::Table& planned, Table& table) {
  Problems& problems = table.problems;
  table.planned = planned;
  table.name = planned.name();
  table.sql = SqlName(planned);
  for (const v1::Column& column : planned.columns()) {
    table.all.push_back(table.columns.size());
    table.columns.emplace_back().source = column;
  }
  table.key = Indexes(table, planned.primary_key());
  if (planned.has_tree()) table.tree_column = table.Find(planned.tree().column());
  DAYBOOK_ASSIGN_OR_RETURN(const auto found, database.Query(kColumnsSql, {table.sql}));
  if (found.size() == 0) {
    problems.push_back(table.name + " is missing");
    return absl::OkStatus();
  }
  postgres::Array key;
  for (const std::string& name : planned.primary_key()) key.Add(name);
  DAYBOOK_ASSIGN_OR_RETURN(const auto whole, database.Query(kTableProblemsSql, {table.sql, key.text()}));
  for (int row = 0; row < whole.size(); ++row) problems.push_back(table.name + *whole.value(row, 0));
  for (int row = 0; row < found.size(); ++row) {
    const std::string name(found.text(row, 0));
    const auto report = [&](const std::string& what) { problems.push_back(absl::StrCat(table.name, ".", name, what)); };
    const auto index = table.Find(name);
    if (!index) {
      if (!found.flag(row, 4) && !found.flag(row, 7)) report(" is not captured, and needs a default");
      continue;
    }
    Column& column = table.columns[*index];
    column.sql = postgres::Quote(name);
    column.type = found.text(row, 1);
    column.base_type = found.text(row, 2);
    const std::string& chosen = column.source.sequence();
    DAYBOOK_ASSIGN_OR_RETURN(column.sequence,
                             ReadSequence(database, chosen.empty() ? std::string(found.text(row, 3)) : chosen));
    if (column.sequence.sql.empty() && (!chosen.empty() || column.source.numbering() == v1::COMPACT)) {
      report(chosen.empty() ? " needs a sequence for compact keys" : " needs the sequence " + chosen);
    }
    column.is_nullable = found.flag(row, 4);
    column.is_always_identity = found.flag(row, 5);
    if (found.flag(row, 6)) report(" is generated, so it belongs in skipped_columns");
    if (!planned.uses_unique_key() && found.flag(row, 8) != absl::c_linear_search(table.key, *index))
      report(" is in only one of the primary keys");
    if (FamilyOf(column.type) != FamilyOf(column.source.sql_type())) {
      report(absl::StrCat(" is ", column.type, " instead of ", column.source.sql_type()));
    }
  }
  for (const Column& column : table.columns) {
    if (column.sql.empty()) problems.push_back(absl::StrCat(table.name, ".", column.source.name(), " is missing"));
  }
  return absl::OkStatus();
}

// Returns the columns that refer to `targets`, or none unless the reference covers them all.
Columns ColumnsFor(const Reference& reference, const Columns& targets) {
  Columns columns;
  for (const std::size_t target : targets) {
    const auto found = std::ranges::find(reference.to, target);
    if (found == reference.to.end()) return {};
    columns.push_back(reference.columns[static_cast<std::size_t>(found - reference.to.begin())]);
  }
  return columns;
}

void AddReference(Schema& schema, const v1::Plan& plan, Table& table, Reference added) {
  Table& parent = schema.at(added.parent->name);
  if (std::ranges::is_permutation(added.to, parent.key)) {
    added = {ColumnsFor(added, parent.key), &parent, parent.key};
  } else if (!absl::c_linear_search(parent.alternate_keys, added.to)) {
    parent.alternate_keys.push_back(added.to);
  }
  for (const Reference& known : table.references) {
    if (known.columns == added.columns && known.parent == added.parent && known.to == added.to) return;
  }
  table.references.push_back(added);
  // A reference to (tenant, number) implies one to the tenant, which must be translated even if the number is NULL.
  if (added.columns.size() == 1) return;
  for (const v1::Reference& next : FindTable(plan, parent.name)->references()) {
    const Table& ancestor = schema.at(next.table());
    const Columns columns = ColumnsFor(added, Indexes(parent, next.columns()));
    if (!columns.empty()) AddReference(schema, plan, table, {columns, &ancestor, Indexes(ancestor, next.to())});
  }
}

// A loose reference becomes a foreign key if the destination has a constraint for it.
absl::Status AddLooseReferences(Connection& database, Schema& schema, Table& table) {
  for (const v1::LooseReference& reference : table.planned.loose_references()) {
    bool is_enforced = false;
    if (!reference.table().empty() && table.problems.empty()) {
      const Table& parent = schema.at(reference.table());
      postgres::Array parents;
      parents.Add(parent.sql);
      DAYBOOK_ASSIGN_OR_RETURN(const auto foreign, database.Query(kForeignColumnsSql, {table.sql, parents.text()}));
      for (int row = 0; row < foreign.size(); ++row) is_enforced |= foreign.text(row, 0) == reference.column();
      if (is_enforced)
        AddReference(schema, *table.plan, table, {{table.Find(reference.column()).value()}, &parent, parent.key});
    }
    if (!is_enforced) table.loose_references.push_back(reference);
  }
  return absl::OkStatus();
}

const Table* KeyOrigin(const Table& table, std::set<const Table*> seen = {}) {
  if (!seen.insert(&table).second || absl::c_linear_search(table.serials, table.key.front())) return &table;
  for (const Reference& reference : table.references) {
    if (reference.columns == table.key && reference.to == reference.parent->key)
      return KeyOrigin(*reference.parent, std::move(seen));
  }
  return &table;
}

void MarkLooseParents(Schema& schema) {
  std::set<std::string> parents;  // "" stands for every table
  for (const auto& [name, table] : schema) {
    for (const v1::LooseReference& reference : table.loose_references) parents.insert(reference.table());
  }
  for (auto& [name, table] : schema) {
    table.key_origin = KeyOrigin(table);
    if (table.key.size() == 1 && (parents.contains(name) || parents.contains("")))
      schema.at(table.key_origin->name).is_loose_parent = true;
  }
}

std::set<const Table*> Reachable(const Table& table, std::set<const Table*> seen = {}) {
  if (!seen.insert(&table).second) return seen;
  for (const Reference& reference : table.references) seen = Reachable(*reference.parent, std::move(seen));
  return seen;
}

// Returns whether a column gets its values through this reference. In a cycle, they must originate in one column.
bool Inherits(const Table& table, std::size_t column, const Reference& reference) {
  if (!absl::c_linear_search(reference.columns, column)) return false;
  if (reference.columns.size() > 1) return !reference.is_cyclic;
  const Table& parent = *reference.parent;
  const std::size_t to = reference.to.front();
  if (&parent == &table && to == column) return false;  // implied by a composite reference to the row's own child
  const auto leads_back = [&](const Reference& back) {
    return back.parent == &table && back.columns == reference.to && back.to == reference.columns;
  };
  if (parent.CountReferences(to) > 1 || std::ranges::none_of(parent.references, leads_back)) return true;
  return !parent.columns[to].sequence.sql.empty() && parent.name <= table.name;
}

void Classify(Table& table) {
  table.rank = Reachable(table).size();
  for (Reference& reference : table.references) {
    reference.is_cyclic = Reachable(*reference.parent).contains(&table);
    const auto is_shared = [&](std::size_t column) { return table.CountReferences(column) > 1; };
    const auto is_optional = [&](std::size_t column) {
      return table.columns[column].is_nullable && !table.Identifies(column);
    };
    for (const std::size_t column : reference.columns) {
      if (reference.is_cyclic && !is_shared(column) && is_optional(column)) reference.postponable.push_back(column);
    }
  }
  std::ranges::stable_sort(table.references, {}, &Reference::is_cyclic);
  for (const std::size_t index : table.all) {
    const Column& column = table.columns[index];
    if (std::ranges::count(table.loose_references, column.source.name(), &v1::LooseReference::column) > 0) continue;
    const bool is_inherited = std::ranges::any_of(
        table.references, [&](const Reference& reference) { return Inherits(table, index, reference); });
    const bool is_serial = IsNumber(column.source) && !column.sequence.sql.empty() && !is_inherited;
    const bool is_open_key = absl::c_linear_search(table.key, index) && column.source.numbering() != v1::KEEP;
    if (IsRenumbered(column.source) || (is_serial && is_open_key)) {
      table.serials.push_back(index);
    } else if (is_serial) {
      table.copied_serials.push_back(index);
    }
  }
}

// Columns with one sequence share their ranges, which must begin at the lowest key of them all.
void ShareLowestKeys(Schema& schema) {
  std::map<std::string, std::vector<v1::Column*>> by_sequence;
  for (auto& [name, table] : schema) {
    for (const std::size_t index : table.serials) {
      Column& column = table.columns[index];
      if (!column.sequence.sql.empty()) by_sequence[column.sequence.sql].push_back(&column.source);
    }
  }
  for (const auto& [sequence, columns] : by_sequence) {
    std::int64_t lowest = INT64_MAX;
    for (const v1::Column* column : columns)
      lowest = std::min<std::int64_t>(lowest, column->has_lowest_key() ? column->lowest_key() : 1);
    for (v1::Column* column : columns) column->set_lowest_key(lowest);
  }
}

absl::Status CheckTable(Connection& database, Table& table, const std::string& planned) {
  Problems& problems = table.problems;
  DAYBOOK_ASSIGN_OR_RETURN(const auto lacking, database.Query(kLackingRightsSql, {table.sql}));
  if (!lacking.is_null(0, 0)) {
    problems.push_back(absl::StrCat(table.name, " needs GRANT ", *lacking.value(0, 0)));
    return absl::OkStatus();
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto foreign, database.Query(kForeignColumnsSql, {table.sql, planned}));
  for (int row = 0; row < foreign.size(); ++row) {
    const auto column = table.Find(foreign.text(row, 0));
    if (column && table.CountReferences(*column) == 0) {
      problems.push_back(absl::StrCat(table.name, ".", *foreign.value(row, 0), " has the foreign key ",
                                      *foreign.value(row, 1), ", which the plan lacks"));
    }
  }
  for (const std::size_t index : table.serials) {
    const Column& column = table.columns[index];
    const Sequence& sequence = column.sequence;
    if (sequence.sql.empty()) continue;
    if (!(column.keeps_order ? sequence.is_settable : sequence.is_usable)) {
      problems.push_back(sequence.sql + " needs GRANT SELECT, USAGE" + (column.keeps_order ? ", UPDATE" : ""));
      continue;
    }
    const std::string sql = absl::StrCat(
        "SELECT format('SELECT setval(%L, %s)', seqrelid::regclass, top) FROM pg_sequence, (SELECT max(", column.sql,
        ") top FROM ", table.sql, ") t, ", sequence.sql,
        " WHERE seqrelid = $1::regclass AND seqincrement > 0 AND top - is_called::int * seqincrement >= last_value");
    DAYBOOK_ASSIGN_OR_RETURN(const auto behind, database.Query(sql, {sequence.sql}));
    if (behind.size() > 0)
      problems.push_back(absl::StrCat(table.name, " is ahead of its sequence, and needs ", *behind.value(0, 0)));
  }
  return FindTriggerProblems(database, table);
}

}  // namespace

Value Column::Canonical(Value value) const {
  if (!value) return value;
  if (double number = 0; source.type() == v1::FLOAT && absl::SimpleAtod(*value, &number)) {
    return absl::StrFormat("%.17g", base_type == "real" ? static_cast<double>(static_cast<float>(number)) : number);
  }
  if (base_type == "bpchar") value->erase(value->find_last_not_of(' ') + 1);
  if (source.type() == v1::DECIMAL && value->find('.') != std::string::npos) {
    value->erase(value->find_last_not_of('0') + 1);
    if (value->ends_with('.')) value->pop_back();
  }
  return value;
}

std::string Table::tree_name() const {
  const v1::Tree& tree = planned.tree();
  return absl::StrCat(name, tree.shares_roots() ? "(branches:" : "(trees:", tree.step_length(), ")");
}

std::optional<std::size_t> Table::Find(std::string_view column) const {
  for (const std::size_t index : all) {
    if (columns[index].source.name() == column) return index;
  }
  return std::nullopt;
}

bool Table::Identifies(std::size_t column) const {
  const auto has = [column](const Columns& chosen) { return absl::c_linear_search(chosen, column); };
  return has(key) || std::ranges::any_of(alternate_keys, has);
}

std::size_t Table::CountReferences(std::size_t column) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      references, [column](const Reference& reference) { return absl::c_linear_search(reference.columns, column); }));
}

std::string Table::List(const Columns& chosen, const std::string& prefix) const {
  return absl::StrJoin(chosen, ", ", [&](std::string* out, std::size_t index) { *out += prefix + columns[index].sql; });
}

std::string Table::SameKey(const std::string& left, const std::string& right) const {
  return absl::StrCat("(", List(key, left + "."), ") = (", List(key, right + "."), ")");
}

std::string Table::Unnest(const Columns& chosen, const std::vector<const Values*>& rows, Values& parameters) const {
  std::string sql = absl::StrCat("(SELECT generate_series(0, ", rows.size(), " - 1) daybook_row");
  for (const std::size_t index : chosen) {
    postgres::Array array;
    for (const Values* row : rows) array.Add((*row)[index]);
    parameters.emplace_back(array.text());
    absl::StrAppend(&sql, ", unnest($", parameters.size(), "::text[])::", columns[index].base_type, " AS ",
                    columns[index].sql);
  }
  return sql + ")";
}

Values Table::Pick(const Columns& chosen, const Values& row) const {
  Values picked;
  for (const std::size_t index : chosen) picked.push_back(columns[index].Canonical(row[index]));
  return picked;
}

Values Table::RowWithKey(const Values& values) const {
  Values row(columns.size());
  for (std::size_t i = 0; i < key.size() && i < values.size(); ++i) row[key[i]] = values[i];
  return row;
}

absl::StatusOr<Schema> ReadSchema(Connection& database, const v1::Plan& plan) {
  Schema schema;
  const auto shared_plan = std::make_shared<const v1::Plan>(plan);
  const auto roots_of_names = std::make_shared<const std::set<std::string>>(RootsOfNames(plan));
  for (const v1::Table& planned : plan.tables()) {
    DAYBOOK_RETURN_IF_ERROR(ReadTable(database, planned, schema[planned.name()]));
  }
  for (const v1::Table& planned : plan.tables()) {
    Table& table = schema.at(planned.name());
    table.plan = shared_plan;
    table.roots_of_names = roots_of_names;
    DAYBOOK_RETURN_IF_ERROR(AddLooseReferences(database, schema, table));
    for (const v1::Reference& reference : planned.references()) {
      const Table& parent = schema.at(reference.table());
      AddReference(schema, plan, table,
                   {Indexes(table, reference.columns()), &parent, Indexes(parent, reference.to())});
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(const bool has_ranges, UsesRanges(database, plan));
  for (auto& [name, table] : schema) {
    Classify(table);
    for (Column& column : table.columns) {
      column.keeps_order = has_ranges && column.source.numbering() != v1::COMPACT && column.sequence.increment > 0;
    }
  }
  ShareLowestKeys(schema);
  MarkLooseParents(schema);
  return schema;
}

absl::Status FindWriteProblems(Connection& database, Schema& schema) {
  postgres::Array names;
  for (const auto& [name, table] : schema) names.Add(table.sql);
  for (auto& [name, table] : schema) {
    if (table.problems.empty()) DAYBOOK_RETURN_IF_ERROR(CheckTable(database, table, names.text()));
  }
  return absl::OkStatus();
}

absl::Status CheckProblems(const Schema& schema) {
  Problems problems;
  for (const auto& [name, table] : schema)
    problems.insert(problems.end(), table.problems.begin(), table.problems.end());
  if (problems.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError("the destination does not match the plan: " + absl::StrJoin(problems, "; ") +
                                       ". Change the destination or the plan");
}

absl::StatusOr<std::vector<Values>> ReadRows(Connection& database, const Table& table, const Columns& chosen,
                                             const std::vector<const Values*>& rows) {
  Values parameters;
  const std::string sql =
      absl::StrCat("SELECT v.daybook_row, ", table.List(chosen, "t."), " FROM ",
                   table.Unnest(table.key, rows, parameters), " v JOIN ", table.sql, " t ON ", table.SameKey("t", "v"));
  DAYBOOK_ASSIGN_OR_RETURN(const auto result, database.Query(sql, parameters));
  std::vector<Values> found(rows.size());
  for (int row = 0; row < result.size(); ++row) {
    found[static_cast<std::size_t>(result.number(row, 0))] = ValuesAt(result, row, 1, chosen.size());
  }
  return found;
}

absl::StatusOr<Values> ReadRow(Connection& database, const Table& table, const Values& key) {
  const Values row = table.RowWithKey(key);
  DAYBOOK_ASSIGN_OR_RETURN(const auto found, ReadRows(database, table, table.all, {&row}));
  return found.front();
}

Values ValuesAt(const postgres::Result& result, int row, int first, std::size_t count) {
  Values values;
  while (values.size() < count) values.push_back(result.value(row, first++));
  return values;
}

}  // namespace tables::apply
