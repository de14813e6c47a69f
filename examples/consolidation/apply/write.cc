// Inserts and updates the rows of a batch. One statement writes them all, and PostgreSQL checks foreign keys at its
// end, so cycles need no deferrable constraints. If the statement fails, smaller ones isolate the refused rows.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "consolidation/apply/batch.h"
#include "consolidation/apply/equal_rows.h"
#include "consolidation/apply/numbers.h"
#include "consolidation/apply/unique.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

using ChangeSet = absl::flat_hash_set<const Change*>;

constexpr char kUniqueViolation[] = "23505";

// Finds the addresses whose deletion waits for a row that is waiting itself.
constexpr char kReplacedSql[] = R"(
SELECT n - 1, name FROM unnest($1::text[]) WITH ORDINALITY AS given(holder, n), LATERAL (
  SELECT name FROM daybook_tables.waiting w WHERE address = given.holder AND cells IS NULL AND obstacle <> address
  AND EXISTS (SELECT FROM daybook_tables.waiting WHERE address = w.obstacle) LIMIT 1) found)";

// Returns the change that can still create a link's parent in this batch, or nullptr.
Change* PendingParent(const Link& link) {
  Change* const parent = link.parent->second.change;
  const bool is_pending = !link.parent->second.exists() && parent != nullptr && !parent->is_deleted;
  return is_pending && !parent->waits() && parent->mapping().state != Mapping::kSameAs ? parent : nullptr;
}

Changes RequiredParents(Change& change) {
  Changes parents;
  for (const Link& link : change.links) {
    if (link.reference->postponable.empty() && PendingParent(link) != nullptr) parents.push_back(PendingParent(link));
  }
  return parents;
}

// Makes the rows wait that lack a required parent, and returns the others.
Changes WithParents(std::span<const Changes> groups) {
  return Unblocked(groups, [](Change& change) {
    for (const Link& link : change.links) {
      const bool is_missing = !link.parent->second.exists() && PendingParent(link) == nullptr;
      if (is_missing && link.reference->postponable.empty()) return Wait{kParent, link.parent->first};
    }
    return Wait();
  });
}

// Returns the name of a parent that a statement with `members` would lack, and sets such references to NULL.
Value Postpone(Change& change, const ChangeSet& members) {
  Value missing;
  for (const Link& link : change.links) {
    if (link.parent->second.exists() || members.contains(link.parent->second.change)) continue;
    for (const std::size_t column : link.reference->postponable) change.values[column].reset();
    missing = link.parent->first;
  }
  return missing;
}

// References that share a column, or a reference within an existing key, can disagree after a decision.
absl::Status CheckLinks(const Change& change) {
  for (const Link& link : change.links) {
    const Values actual = change.table->Pick(link.reference->columns, change.values);
    if (absl::c_linear_search(actual, Value()) || actual == TargetOf(link)) continue;
    return absl::InvalidArgumentError("its other keys contradict its reference to " + Describe(link.parent->first));
  }
  return absl::OkStatus();
}

absl::Status Upsert(Connection& database, const Changes& changes) {
  std::map<std::tuple<std::size_t, const Table*, bool, Columns>, Changes> parts;
  for (Change* change : changes) {
    DAYBOOK_RETURN_IF_ERROR(CheckLinks(*change));
    parts[{change->table->rank, change->table, !change->mapping().exists(), change->present}].push_back(change);
  }
  Values parameters;
  std::vector<std::string> steps;
  std::string checks = "true";  // also sets the order of the steps, for triggers that read a parent
  for (const auto& [part, rows] : parts) {
    const auto& [rank, table, is_new, columns] = part;
    const std::size_t n = steps.size();
    steps.push_back(absl::Substitute("v$0 AS $1", n, table->Unnest(columns, ValuesOf(rows), parameters)));
    // An update restores a row that another writer has deleted.
    const std::string filter =
        absl::Substitute("WHERE NOT EXISTS (SELECT FROM $0 t WHERE $1)", table->sql, table->SameKey("t", "v"));
    steps.push_back(
        absl::Substitute("i$0 AS (INSERT INTO $1 ($2) OVERRIDING SYSTEM VALUE SELECT $2 FROM v$0 v $3 RETURNING 1)", n,
                         table->sql, table->List(columns), is_new ? "" : filter));
    absl::SubstituteAndAppend(&checks, " AND (SELECT count(*) FROM i$0) >= $1", n, is_new ? rows.size() : 0);
    Columns updated;
    for (const std::size_t column : columns) {
      if (!absl::c_linear_search(table->key, column) && !table->columns[column].is_always_identity)
        updated.push_back(column);
    }
    if (is_new || updated.empty()) continue;
    steps.push_back(absl::Substitute("u$0 AS (UPDATE $1 t SET ($2) = ROW($3) FROM v$0 v WHERE $4 RETURNING 1)", n,
                                     table->sql, table->List(updated), table->List(updated, "v."),
                                     table->SameKey("t", "v")));
    absl::SubstituteAndAppend(&checks, " AND (SELECT count(*) FROM u$0) >= 0", n);
  }
  DAYBOOK_ASSIGN_OR_RETURN(
      const auto result,
      database.Query(absl::StrCat("WITH ", absl::StrJoin(steps, ", "), " SELECT ", checks), parameters));
  return result.flag(0, 0) ? absl::OkStatus() : absl::InvalidArgumentError("a trigger skipped the insert");
}

