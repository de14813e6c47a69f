#include "consolidation/schema.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "consolidation/plan.h"
#include "consolidation/references/copies.h"
#include "consolidation/references/rules.h"
#include "consolidation/types.h"
#include "daybook/base/status.h"

namespace tables {
namespace {

constexpr char kHistoryPrefix[] = "history:";

// Returns the plan as JSON. Logical replication omits generated columns. A table has the foreign keys of its
// partitions, and of the tables that it inherits from.
constexpr char kSchemaQuery[] = R"sql(
WITH RECURSIVE tables AS (
  SELECT c.oid, nspname || '.' || relname AS name FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
  WHERE relkind IN ('r', 'p') AND NOT relispartition AND nspname !~ '^(pg_|information_schema$)'
    AND relname <> 'dbz_signal'
), columns AS (
  SELECT attrelid, attnum, attname, attnotnull, attgenerated, atttypid, atttypmod
  FROM pg_attribute JOIN tables ON oid = attrelid WHERE attnum > 0 AND NOT attisdropped
  UNION ALL
  SELECT attrelid, attnum, attname, attnotnull OR typnotnull, attgenerated, typbasetype, typtypmod
  FROM columns JOIN pg_type ON oid = atttypid WHERE typtype = 'd'
), relatives AS (
  SELECT coalesce(pg_partition_root(oid), oid)::oid AS owner, oid AS relative FROM pg_class WHERE relkind IN ('r', 'p')
  UNION SELECT owner, inhparent FROM relatives JOIN pg_inherits ON inhrelid = relative
), links AS MATERIALIZED (
  SELECT owner, (SELECT name FROM tables WHERE oid = coalesce(pg_partition_root(confrelid), confrelid)) AS target,
    ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey)
          ORDER BY array_position(conkey, attnum)) AS own,
    ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = confrelid AND attnum = ANY (confkey)
          ORDER BY array_position(confkey, attnum)) AS other, min(conname::text) AS conname
  FROM pg_constraint JOIN relatives ON relative = conrelid WHERE contype = 'f' AND conparentid = 0 GROUP BY 1, 2, 3, 4
), keys AS (
  SELECT DISTINCT ON (indrelid) indrelid, indisprimary, own FROM pg_index, LATERAL (
    SELECT array_agg(attname ORDER BY n) AS own, bool_and(attnotnull AND attgenerated = '') AS is_usable
    FROM unnest(indkey[:indnkeyatts - 1]) WITH ORDINALITY k(number, n)
    JOIN pg_attribute ON (attrelid, attnum) = (indrelid, number)) parts
  WHERE indisprimary OR indisunique AND indisvalid AND indimmediate AND is_usable
    AND indpred IS NULL AND indexprs IS NULL
  ORDER BY indrelid, indisprimary DESC, indisreplident DESC, indnkeyatts, own
), triggers AS MATERIALIZED (
  SELECT coalesce(pg_partition_root(tgrelid), tgrelid)::oid AS owner, tgname FROM pg_trigger WHERE NOT tgisinternal
  UNION SELECT coalesce(pg_partition_root(ev_class), ev_class), rulename FROM pg_rewrite
)
SELECT json_build_object('tables', json_agg(json_build_object(
  'name', name,
  'columns', (SELECT json_agg(json_build_object(
                'name', attname, 'sql_type', format_type(atttypid, atttypmod), 'nullable', NOT attnotnull,
                'type', CASE typtype WHEN 'e' THEN 'TEXT' END, 'sequence', (
                  SELECT min(seqrelid::regclass::text) FROM pg_sequence WHERE seqrelid = ANY (ARRAY(
                    SELECT objid FROM pg_depend WHERE refclassid = 'pg_class'::regclass AND classid = refclassid
                      AND (refobjid, refobjsubid) = (attrelid, attnum)
                    UNION SELECT refobjid FROM pg_attrdef JOIN pg_depend ON classid = 'pg_attrdef'::regclass
                      AND objid = pg_attrdef.oid WHERE (adrelid, adnum) = (attrelid, attnum))))) ORDER BY attnum)
              FROM columns JOIN pg_type y ON y.oid = atttypid
              WHERE attrelid = t.oid AND typtype <> 'd' AND attgenerated = ''),
  'skipped_columns', (SELECT json_agg(DISTINCT attname) FROM columns WHERE attrelid = t.oid AND attgenerated <> ''),
  'primary_key', keys.own, 'uses_unique_key', NOT indisprimary,
  'skipped_triggers', (SELECT json_agg(tgname ORDER BY tgname) FROM triggers WHERE owner = t.oid),
  'references', (SELECT json_agg(json_build_object('columns', own, 'table', target, 'to', other) ORDER BY conname)
                 FROM links WHERE owner = t.oid)) ORDER BY name))
FROM tables t LEFT JOIN keys ON indrelid = t.oid)sql";

