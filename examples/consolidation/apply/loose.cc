#include "consolidation/apply/loose.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "consolidation/apply/trees.h"
#include "consolidation/plan.h"
#include "consolidation/references/copies.h"
#include "consolidation/references/names.h"
#include "consolidation/references/values.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

constexpr char kProvisionalSql[] = R"(
CREATE TABLE daybook_tables.provisional (name text COLLATE "C" PRIMARY KEY, address text NOT NULL, cells text NOT NULL);
CREATE TABLE daybook_tables.absent_parents (
  name text COLLATE "C" NOT NULL REFERENCES daybook_tables.provisional ON DELETE CASCADE,
  parent text COLLATE "C" NOT NULL);
CREATE INDEX ON daybook_tables.absent_parents (name);
CREATE INDEX ON daybook_tables.absent_parents (parent))";

constexpr char kAddProvisionalSql[] = R"(
WITH added AS (INSERT INTO daybook_tables.provisional SELECT unnest($1::text[]), unnest($2::text[]), unnest($3::text[]))
INSERT INTO daybook_tables.absent_parents SELECT unnest($4::text[]), unnest($5::text[]))";

constexpr char kWakeProvisionalSql[] = R"(
WITH woken AS (
  DELETE FROM daybook_tables.provisional
  WHERE name = ANY (ARRAY(SELECT name FROM daybook_tables.absent_parents WHERE parent = ANY ($1))) RETURNING *)
INSERT INTO daybook_tables.waiting (name, address, cells, reason, detail, due)
SELECT name, address, cells, 'parent', '', true FROM woken ON CONFLICT DO NOTHING)";

constexpr std::size_t kLooseKeyBytesMax = 2000;  // an index entry must hold its name
constexpr std::int64_t kSmallNumberMax = 9'999;

using KeyVisitor = absl::FunctionRef<std::string(const Table& parent, const std::string& path, const std::string& key)>;

// Returns the name of the first column that is not understood, or "".
std::string RewriteLooseKeys(const Change& change, Values& row, KeyVisitor visit) {
  for (const auto& entry : change.loose_parents) {
    const Column& column = change.table->columns[entry.first];
    bool is_valid = true;
    const auto rewrite = [&](const std::string& path, const std::string& scalar) {
      const auto found = entry.second.find(path);
      if (found == entry.second.end()) return scalar;
      const Table& parent = *found->second;
      const auto replace = [&](const std::string& key) {
        return key.size() > kLooseKeyBytesMax ? key : visit(parent, path, key);
      };
      if (!IsNumber(parent.columns[parent.key.front()].source)) return replace(scalar);
      const Value next = IsNumber(column.source) ? replace(scalar) : RewriteIntegers(scalar, replace);
      is_valid &= next || absl::c_none_of(scalar, absl::ascii_isdigit);
      return next.value_or(scalar);
    };
    Value next = RewriteScalars(column.source, *column.Canonical(change.cells[entry.first]),
                                *change.table->roots_of_names, rewrite);
    if (!next || !is_valid) return column.source.name();
    row[entry.first] = std::move(next);
  }
  return "";
}

// Returns the name of a row's type. A source's id of a type means nothing elsewhere, so this follows the foreign key.
absl::StatusOr<Value> TypeNameOf(Batch& batch, Change& change, std::size_t column) {
  const auto link =
      absl::c_find_if(change.links, [&](const Link& each) { return each.reference->columns == Columns{column}; });
  if (link == change.links.end()) return change.table->columns[column].Canonical(change.cells[column]);
  const Table& types = *link->reference->parent;
  const auto& [name, mapping] = *link->parent;
  const auto [cached, is_new] = batch.type_rows.try_emplace(name);
  Values& row = cached->second;
  if (is_new && mapping.change != nullptr && !mapping.change->is_deleted) {
    row = mapping.change->cells;
  } else if (is_new && mapping.exists() && types.problems.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto found, batch.database.Query(absl::Substitute("SELECT $0 FROM $1 WHERE $2 = $$1",
                                                                                     types.List(types.all), types.sql,
                                                                                     types.List(link->reference->to)),
                                                                    mapping.target));
    if (found.size() > 0) row = ValuesAt(found, 0, 0, types.all.size());
  }
  if (row.empty()) {
    change.wait = mapping.exists() ? Wait{kRejected, std::nullopt, "its type cannot be read. Repair " + types.name}
                                   : Wait{kParent, name};
    return Value();
  }
  std::vector<std::string> parts;
  for (const std::string& part : TypeNameColumns(types.planned)) {
    if (const Value& value = row[types.Find(part).value()]) parts.push_back(*value);
  }
  return absl::StrJoin(parts, ".");
}

