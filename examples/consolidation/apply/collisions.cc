// The subcommands `collisions` and `resolve`.
#include <pwd.h>
#include <unistd.h>

#include <ostream>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "consolidation/apply/apply.h"
#include "consolidation/apply/batch.h"
#include "consolidation/apply/destination.h"
#include "consolidation/apply/overrides.h"
#include "consolidation/apply/trees.h"
#include "consolidation/apply/triggers.h"
#include "consolidation/plan.h"
#include "daybook/base/status.h"

DAYBOOK_FLAG(std::string, same_as, "Resolve", "",
             "the key of the destination's row that stands for this row; A,B or a JSON array if it is composite");
DAYBOOK_FLAG(bool, force, "Resolve", false,
             "lets --same_as name a row that this row does not collide with, and --set change a written row");
DAYBOOK_FLAG(std::string, set, "Resolve", "",
             "COLUMN=VALUE to write instead of the source's value; a JSON object sets several columns, or null");
DAYBOOK_FLAG(std::string, author, "Resolve", "", "who made the decision; the default is the operating system's user");

namespace tables::apply {
namespace {

// Lists the rows that need attention. A row whose parent is waiting counts only as being behind that parent.
constexpr char kListSql[] = R"(
SELECT name, reason, obstacle, detail, holder, cells, total, (
  WITH RECURSIVE behind(name) AS (
    SELECT listed.name UNION
    SELECT child.name FROM behind, LATERAL (
      SELECT name FROM daybook_tables.waiting WHERE obstacle = ANY (
        behind.name || ARRAY(SELECT name FROM daybook_tables.keys WHERE owner = behind.name)) OFFSET 0) child)
  SELECT count(*) - 1 FROM behind)
FROM (
  SELECT *, count(*) OVER () total FROM daybook_tables.waiting w
  WHERE reason <> 'parent' OR $2 OR NOT due AND NOT EXISTS (
    SELECT FROM daybook_tables.waiting
    WHERE name = coalesce((SELECT owner FROM daybook_tables.keys WHERE name = w.obstacle), w.obstacle))
  ORDER BY reason = 'parent', reason, name LIMIT $1) listed)";

std::string Explain(const Wait& wait) {
  const std::string obstacle = Describe(wait.obstacle.value_or(""));
  if (wait.reason == kParent) return "waits for its parent " + obstacle;
  if (wait.reason == kRejected) return "is rejected: " + wait.detail;
  if (wait.reason == kReferenced)
    return "is deleted in its source, but still referenced by " + (wait.detail.empty() ? obstacle : wait.detail);
  return absl::StrCat("collides with ", wait.holder ? Describe(*wait.holder) : "another row", " on ", wait.detail);
}

absl::Status PrintWaiting(Destination& destination, const postgres::Result& rows, int row, std::ostream& out) {
  const Wait wait{*rows.value(row, 1), rows.value(row, 2), *rows.value(row, 3), rows.value(row, 4)};
  out << Describe(rows.text(row, 0)) << " " << Explain(wait) << "\n";
  if (wait.reason == kReferenced && wait.obstacle && !wait.detail.empty()) out << "  " << kKeptAdvice << "\n";
  if (!rows.is_null(row, 5)) out << "  source:      " << rows.text(row, 5) << "\n";
  if (wait.holder) {
    const Table& table = destination.schema.at(ParseValues(*wait.holder).at(1).value());
    DAYBOOK_ASSIGN_OR_RETURN(const Values values, ReadRow(destination.database, table, KeyIn(*wait.holder)));
    Cells cells;
    for (std::size_t i = 0; i < values.size(); ++i) cells[table.columns[i].source.name()] = values[i];
    out << "  destination: " << Json(cells) << "\n";
  }
  out << "  rows waiting behind it: " << rows.text(row, 7) << "\n";
  return absl::OkStatus();
}

// Returns a value as PostgreSQL prints it, so that 042, or a UUID in capitals, finds its row.
absl::StatusOr<Value> Normalize(Connection& database, const Column& column, const Value& value) {
  const std::string& type = column.source.type() == v1::TEXT ? column.base_type : column.type;
  const auto result = database.Query("SELECT $1::text::" + type, {value});
  if (result.ok()) return column.Canonical(result->value(0, 0));
  return daybook::Annotate(result.status(), column.source.name());
}

absl::StatusOr<Values> ParseKey(Connection& database, const Table& table, const std::vector<std::string>& words) {
  Values key(words.begin(), words.end());
  if (words.size() == 1 && table.key.size() > 1) key = ParseValues(words[0]);
  if (key.empty()) {
    for (const auto part : absl::StrSplit(words[0], ',')) key.emplace_back(absl::StripAsciiWhitespace(part));
  }
  if (key.size() != table.key.size())
    return absl::InvalidArgumentError(absl::StrCat("a key of ", table.name, " consists of ", table.List(table.key)));
  for (std::size_t i = 0; i < key.size(); ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(key[i], Normalize(database, table.columns[table.key[i]], key[i]));
  }
  return key;
}

absl::Status DecideSameAs(Batch& batch, const Change& change, const std::string& text) {
  if (change.mapping().state == Mapping::kWritten) {
    return absl::FailedPreconditionError("the row is already in the destination as " + Describe(change.address()) +
                                         ", and only its update waits. Use --set, or change the other row");
  }
  const Table& table = *change.table;
  if (table.tree_column && !IsSharedRoot(change)) {
    return absl::FailedPreconditionError("the trees of " + table.name +
                                         " move whole, and --same_as would take this row out of its tree. Use --set");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const Values key, ParseKey(batch.database, table, {text == R"([""])" ? "" : text}));
  DAYBOOK_ASSIGN_OR_RETURN(const Values row, ReadRow(batch.database, table, key));
  if (row.empty())
    return absl::NotFoundError("the destination has no row " + Describe(AddressOf(table, key)) + ". Check --same_as");
  if (change.mapping().exists() && change.mapping().target != table.Pick(table.key, row)) {
    return absl::FailedPreconditionError("the row is already merged with " + Describe(change.address()) +
                                         ". Pass that key");
  }
  change.mapping().Set(Mapping::kSameAs, table.Pick(table.key, row));
  DAYBOOK_ASSIGN_OR_RETURN(
      const auto holder,
      batch.database.Query("SELECT holder FROM daybook_tables.waiting WHERE name = $1", {change.name()}));
  if (holder.value(0, 0) != change.address() && !daybook::FlagValue(FLAGS_force)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the row collides with ", holder.is_null(0, 0) ? "no known row" : Describe(holder.text(0, 0)),
        ", but --same_as names ", Describe(change.address()),
        ". Check that it is the key in the destination. If so, add --force; the decision cannot be undone"));
  }
  change.mapping().owner = change.address();
  change.mapping().overrides.clear();
  batch.changed.Add(change.name());
  return absl::OkStatus();
}

