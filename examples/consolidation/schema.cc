#include "consolidation/schema.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "consolidation/plan.h"
#include "daybook/base/status.h"

namespace tables {
namespace {

// Returns the plan as JSON. Logical replication omits generated columns.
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
), keys AS (
  SELECT conrelid, conname, contype, (SELECT name FROM tables WHERE oid = confrelid) AS target,
    ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey)
          ORDER BY array_position(conkey, attnum)) AS own,
    ARRAY(SELECT attname FROM pg_attribute WHERE attrelid = confrelid AND attnum = ANY (confkey)
          ORDER BY array_position(confkey, attnum)) AS other
  FROM pg_constraint WHERE contype IN ('p', 'f') AND conparentid = 0
)
SELECT json_build_object('tables', json_agg(json_build_object(
  'name', name,
  'columns', (SELECT json_agg(json_build_object(
                'name', attname, 'sql_type', format_type(atttypid, atttypmod), 'nullable', NOT attnotnull,
                'type', CASE typtype WHEN 'e' THEN 'TEXT' END) ORDER BY attnum)
              FROM columns JOIN pg_type y ON y.oid = atttypid
              WHERE attrelid = t.oid AND typtype <> 'd' AND attgenerated = ''),
  'skipped_columns', (SELECT json_agg(DISTINCT attname) FROM columns WHERE attrelid = t.oid AND attgenerated <> ''),
  'primary_key', (SELECT own FROM keys WHERE conrelid = t.oid AND contype = 'p'),
  'references', (SELECT json_agg(json_build_object('columns', own, 'table', target, 'to', other) ORDER BY conname)
                 FROM keys WHERE conrelid = t.oid AND contype = 'f')) ORDER BY name))
FROM tables t)sql";

// Matches names against a selection's patterns, and remembers the patterns that have matched nothing.
class Matcher {
 public:
  explicit Matcher(const Selection& s) {
    for (const auto* list : {&s.tables, &s.skip_tables, &s.skip_columns, &s.references}) {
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

  const std::set<std::string>& unused() const { return unused_; }

 private:
  std::set<std::string> unused_;
};

v1::Table SelectColumns(const v1::Table& whole, const Selection& selection, Matcher& matcher) {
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
    if (!target || target == "none") continue;
    v1::Reference& added = *references.Add();
    added.add_columns(column.name());
    added.set_table(*target);
  }
  return table;
}

// Snapshots follow this order, so few rows have to wait for the rows that they refer to.
void AddParentsFirst(const v1::Plan& plan, const v1::Table* table, std::set<const v1::Table*>& seen, v1::Plan& out) {
  if (table == nullptr || !seen.insert(table).second) return;
  for (const v1::Reference& to : table->references()) AddParentsFirst(plan, FindTable(plan, to.table()), seen, out);
  *out.add_tables() = *table;
}

}  // namespace

absl::StatusOr<v1::Plan> ReadSchema(postgres::Connection& source) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, source.Query(kSchemaQuery));
  v1::Plan schema;
  const auto parsed = google::protobuf::util::JsonStringToMessage(std::string(rows.text(0, 0)), &schema);
  if (!parsed.ok()) return absl::InternalError("the source's schema cannot be read: " + parsed.ToString());
  return schema;
}

absl::StatusOr<v1::Plan> Select(const v1::Plan& schema, const Selection& selection) {
  Matcher matcher(selection);
  v1::Plan selected;
  for (const v1::Table& table : schema.tables()) {
    const bool is_named = selection.tables.empty() || matcher.Find(selection.tables, table.name());
    if (matcher.Find(selection.skip_tables, table.name()) || !is_named) continue;
    *selected.add_tables() = SelectColumns(table, selection, matcher);
  }
  if (!matcher.unused().empty()) {
    return absl::InvalidArgumentError("no table or selected column matches \"" +
                                      absl::StrJoin(matcher.unused(), "\", \"") +
                                      "\". Write TABLE or TABLE.COLUMN, in the database's case and without quotes");
  }
  v1::Plan plan;
  std::set<const v1::Table*> seen;
  for (const v1::Table& table : selected.tables()) AddParentsFirst(selected, &table, seen, plan);
  return CheckPlan(std::move(plan));
}

}  // namespace tables