// Matches names against a selection's patterns, and remembers the patterns that have matched nothing.
class Matcher {
 public:
  explicit Matcher(const Selection& s) {
    for (const auto* list : {&s.tables, &s.skip_tables, &s.skip_columns, &s.references, &s.keys, &s.sequences,
                             &s.merge_equal, &s.triggers, &s.trees, &s.unique}) {
      unused_.insert(list->begin(), list->end());
    }
  }

  // Returns the text after the matching pattern's "=", which may be empty.
  std::optional<std::string> Find(const std::vector<std::string>& patterns, const std::string& name) {
    std::optional<std::string> found;
    for (const std::string& entry : patterns) {
      const std::pair<std::string, std::string> sides = absl::StrSplit(entry, '=');
      const std::string pattern(absl::StripAsciiWhitespace(sides.first));
      for (const std::string& full : {pattern, "public." + pattern}) {
        const bool is_qualified = full.find('.') != std::string::npos;
        if (name != full && !(is_qualified && full.ends_with('*') && name.starts_with(full.substr(0, full.size() - 1))))
          continue;
        unused_.erase(entry);
        found = std::string(absl::StripAsciiWhitespace(sides.second));
      }
    }
    return found;
  }

  // The same, for patterns without *.
  std::optional<std::string> FindExact(std::vector<std::string> patterns, const std::string& name) {
    std::erase_if(patterns, [](const std::string& entry) { return entry.find('*') != std::string::npos; });
    return Find(patterns, name);
  }

  // Returns the choices for the paths within a column.
  std::map<std::string, std::string> FindPaths(const std::vector<std::string>& patterns, const std::string& column) {
    std::map<std::string, std::string> found;
    for (const std::string& entry : patterns) {
      const std::string pattern(absl::StripAsciiWhitespace(entry.substr(0, entry.find('='))));
      for (const std::string& full : {pattern, "public." + pattern}) {
        if (!full.starts_with(column + "/")) continue;
        if (const auto choice = FindExact({entry}, full)) found[full.substr(column.size())] = *choice;
      }
    }
    return found;
  }

  const std::set<std::string>& unused() const { return unused_; }

 private:
  std::set<std::string> unused_;
};

absl::StatusOr<v1::Table> SelectColumns(const v1::Plan& schema, const v1::Table& whole, const Selection& selection,
                                        Matcher& matcher) {
  v1::Table table = whole;
  table.clear_columns();
  auto& references = *table.mutable_references();
  for (const v1::Column& column : whole.columns()) {
    const std::string name = table.name() + "." + column.name();
    const bool is_skipped = matcher.Find(selection.skip_columns, name).has_value();
    const std::optional<std::string> target = matcher.Find(selection.references, name);
    // A composite reference stays if one column is skipped, so CheckPlan reports it.
    const auto is_dropped = [&](const v1::Reference& reference) {
      return (target == "none" || ((is_skipped || target) && reference.columns_size() == 1)) &&
             std::count(reference.columns().begin(), reference.columns().end(), column.name()) > 0;
    };
    references.erase(std::remove_if(references.begin(), references.end(), is_dropped), references.end());
    if (is_skipped) {
      table.add_skipped_columns(column.name());
    } else {
      *table.add_columns() = column;
    }
    if (target) AddReferenceRule(schema, table, column, "", std::string(absl::StripPrefix(*target, kHistoryPrefix)));
    for (const auto& [path, choice] : matcher.FindPaths(selection.references, name))
      AddReferenceRule(schema, table, column, path, choice);
    if (const auto rule = matcher.Find(selection.trees, name))
      DAYBOOK_RETURN_IF_ERROR(AddTreeRule(table, column.name(), *rule));
    if (const auto rule = is_skipped ? std::nullopt : matcher.Find(selection.unique, name))
      DAYBOOK_RETURN_IF_ERROR(AddUniqueRule(table, column.name(), *rule));
  }
  return table;
}

absl::Status SelectNumbering(v1::Table& table, const Selection& selection, Matcher& matcher) {
  for (v1::Column& column : *table.mutable_columns()) {
    // A table's rule spares a line number or a version within its key.
    const bool is_own_key = IsNumber(column) && Lists(table.primary_key(), column.name()) &&
                            !Refers(table, column.name()) &&
                            (table.primary_key_size() == 1 || !column.sequence().empty());
    const auto find = [&](const std::vector<std::string>& patterns) {
      const auto of_table = is_own_key ? matcher.Find(patterns, table.name()) : std::nullopt;
      const auto of_column = matcher.FindExact(patterns, table.name() + "." + column.name());
      return of_column ? of_column : of_table;
    };
    const std::optional<std::string> sequence = find(selection.sequences);
    if (sequence == "") return absl::InvalidArgumentError("--sequences must list TABLE=SEQUENCE");
    column.set_sequence(sequence.value_or(""));
    v1::Numbering numbering = v1::NUMBERING_UNSPECIFIED;
    if (const auto rule = find(selection.keys);
        rule && !v1::Numbering_Parse(absl::AsciiStrToUpper(*rule), &numbering)) {
      return absl::InvalidArgumentError("--keys must list TABLE=renumber, TABLE=compact or TABLE=keep");
    }
    column.set_numbering(numbering);
  }
  return absl::OkStatus();
}

