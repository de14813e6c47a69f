// Triggers are disabled by name, because session_replication_role would also disable foreign keys, cascades and
// deferrable unique constraints.
#include "consolidation/apply/triggers.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "consolidation/plan.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

// Returns what fires when rows of a table are written. 28 is the mask for INSERT, DELETE and UPDATE.
constexpr char kTriggersSql[] = R"(
SELECT name, kind, pg_has_role(relowner, 'USAGE'),
  format('ALTER TABLE ONLY %s DISABLE %s %I;', c.oid::regclass, kind, name),
  format('ALTER TABLE ONLY %s ENABLE %s %s %I;', c.oid::regclass, CASE mode WHEN 'A' THEN 'ALWAYS' END, kind, name)
FROM pg_class c, LATERAL (
  SELECT tgname, 'trigger', tgenabled FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal AND tgtype & 28 > 0
  UNION ALL SELECT rulename, 'rule', ev_enabled FROM pg_rewrite WHERE ev_class = c.oid) t (name, kind, mode)
WHERE c.oid = ANY ($1::regclass || ARRAY(SELECT relid FROM pg_partition_tree($1::regclass))) AND mode IN ('O', 'A')
ORDER BY relispartition, c.oid, name)";

// Returns "" if the trigger can be treated as the plan says.
std::string ProblemOf(const Table& table, const postgres::Result& triggers, int row) {
  const std::string name(triggers.text(row, 0));
  const std::string what = absl::StrCat(table.name, " has the ", *triggers.value(row, 1), " ", name);
  if (Lists(table.planned.skipped_triggers(), name)) {
    return triggers.flag(row, 2) ? "" : what + ", which only a member of the table's owning role can skip";
  }
  if (Lists(table.planned.fired_triggers(), name)) {
    return triggers.text(row, 1) == "rule" ? what + ", which can only be skipped" : "";
  }
  return absl::StrCat(what, ", which could repeat what the source did (choose with plan --triggers=", table.name, ".",
                      name, "=skip, or =fire)");
}

}  // namespace

absl::Status FindTriggerProblems(Connection& database, Table& table) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto triggers, database.Query(kTriggersSql, {table.sql}));
  for (int row = 0; row < triggers.size(); ++row) {
    const std::string problem = ProblemOf(table, triggers, row);
    if (!problem.empty() && std::ranges::count(table.problems, problem) == 0) table.problems.push_back(problem);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> DisableTriggers(Batch& batch) {
  std::set<const Table*> written;
  for (const Change& change : batch.changes) written.insert(change.table);
  // An update of an alternate key can cascade, also through several tables.
  const auto cascades = [&](const Reference& reference) {
    return written.contains(reference.parent) && reference.to != reference.parent->key;
  };
  for (std::size_t known = 0; known < written.size();) {
    known = written.size();
    for (const auto& [name, table] : batch.schema) {
      if (std::ranges::any_of(table.references, cascades)) written.insert(&table);
    }
  }
  std::string disable, enable;
  for (const auto& [name, table] : batch.schema) {
    if (!written.contains(&table) || !table.problems.empty()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto triggers, batch.database.Query(kTriggersSql, {table.sql}));
    for (int row = 0; row < triggers.size(); ++row) {
      const std::string problem = ProblemOf(table, triggers, row);
      if (!problem.empty()) return absl::FailedPreconditionError(problem);
      if (Lists(table.planned.fired_triggers(), triggers.text(row, 0))) continue;
      disable += triggers.text(row, 3);
      enable += triggers.text(row, 4);
    }
  }
  if (!disable.empty()) DAYBOOK_RETURN_IF_ERROR(batch.database.Execute(disable));
  return enable;
}

}  // namespace tables::apply