void MapAlternateKeys(Batch& batch, const Change& change) {
  if (!change.alternates.empty()) batch.keys.DropAlternateKeys(change.name());
  for (std::size_t i = 0; i < change.alternates.size(); ++i) {
    if (change.alternates[i] == nullptr) continue;
    auto& [name, mapping] = *change.alternates[i];
    if (!mapping.exists()) batch.changed.Add(name);
    mapping.Set(Mapping::kWritten, change.table->Pick(change.table->alternate_keys[i], change.values));
    mapping.owner = change.name();
    mapping.is_dirty = true;
  }
}

// A row that is the same as an existing one is not written, but its children need that row's alternate keys.
absl::Status Adopt(Batch& batch, Change& change) {
  if (change.alternates.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(change.values, ReadRow(batch.database, *change.table, change.mapping().target));
  if (!change.values.empty()) MapAlternateKeys(batch, change);
  return absl::OkStatus();
}

// Returns whether the row was equal to the one that it collides with, and is now the same row.
absl::StatusOr<bool> MergeIfEqual(Batch& batch, Change& change, const std::string& holder) {
  if (!change.table->planned.merge_equal() || change.mapping().exists()) return false;
  // Within one source, the holder is an earlier row that is about to change or disappear.
  DAYBOOK_ASSIGN_OR_RETURN(
      const auto leaving,
      batch.database.Query("SELECT FROM daybook_tables.waiting WHERE address = $1 AND name::json ->> 0 = $2",
                           {holder, change.source}));
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_equal, EqualsRow(batch, change, KeyIn(holder)));
  if (!is_equal || leaving.size() > 0) return false;
  change.mapping().Set(Mapping::kSameAs, KeyIn(holder));
  change.mapping().owner = holder;
  batch.changed.Add(change.name());
  DAYBOOK_RETURN_IF_ERROR(Adopt(batch, change));
  return true;
}

absl::Status CheckStillEqual(Batch& batch, Change& change) {
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_by_rule, IsMergedByRule(batch.database, change));
  if (!is_by_rule) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_equal, EqualsRow(batch, change, change.mapping().target));
  if (!is_equal)
    change.wait = {kCollision, change.address(), "values that were equal when they merged", change.address()};
  return absl::OkStatus();
}

bool IsSameAsAnother(const Change* change) { return change->mapping().state == Mapping::kSameAs; }

// Writes all of `changes` or none. `prepare` runs first, in the same savepoint.
absl::Status TryWrite(Batch& batch, const Changes& changes, absl::FunctionRef<absl::Status()> prepare,
                      absl::Status& refusal) {
  const ChangeSet members(changes.begin(), changes.end());
  Values missing;
  for (Change* change : changes) {
    change->Translate();
    missing.push_back(Postpone(*change, members));
  }
  const auto write = [&] {
    DAYBOOK_RETURN_IF_ERROR(prepare());
    return Upsert(batch.database, changes);
  };
  DAYBOOK_RETURN_IF_ERROR(batch.Attempt(write, refusal));
  for (std::size_t i = 0; refusal.ok() && i < changes.size(); ++i) {
    Change& change = *changes[i];
    batch.changed.Add(change.mapping().exists() ? change.address() : change.name());
    change.mapping().Set(Mapping::kWritten, change.table->Pick(change.table->key, change.values));
    change.wait = {missing[i] ? kParent : "", missing[i]};
    MapAlternateKeys(batch, change);
  }
  return absl::OkStatus();
}

absl::Status RecordRefusal(Batch& batch, Changes group, const absl::Status& refusal) {
  const bool is_collision = postgres::SqlStateOf(refusal) == kUniqueViolation;
  const std::string detail = is_collision ? postgres::ConstraintOf(refusal) : std::string(refusal.message());
  const ChangeSet members(group.begin(), group.end());
  for (Change* change : is_collision ? group : Changes()) {
    DAYBOOK_ASSIGN_OR_RETURN(const Value holder, FindHolder(batch, *change, detail));
    if (!holder) continue;
    // Another writer may have bypassed the sequence and taken the reserved key. The retry then gets a new one.
    const bool has_lost_key = change->mapping().state == Mapping::kReserved && holder == change->address();
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_merged, MergeIfEqual(batch, *change, *holder));
    if (is_merged) continue;
    change->wait = {kCollision, holder, detail, holder};
    if (has_lost_key) DAYBOOK_RETURN_IF_ERROR(ReplaceKey(batch, *change));
  }
  std::erase_if(group, IsSameAsAnother);
  for (Change* change : WithParents({&group, 1})) {
    change->wait = {is_collision ? kCollision : kRejected, Postpone(*change, members), detail};
  }
  return absl::OkStatus();
}