// Returns "" if the type's keys are copied unchanged, or if the row must wait.
std::string ParentOfType(Batch& batch, Change& change, const v1::LooseReference& reference, const std::string& type) {
  const std::string place = change.table->name + "." + reference.type_column();
  const auto [cached, is_new] = batch.type_tables.try_emplace({place, type});
  if (is_new) cached->second = TableOfType(*change.table->plan, place, type);
  if (!cached->second) {
    change.wait = {kRejected, std::nullopt,
                   absl::Substitute("$0 refers to the type $1, whose table is unknown. Run plan with --types=$1=TABLE, "
                                    "or =none, and restart the service",
                                    reference.column(), type)};
  }
  return cached->second.value_or("");
}

// Returns "" if the reference has no parent in this row.
absl::StatusOr<std::string> LooseParentOf(Batch& batch, Change& change, const v1::LooseReference& reference) {
  if (reference.type_column().empty()) return reference.table();
  const Table& table = *change.table;
  DAYBOOK_ASSIGN_OR_RETURN(const Value type, TypeNameOf(batch, change, table.Find(reference.type_column()).value()));
  return !type || type->empty() ? "" : ParentOfType(batch, change, reference, *type);
}

// Finds the parents of the fields in serialized rows. `row_table` is the table that the type column names. A rule for a
// path without a type applies to rows of all types, so it yields to the fields that a row's own table decides.
void LinkFields(Batch& batch, Change& change, const v1::LooseReference& reference, const std::string& row_table) {
  const Table& table = *change.table;
  const std::size_t index = table.Find(reference.column()).value();
  std::map<std::string, const Table*>& parents = change.loose_parents[index];
  std::set<std::string> keyed;
  const auto link = [&](const std::string& path, const std::string& scalar) {
    const RowPath parts(path);
    const bool has_rule = HasRule(table.planned, reference.column(), path);
    if (path.empty() || keyed.contains(path) || (has_rule && !parts.type.empty())) return scalar;
    const std::string original = parts.type.empty() ? row_table : ParentOfType(batch, change, reference, parts.type);
    if (original.empty()) return scalar;
    const Field field = FieldOf(*table.plan, *FindTable(*table.plan, original), parts);
    if (field.kind == Field::kUntranslatable && !has_rule && absl::c_any_of(scalar, absl::ascii_isdigit)) {
      change.wait = {kRejected, std::nullopt,
                     absl::Substitute("$0$1 copies $2, which cannot be translated there. Run plan with "
                                      "--references=$3.$0$1=TABLE, or =none, and restart the service",
                                      reference.column(), path, field.origin, table.name)};
    }
    if (field.kind == Field::kUnknown || field.kind == Field::kUntranslatable) return scalar;
    parents.erase(path);
    if (field.parent == nullptr) return scalar;
    const Table& parent = *batch.schema.at(field.parent->name()).key_origin;
    // Serializers can write a parent's name instead of its number.
    const bool is_name = field.kind == Field::kForeignKey && IsNumber(parent.columns[parent.key.front()].source) &&
                         !absl::c_all_of(scalar, absl::ascii_isdigit);
    if (is_name) return scalar;
    parents[path] = &parent;
    keyed.insert(path);
    return scalar;
  };
  const Column& column = table.columns[index];
  RewriteScalars(column.source, *column.Canonical(change.cells[index]), *table.roots_of_names, link);
}

