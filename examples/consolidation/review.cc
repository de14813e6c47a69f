#include "consolidation/review.h"

#include <array>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "consolidation/plan.h"
#include "consolidation/types.h"
#include "daybook/base/status.h"

namespace tables {
namespace {

using Findings = std::map<std::string, std::vector<std::string>>;  // names by kind

constexpr auto kHeadings = std::to_array<std::pair<const char*, const char*>>({
    {"number",
     "Warning: these numeric keys have no sequence, so they are copied unchanged and can collide. Pass "
     "--keys=TABLE=renumber, --sequences=TABLE=SEQUENCE, --merge_equal=TABLE or --keys=TABLE=keep"},
    {"high",
     "Warning: these keys use over a quarter of their type, and the destination needs room for the sum of the sources' "
     "highest keys. Widen them there, or pass --keys=TABLE=compact, which loses their order"},
    {"narrow",
     "Warning: these references have a smaller type than their keys. Widen them in the destination if the new keys "
     "will not fit"},
    {"ambiguous",
     "Warning: these columns refer to several tables, so a row waits unless all of them give the same new key. Choose "
     "one with --references=TABLE.COLUMN=TABLE, or pass --keys=TABLE=keep for them"},
    {"unchecked", "Warning: these constraints are NOT VALID. Rows that violate them will wait, so correct those rows"},
    {"oid",
     "Warning: these columns hold object ids, and large objects are not copied. Convert them to bytea, or pass "
     "--skip_columns"},
    {"natural", "These keys are copied unchanged, and can collide. Pass --merge_equal=TABLE if equal rows are one row"},
    {"unique",
     "These constraints can make rows of different sources collide. Pass --merge_equal=TABLE, or use resolve"},
    {"serial",
     "These columns keep their values, and the destination's sequences are advanced past them. For new values, pass "
     "--keys=TABLE.COLUMN=renumber"},
    {"sequence",
     "These sequences belong to no numeric column, and are not advanced. Set them in the destination, or pass "
     "--sequences=TABLE=SEQUENCE"},
    {"skip",
     "These triggers and rules will not fire for merged rows, because their effects are copied. If a trigger fills "
     "something that is not copied, pass --triggers=TABLE.TRIGGER=fire"},
    {"fire", "These triggers will fire for merged rows"},
    {"identity",
     "These tables are identified by a unique key. The output of sql sets their replica identity where needed"},
    {"text", "These columns need the converter daybook.AsText in Kafka Connect, or --skip_columns"},
    {"partitioned", "These tables have partitions. A foreign key of one partition is translated in all of them"},
    {"security", "These tables have row security. The users of the connector and the destination need BYPASSRLS"},
    {"column", "These columns are generated or skipped, so the destination fills them"},
    {"table", "These tables are skipped"},
    {"materialized", "These materialized views are not copied. Refresh them in the destination"},
    {"view", "These views and foreign tables store no rows here, and are not copied"},
});

// Returns kinds and names. $1 lists the plan's tables, and $2 the sequences that belong to columns.
constexpr char kObjectsQuery[] = R"sql(
WITH relations AS (
  SELECT c.*, nspname || '.' || relname AS name,
    coalesce(pg_partition_root(c.oid), c.oid) = ANY ($1::regclass[]) AS is_planned
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname !~ '^(pg_|information_schema$)')
SELECT kind, name FROM relations, LATERAL (VALUES
  ('view', relkind IN ('v', 'f')), ('materialized', relkind = 'm'), ('security', is_planned AND relrowsecurity),
  ('partitioned', is_planned AND relkind = 'p' AND NOT relispartition),
  ('sequence', relkind = 'S' AND NOT ARRAY[oid::regclass::text, name::text] && $2::text[])) kinds (kind, applies)
WHERE applies
UNION
SELECT 'unique', t.name || '.' || i.relname FROM pg_index JOIN relations t ON t.oid = indrelid
JOIN pg_class i ON i.oid = indexrelid
WHERE is_planned AND (indisunique OR indisexclusion) AND NOT indisprimary AND NOT i.relispartition
UNION
SELECT 'unchecked', name || '.' || conname FROM pg_constraint JOIN relations t ON t.oid = conrelid
WHERE is_planned AND NOT convalidated ORDER BY 1, 2)sql";

absl::Status ReviewBounds(postgres::Connection& source, const v1::Table& table, v1::Column& column, Findings& found) {
  const auto bounds =
      source.Query(absl::Substitute("SELECT min($0), max($0) FROM $1", postgres::Quote(column.name()), SqlName(table)));
  if (postgres::SqlStateOf(bounds.status()) == "42501") return absl::OkStatus();  // `connector` names missing rights
  DAYBOOK_RETURN_IF_ERROR(bounds.status());
  if (!bounds->is_null(0, 0) && bounds->number(0, 0) < 1) column.set_lowest_key(bounds->number(0, 0));
  const std::int64_t quarter = HighestKey(column.sql_type()) / 4;
  if (bounds->number(0, 1) > quarter || bounds->number(0, 0) < -quarter)
    found["high"].push_back(table.name() + "." + column.name());
  return absl::OkStatus();
}

absl::Status ReviewColumns(postgres::Connection& source, const v1::Table& whole, v1::Table& table, Findings& found) {
  bool can_collide = !table.merge_equal();
  for (v1::Column& column : *table.mutable_columns()) {
    const std::string name = table.name() + "." + column.name();
    if (column.as_text()) found["text"].push_back(name);
    if (column.sql_type() == "oid") found["oid"].push_back(name);
    const bool is_key = Lists(table.primary_key(), column.name());
    const bool is_open = column.numbering() == v1::NUMBERING_UNSPECIFIED && !Refers(table, column.name());
    const bool is_serial = is_open && IsNumber(column) && !FindColumn(whole, column.name())->sequence().empty();
    if (is_key && (!is_open || is_serial || column.sql_type() == "uuid")) can_collide = false;
    if (is_serial && !is_key) found["serial"].push_back(name);
    if ((is_serial && is_key) || column.numbering() == v1::RENUMBER) {
      DAYBOOK_RETURN_IF_ERROR(ReviewBounds(source, table, column, found));
    }
  }
  if (can_collide) {
    found[IsNumber(*FindColumn(table, table.primary_key(0))) ? "number" : "natural"].push_back(
        table.name() + " (" + absl::StrJoin(table.primary_key(), ", ") + ")");
  }
  return absl::OkStatus();
}

void ReviewTable(const v1::Plan& plan, const v1::Table& table, Findings& found) {
  const auto add = [&](const char* kind, const std::string& name) { found[kind].push_back(table.name() + "." + name); };
  for (const std::string& name : table.skipped_triggers()) add("skip", name);
  for (const std::string& name : table.fired_triggers()) add("fire", name);
  for (const std::string& name : table.skipped_columns()) add("column", name);
  if (table.uses_unique_key()) found["identity"].push_back(table.name());
  for (const v1::LooseReference& reference : table.loose_references()) {
    const v1::Table* const parent = FindTable(plan, reference.table());
    if (parent != nullptr && HighestKey(FindColumn(table, reference.column())->sql_type()) <
                                 HighestKey(FindColumn(*parent, parent->primary_key(0))->sql_type()))
      add("narrow", reference.column());
  }
  std::map<std::string, std::string> parents;
  for (const v1::Reference& reference : table.references()) {
    const std::string columns = absl::StrJoin(reference.columns(), ",");
    if (parents.emplace(columns, reference.table()).first->second != reference.table()) add("ambiguous", columns);
    for (int i = 0; i < reference.columns_size(); ++i) {
      const v1::Column& from = *FindColumn(table, reference.columns(i));
      const v1::Column& to = *FindColumn(*FindTable(plan, reference.table()), reference.to(i));
      if (HighestKey(from.sql_type()) < HighestKey(to.sql_type())) add("narrow", from.name());
    }
  }
}

}  // namespace