// Writes rows of one table after moving the rows that hold their unique values out of the way.
absl::Status Displace(Batch& batch, const Changes& changes, const std::vector<const Values*>& holders) {
  std::set<std::string> indexes = {changes.front()->wait.detail};
  const auto vacate = [&] {
    for (const std::string& index : indexes)
      DAYBOOK_RETURN_IF_ERROR(Vacate(batch.database, *changes.front()->table, holders, index));
    return absl::OkStatus();
  };
  absl::Status refusal;
  do {
    DAYBOOK_RETURN_IF_ERROR(TryWrite(batch, changes, vacate, refusal));
  } while (postgres::SqlStateOf(refusal) == kUniqueViolation && indexes.insert(postgres::ConstraintOf(refusal)).second);
  return absl::OkStatus();
}

// Some collisions exist only because the source's intermediate steps are not replayed. Rows may have exchanged their
// unique values. Or a row replaces a deleted one, whose children cannot move until the new row exists.
absl::Status BreakDeadlocks(Batch& batch, const Changes& changes) {
  Changes collided;
  postgres::Array holders;
  for (Change* change : changes) {
    if (change->wait.holder) holders.Add(collided.emplace_back(change)->wait.holder);
  }
  if (collided.empty()) return absl::OkStatus();
  std::map<Value, Changes> by_address;
  for (Change* change : changes) {
    if (change->mapping().exists()) by_address[change->address()] = {change};
  }
  const auto holder_of = [&](Change& change) { return by_address[change.wait.holder]; };
  for (const Changes& group : SortByDependency(changes, holder_of)) {
    if (group.size() > 1) {
      DAYBOOK_RETURN_IF_ERROR(Displace(batch, group, ValuesOf(group)));
    } else if (const Changes holder = holder_of(*group.front()); !holder.empty() && !holder.front()->wait.holder) {
      // In this order, one pass moves a whole list whose rows each take the next row's value.
      absl::Status refusal;
      DAYBOOK_RETURN_IF_ERROR(TryWrite(batch, group, absl::OkStatus, refusal));
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto replaced, batch.database.Query(kReplacedSql, {holders.text()}));
  for (int row = 0; row < replaced.size(); ++row) {
    Change* const change = collided[static_cast<std::size_t>(replaced.number(row, 0))];
    // The holder must be from the same source, and must not have been inserted again.
    if (!change->wait.holder || ParseValues(replaced.text(row, 1)).front() != change->source ||
        !holder_of(*change).empty())
      continue;
    const Values holder = change->table->RowWithKey(KeyIn(*change->wait.holder));
    DAYBOOK_RETURN_IF_ERROR(Displace(batch, {change}, {&holder}));
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status WriteRows(Batch& batch) {
  Changes changes;
  for (Change& change : batch.changes) {
    if (change.is_deleted || change.waits()) continue;
    if (IsSameAsAnother(&change)) {
      DAYBOOK_RETURN_IF_ERROR(CheckStillEqual(batch, change));
      DAYBOOK_RETURN_IF_ERROR(Adopt(batch, change));
    } else {
      changes.push_back(&change);
    }
  }
  const std::vector<Changes> groups = SortByDependency(changes, RequiredParents);
  const Changes ready = WithParents(groups);
  DAYBOOK_RETURN_IF_ERROR(ReserveKeys(batch, ready));
  // A row in a cycle can precede its parent. This first pass gives it the parent's key.
  for (Change* change : ready) change->Translate();
  DAYBOOK_RETURN_IF_ERROR(AdvanceSequences(batch, ready));
  DAYBOOK_RETURN_IF_ERROR(Bisect(groups, [&](std::span<const Changes> range) -> absl::StatusOr<bool> {
    const Changes rows = WithParents(range);
    absl::Status refusal;
    if (!rows.empty()) DAYBOOK_RETURN_IF_ERROR(TryWrite(batch, rows, absl::OkStatus, refusal));
    if (!refusal.ok() && range.size() == 1) DAYBOOK_RETURN_IF_ERROR(RecordRefusal(batch, rows, refusal));
    return refusal.ok();
  }));
  std::erase_if(changes, IsSameAsAnother);
  return BreakDeadlocks(batch, changes);
}

}  // namespace tables::apply