absl::Status DecideValues(Batch& batch, const Change& change, const std::string& text) {
  Cells cells = ParseCells(text);
  if (const std::size_t equals = text.find('='); cells.empty() && equals != std::string::npos) {
    cells[std::string(absl::StripAsciiWhitespace(text.substr(0, equals)))] = text.substr(equals + 1);
  }
  if (cells.empty()) return absl::InvalidArgumentError("--set must be COLUMN=VALUE, or a JSON object");
  const Table& table = *change.table;
  Mapping& mapping = change.mapping();
  Values written;
  if (mapping.state == Mapping::kWritten && change.present.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(written, ReadRow(batch.database, table, mapping.target));
  }
  for (const auto& [name, value] : cells) {
    const auto index = table.Find(name);
    if (!index)
      return absl::InvalidArgumentError(
          absl::StrCat("--set names ", name, ", but the columns are ", table.List(table.all)));
    if (index == table.tree_column) {
      return absl::FailedPreconditionError(
          "--set cannot change " + name +
          ", because the row would leave its descendants behind. Use --same_as for a shared root");
    }
    if (absl::c_linear_search(mapping.exists() ? table.key : table.serials, *index)) {
      return absl::FailedPreconditionError(
          "--set cannot change a key that is written or comes from a sequence. Set another column");
    }
    WatchNewOverride(change, *index, written);
    DAYBOOK_ASSIGN_OR_RETURN(mapping.overrides[name], Normalize(batch.database, table.columns[*index], value));
  }
  if (!mapping.exists()) mapping.state = Mapping::kReserved;
  mapping.is_dirty = true;
  return absl::OkStatus();
}

std::string Author() {
  if (std::string author = daybook::FlagValue(FLAGS_author); !author.empty()) return author;
  const passwd* const account = getpwuid(getuid());
  return account != nullptr ? account->pw_name : absl::StrCat(getuid());
}