KeyMap::Entry& RequestAbsent(Batch& batch, const std::string& source, const Table& table, const Value& key) {
  return batch.keys.Request(Json(Values{source, table.name + "(absent)", key}));
}

// Applications use numbers below the first key, such as 0 and -1, for "nobody".
bool NeedsNewNumber(const Table& parent, const std::string& key) {
  const v1::Column& column = parent.columns[parent.key.front()].source;
  std::int64_t number = 0;
  return absl::c_linear_search(parent.serials, parent.key.front()) && absl::SimpleAtoi(key, &number) &&
         (number >= 1 || (column.has_lowest_key() && number >= column.lowest_key()));
}

// Prose also has numbers that are no keys, as in "PO #4500012". A large one stays while it can reach no other row.
absl::StatusOr<bool> CouldBeKey(Batch& batch, const Table& parent, const std::string& key) {
  std::int64_t number = 0;
  if (!absl::SimpleAtoi(key, &number) || number <= kSmallNumberMax) return true;
  if (!batch.highest_keys.contains(&parent)) {
    DAYBOOK_ASSIGN_OR_RETURN(const auto highest,
                             batch.database.Query(absl::Substitute("SELECT coalesce(max($0), 0) FROM $1",
                                                                   parent.List(parent.key), parent.sql)));
    batch.highest_keys[&parent] = highest.number(0, 0);
  }
  return number <= batch.highest_keys[&parent];
}

}  // namespace

absl::Status PrepareLooseReferences(Connection& database, const Schema& schema) {
  postgres::Array names;
  for (const auto& [name, table] : schema) {
    if (!table.loose_references.empty()) names.Add(name);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto found, database.Query("SELECT to_regclass('daybook_tables.provisional')"));
  if (found.is_null(0, 0)) return names.empty() ? absl::OkStatus() : database.Execute(kProvisionalSql);
  return database.Execute("DELETE FROM daybook_tables.provisional WHERE name::json ->> 1 <> ALL ($1)", {names.text()});
}

absl::Status LinkLooseKeys(Batch& batch, Change& change) {
  const Table& table = *change.table;
  if (change.is_deleted && table.is_loose_parent)
    change.absent = &RequestAbsent(batch, change.source, table, table.Pick(table.key, change.cells).front());
  if (change.is_deleted || table.loose_references.empty()) return absl::OkStatus();
  std::vector<std::pair<const v1::LooseReference*, std::string>> documents;
  for (const v1::LooseReference& reference : table.loose_references) {
    const std::size_t column = table.Find(reference.column()).value();
    if (!change.cells[column] || change.mapping().overrides.contains(reference.column())) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::string parent, LooseParentOf(batch, change, reference));
    if (reference.path() == kSerializedRows) {
      documents.emplace_back(&reference, parent);
    } else if (!parent.empty()) {
      change.loose_parents[column][reference.path()] = batch.schema.at(parent).key_origin;
    }
  }
  for (const auto& [reference, row_table] : documents) LinkFields(batch, change, *reference, row_table);
  Values unused(change.cells.size());
  absl::Status failure;
  const std::string invalid =
      RewriteLooseKeys(change, unused, [&](const Table& parent, const std::string& path, const std::string& key) {
        const bool is_prose = !MentionedWord(path).empty();
        absl::StatusOr<bool> needs_number = NeedsNewNumber(parent, key);
        if (*needs_number && is_prose) needs_number = CouldBeKey(batch, parent, key);
        failure.Update(needs_number.status());
        LooseLink& link = change.loose_links[{&parent, key}];
        link = {.row = &batch.keys.Request(NameOf(change.source, parent, parent.key, {key})),
                .absent = &RequestAbsent(batch, change.source, parent, key),
                .needs_number = link.needs_number || needs_number.value_or(false),
                .is_prose = link.is_prose || is_prose};
        if (!parent.problems.empty()) change.wait = {kRejected, std::nullopt, parent.problems.front()};
        return key;
      });
  if (!invalid.empty()) {
    change.wait = {
        kRejected, std::nullopt,
        "the keys in " + invalid + " cannot be read. Correct the value or plan --references, or use resolve --set"};
  }
  return failure;
}