absl::Status SelectTriggers(v1::Table& table, const Selection& selection, Matcher& matcher) {
  std::set<std::string> names(table.skipped_triggers().begin(), table.skipped_triggers().end());
  // The destination can have triggers that the source lacks.
  for (const std::string& entry : selection.triggers) {
    const std::string name(absl::StripAsciiWhitespace(entry.substr(0, entry.find('='))));
    const std::size_t dot = name.rfind('.');
    if (dot != std::string::npos && !name.ends_with('*') && QualifiedName(name.substr(0, dot)) == table.name()) {
      names.insert(name.substr(dot + 1));
    }
  }
  table.clear_skipped_triggers();
  for (const std::string& name : names) {
    const std::string choice = matcher.Find(selection.triggers, table.name() + "." + name).value_or("skip");
    if (choice != "skip" && choice != "fire") {
      return absl::InvalidArgumentError("--triggers must list TABLE.TRIGGER=fire or TABLE.TRIGGER=skip");
    }
    *(choice == "fire" ? table.add_fired_triggers() : table.add_skipped_triggers()) = name;
  }
  return absl::OkStatus();
}

void SelectHistories(const v1::Plan& schema, const Selection& selection, Matcher& matcher, v1::Plan& selected) {
  for (v1::Table& table : *selected.mutable_tables()) {
    for (const v1::Column& column : table.columns()) {
      const std::string target = matcher.Find(selection.references, table.name() + "." + column.name()).value_or("");
      if (!target.starts_with(kHistoryPrefix)) continue;
      if (const v1::Table* original = FindTable(selected, target.substr(target.find(':') + 1)))
        CopyRules(schema, selected, *original, table);
    }
  }
}

// Snapshots follow this order, so few rows have to wait for the rows that they refer to.
void AddParentsFirst(const v1::Plan& plan, const v1::Table* table, std::set<const v1::Table*>& seen, v1::Plan& out) {
  if (table == nullptr || !seen.insert(table).second) return;
  for (const v1::Reference& to : table->references()) AddParentsFirst(plan, FindTable(plan, to.table()), seen, out);
  for (const v1::LooseReference& to : table->loose_references())
    AddParentsFirst(plan, FindTable(plan, to.table()), seen, out);
  *out.add_tables() = *table;
}

}  // namespace

absl::StatusOr<v1::Plan> ReadSchema(postgres::Connection& source) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, source.Query(kSchemaQuery));
  v1::Plan schema;
  const auto parsed = google::protobuf::util::JsonStringToMessage(std::string(rows.text(0, 0)), &schema);
  if (!parsed.ok()) return absl::InternalError("the source's schema cannot be read: " + parsed.ToString());
  for (v1::Table& table : *schema.mutable_tables()) {
    for (v1::Column& column : *table.mutable_columns()) {
      if (column.type() == v1::TEXT) continue;  // an enum
      const v1::Type type = ParseSqlType(column.sql_type()).type;
      column.set_as_text(type == v1::TYPE_UNSPECIFIED);
      column.set_type(column.as_text() ? v1::TEXT : type);
    }
  }
  return schema;
}

absl::StatusOr<v1::Plan> Select(const v1::Plan& schema, const Selection& selection) {
  Matcher matcher(selection);
  v1::Plan selected;
  v1::Plan plan;
  plan.set_version(kPlanVersion);
  DAYBOOK_RETURN_IF_ERROR(AddTypeRules(plan, selection.types));
  for (const v1::Table& table : schema.tables()) {
    const bool is_named = selection.tables.empty() || matcher.Find(selection.tables, table.name());
    if (matcher.Find(selection.skip_tables, table.name()) || !is_named) {
      plan.add_skipped_tables(table.name());
      continue;
    }
    v1::Table& added = *selected.add_tables();
    DAYBOOK_ASSIGN_OR_RETURN(added, SelectColumns(schema, table, selection, matcher));
    added.set_merge_equal(matcher.Find(selection.merge_equal, table.name()).has_value());
    DAYBOOK_RETURN_IF_ERROR(SelectNumbering(added, selection, matcher));
    DAYBOOK_RETURN_IF_ERROR(SelectTriggers(added, selection, matcher));
  }
  if (!matcher.unused().empty()) {
    return absl::InvalidArgumentError("no table, selected column, numeric key or trigger matches \"" +
                                      absl::StrJoin(matcher.unused(), "\", \"") +
                                      "\". Was it renamed? Write its present name as TABLE or TABLE.COLUMN, in the "
                                      "database's case and without quotes");
  }
  SelectHistories(schema, selection, matcher, selected);
  std::set<const v1::Table*> seen;
  for (const v1::Table& table : selected.tables()) AddParentsFirst(selected, &table, seen, plan);
  return CheckPlan(std::move(plan));
}

}  // namespace tables