absl::Status Record(Batch& batch, const Change& change, const Value& overrides) {
  return batch.database.Execute(
      "INSERT INTO daybook_tables.decisions (author, name, same_as, overrides) VALUES ($1, $2, $3, $4)",
      {Author(), change.name(), overrides ? Value() : Json(change.mapping().target), overrides});
}

// The source's version of a written row is not at hand, so this updates only the decided columns.
absl::Status WriteOverrides(Batch& batch, const Change& change, const Cells& earlier) {
  const Table& table = *change.table;
  Values row = table.RowWithKey(change.mapping().target);
  Columns decided;
  for (const auto& [name, value] : change.mapping().overrides) {
    const auto index = table.Find(name);
    if (!index || (table.Identifies(*index) && earlier.contains(name) && earlier.at(name) == value)) continue;
    if (table.Identifies(*index))
      return absl::FailedPreconditionError("other rows can refer to " + name + ". Change it in the source");
    row[decided.emplace_back(*index)] = value;
  }
  if (decided.empty()) return absl::OkStatus();
  Values parameters;
  const std::string key = table.Unnest(table.key, {&row}, parameters);
  const std::string sql = absl::Substitute("UPDATE $0 t SET ($1) = ROW($2) FROM $3 k, $4 v WHERE $5", table.sql,
                                           table.List(decided), table.List(decided, "v."), key,
                                           table.Unnest(decided, {&row}, parameters), table.SameKey("t", "k"));
  DAYBOOK_ASSIGN_OR_RETURN(const std::string enable_triggers, DisableTriggers(batch));
  DAYBOOK_RETURN_IF_ERROR(daybook::Annotate(batch.database.Execute(sql, parameters), "nothing was changed"));
  return enable_triggers.empty() ? absl::OkStatus() : batch.database.Execute(enable_triggers);
}

// Says what to do about a row that is not waiting.
std::string AdviceFor(const Change& change, bool can_set) {
  if (!change.mapping().exists()) return "It has not arrived, or its key is wrong. Run daybook-tables collisions";
  if (can_set) return "To change the written row for good, add --force";
  return absl::StrCat("It is already ", Describe(change.address()),
                      ", and only a merge into a new destination can join or separate rows");
}

absl::Status DecideWritten(Batch& batch, const Change& change, std::ostream& out) {
  DAYBOOK_RETURN_IF_ERROR(batch.keys.Load(batch.database));
  const bool can_set = change.mapping().state == Mapping::kWritten && !daybook::FlagValue(FLAGS_set).empty();
  if (!can_set || !daybook::FlagValue(FLAGS_force))
    return absl::NotFoundError(absl::StrCat(Describe(change.name()), " is not waiting. ", AdviceFor(change, can_set)));
  const Cells earlier = change.mapping().overrides;
  DAYBOOK_RETURN_IF_ERROR(DecideValues(batch, change, daybook::FlagValue(FLAGS_set)));
  DAYBOOK_RETURN_IF_ERROR(WriteOverrides(batch, change, earlier));
  const std::string overrides = Json(change.mapping().overrides);
  DAYBOOK_RETURN_IF_ERROR(Record(batch, change, overrides));
  DAYBOOK_RETURN_IF_ERROR(batch.keys.Save(batch.database));
  DAYBOOK_RETURN_IF_ERROR(batch.database.Execute("COMMIT"));
  out << Describe(change.name()) << " is " << Describe(change.address()) << ", now with " << overrides << ".\n";
  return absl::OkStatus();
}