void TranslateLooseKeys(Change& change, Values& row) {
  RewriteLooseKeys(change, row, [&](const Table& parent, const std::string& /*path*/, const std::string& key) {
    LooseLink& link = change.loose_links.at({&parent, key});
    link.used = link.target();
    return link.used.empty() ? key : *link.used.front();
  });
}

Values WantedKey(Change& change) {
  const Table& table = *change.table;
  const auto can_change = [&](std::size_t column) {
    return change.loose_parents.contains(column) || column == table.tree_column;
  };
  if (change.mapping().state != Mapping::kWritten || absl::c_none_of(table.key, can_change))
    return change.mapping().target;
  Values row = table.RowWithKey(change.mapping().target);
  TranslateLooseKeys(change, row);
  TranslateTree(change, row);
  return table.Pick(table.key, row);
}

absl::Status MoveKeys(Batch& batch, const Changes& changes) {
  for (Change* change : changes) {
    const Table& table = *change->table;
    const Values key = WantedKey(*change);
    if (change->waits() || key == change->mapping().target) continue;
    const Values before = table.RowWithKey(change->mapping().target), after = table.RowWithKey(key);
    Values parameters;
    const std::string earlier = table.Unnest(table.key, {&before}, parameters);
    const std::string sql = absl::Substitute("UPDATE $0 t SET ($1) = ROW($2) FROM $3 k, $4 v WHERE $5", table.sql,
                                             table.List(table.key), table.List(table.key, "v."), earlier,
                                             table.Unnest(table.key, {&after}, parameters), table.SameKey("t", "k"));
    absl::Status refusal;
    DAYBOOK_RETURN_IF_ERROR(batch.Attempt([&] { return batch.database.Execute(sql, parameters); }, refusal));
    if (refusal.ok()) {
      batch.changed.Add(change->address());
      change->mapping().Set(Mapping::kWritten, key);
      continue;
    }
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_withdrawn, WithdrawRow(batch, *change));
    if (!is_withdrawn) {
      change->wait = {kRejected, std::nullopt, absl::StrCat("its key cannot follow its parent: ", refusal.message())};
    }
  }
  return absl::OkStatus();
}

absl::Status SaveProvisional(Batch& batch) {
  postgres::Array replaced, names, addresses, versions, children, parents, remapped;
  for (const Change& change : batch.changes) {
    if (change.table->is_loose_parent && change.mapping().is_dirty) remapped.Add(change.name());
    if (change.table->loose_references.empty()) continue;
    replaced.Add(change.name());
    if (change.waits() || change.mapping().state != Mapping::kWritten) continue;
    bool is_final = true;
    for (const auto& [key, link] : change.loose_links) {
      if (link.row->second.exists() && link.used == link.target()) continue;
      children.Add(change.name());
      parents.Add(link.row->first);
      is_final = false;
    }
    if (is_final) continue;
    names.Add(change.name());
    addresses.Add(change.address());
    versions.Add(change.CellsJson());
  }
  Connection& database = batch.database;
  if (!replaced.empty())
    DAYBOOK_RETURN_IF_ERROR(
        database.Execute("DELETE FROM daybook_tables.provisional WHERE name = ANY ($1)", {replaced.text()}));
  if (!names.empty()) {
    DAYBOOK_RETURN_IF_ERROR(database.Execute(
        kAddProvisionalSql, {names.text(), addresses.text(), versions.text(), children.text(), parents.text()}));
  }
  return remapped.empty() ? absl::OkStatus() : database.Execute(kWakeProvisionalSql, {remapped.text()});
}

}  // namespace tables::apply