absl::StatusOr<std::string> Review(postgres::Connection& source, const v1::Plan& schema, v1::Plan& plan) {
  Findings found;
  found["table"].assign(plan.skipped_tables().begin(), plan.skipped_tables().end());
  postgres::Array names, sequences;
  for (v1::Table& table : *plan.mutable_tables()) {
    names.Add(SqlName(table));
    DAYBOOK_RETURN_IF_ERROR(ReviewColumns(source, *FindTable(schema, table.name()), table, found));
    ReviewTable(plan, table, found);
  }
  for (const v1::Plan* described : {&schema, &std::as_const(plan)}) {
    for (const v1::Table& table : described->tables()) {
      for (const v1::Column& column : table.columns()) {
        if (IsNumber(column) && !column.sequence().empty()) sequences.Add(column.sequence());
      }
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto objects, source.Query(kObjectsQuery, {names.text(), sequences.text()}));
  for (int row = 0; row < objects.size(); ++row) found[*objects.value(row, 0)].emplace_back(objects.text(row, 1));
  std::string text;
  for (const auto& [kind, heading] : kHeadings) {
    if (!found[kind].empty()) absl::StrAppend(&text, heading, ":\n  ", absl::StrJoin(found[kind], "\n  "), "\n");
  }
  return absl::StrCat(text, "The plan carries ", plan.tables_size(), " of ", schema.tables_size(), " tables.\n");
}

}  // namespace tables