// Applies the decision at once, and records it only if the destination then accepts the row.
absl::Status Decide(Batch& batch, Change row, std::ostream& out) {
  const std::string name = NameOf(row.source, *row.table, row.table->key, row.table->Pick(row.table->key, row.cells));
  DAYBOOK_RETURN_IF_ERROR(BeginExclusive(batch.database).status());
  postgres::Array names;
  names.Add(name);
  DAYBOOK_RETURN_IF_ERROR(batch.AddWaiting(names));
  if (batch.changes.empty()) return DecideWritten(batch, batch.Add(std::move(row)), out);
  const Change& change = batch.changes.front();
  if (change.is_deleted)
    return absl::FailedPreconditionError(
        Describe(name) + " is deleted in its source. Remove what prevents its deletion in the destination");
  DAYBOOK_RETURN_IF_ERROR(batch.keys.Load(batch.database));
  const std::string same_as = daybook::FlagValue(FLAGS_same_as);
  DAYBOOK_RETURN_IF_ERROR(same_as.empty() ? DecideValues(batch, change, daybook::FlagValue(FLAGS_set))
                                          : DecideSameAs(batch, change, same_as));
  const Value overrides = same_as.empty() ? Json(change.mapping().overrides) : Value();
  DAYBOOK_RETURN_IF_ERROR(Record(batch, change, overrides));
  DAYBOOK_RETURN_IF_ERROR(batch.Apply());
  if (change.waits() && change.wait.reason != kParent) {
    return absl::FailedPreconditionError(
        "nothing was changed, because the row then " + Explain(change.wait) +
        R"(. Choose another value, or set several columns with --set='{"a":"x","b":null}')");
  }
  DAYBOOK_RETURN_IF_ERROR(batch.database.Execute("COMMIT"));
  out << Describe(name) << " " << (change.waits() ? Explain(change.wait) : "is now " + Describe(change.address()))
      << (overrides ? ", with " + *overrides : "") << ".\n";
  return absl::OkStatus();
}

}  // namespace
}  // namespace tables::apply

namespace tables {

absl::Status Collisions(const std::vector<std::string>& arguments, std::ostream& out) {
  if (!arguments.empty()) return absl::InvalidArgumentError("usage: collisions --into=URI [--limit=ROWS]");
  DAYBOOK_ASSIGN_OR_RETURN(auto destination, apply::Destination::Open());
  postgres::Connection& database = destination.database;
  DAYBOOK_ASSIGN_OR_RETURN(const auto counts, database.Query(R"(
    BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;
    SELECT count(*) FILTER (WHERE reason = 'collision'), count(*) FILTER (WHERE reason = 'rejected'),
      count(*) FILTER (WHERE reason = 'referenced'), count(*) FILTER (WHERE reason = 'parent')
    FROM daybook_tables.waiting)"));
  const std::string limit = absl::StrCat(daybook::FlagValue(FLAGS_limit));
  DAYBOOK_ASSIGN_OR_RETURN(auto rows, database.Query(apply::kListSql, {limit, "false"}));
  if (rows.size() == 0) {  // any remaining rows wait for each other
    DAYBOOK_ASSIGN_OR_RETURN(rows, database.Query(apply::kListSql, {limit, "true"}));
  }
  for (int row = 0; row < rows.size(); ++row) DAYBOOK_RETURN_IF_ERROR(apply::PrintWaiting(destination, rows, row, out));
  if (rows.size() > 0 && rows.number(0, 6) > rows.size())
    out << "Pass --limit=" << rows.text(0, 6) << " to list all rows.\n";
  out << "Collisions: " << counts.text(0, 0) << ". Rejected: " << counts.text(0, 1)
      << ". Still referenced: " << counts.text(0, 2) << ". Waiting for a parent: " << counts.text(0, 3) << ".\n";
  if (counts.number(0, 0) + counts.number(0, 1) > 0)
    out << "Decide with: daybook-tables resolve SOURCE TABLE KEY --same_as=KEY, or --set=COLUMN=VALUE\n"
           "For a whole table, use plan --keys=TABLE=renumber, or --merge_equal=TABLE\n";
  return absl::OkStatus();
}

absl::Status Resolve(const std::vector<std::string>& arguments, std::ostream& out) {
  if (arguments.size() < 3 || daybook::FlagValue(FLAGS_same_as).empty() == daybook::FlagValue(FLAGS_set).empty()) {
    return absl::InvalidArgumentError(
        "usage: resolve SOURCE TABLE KEY --into=URI, with either --same_as=KEY or --set=COLUMN=VALUE");
  }
  DAYBOOK_ASSIGN_OR_RETURN(auto destination, apply::Destination::Open());
  const auto found = destination.schema.find(QualifiedName(arguments[1]));
  if (found == destination.schema.end())
    return absl::InvalidArgumentError("the plan has no such table. Spell it as daybook-tables collisions does");
  const apply::Table& table = found->second;
  DAYBOOK_ASSIGN_OR_RETURN(const auto key,
                           apply::ParseKey(destination.database, table, {arguments.begin() + 2, arguments.end()}));
  apply::Batch batch{destination.database, destination.schema};
  return apply::Decide(batch, {.table = &table, .source = arguments[0], .cells = table.RowWithKey(key)}, out);
}

}  // namespace tables
