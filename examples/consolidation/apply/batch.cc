#include "consolidation/apply/batch.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "consolidation/apply/folded_keys.h"
#include "consolidation/apply/loose.h"
#include "consolidation/apply/overrides.h"
#include "consolidation/apply/trees.h"
#include "consolidation/apply/triggers.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

constexpr int kCycleRowsMax = 16;

// The recursion puts a whole chain into one batch, instead of one link into each.
constexpr char kDueSql[] = R"(
WITH RECURSIVE due AS (
  (SELECT name, address, reason, octet_length(cells) bytes FROM daybook_tables.waiting WHERE due LIMIT $1::int / 2)
  UNION
  SELECT behind.* FROM due, LATERAL (
    SELECT name, address, reason, octet_length(cells) FROM daybook_tables.waiting
    WHERE obstacle = ANY (ARRAY[due.address, CASE WHEN due.reason <> 'collision' THEN due.name END]) OFFSET 0) behind)
SELECT name, bytes FROM due LIMIT $1)";

constexpr char kSaveWaitingSql[] = R"(
INSERT INTO daybook_tables.waiting AS w (name, address, cells, reason, obstacle, detail, holder)
SELECT unnest($1::text[]), unnest($2::text[]), unnest($3::text[]), unnest($4::text[]), unnest($5::text[]),
  unnest($6::text[]), unnest($7::text[])
ON CONFLICT (name) DO UPDATE SET (address, cells, reason, obstacle, detail, holder, due) =
  (excluded.address, excluded.cells, excluded.reason, excluded.obstacle, excluded.detail, excluded.holder, false)
WHERE w IS DISTINCT FROM excluded)";

void RequestKeys(Change& change, KeyMap& keys) {
  const Table& table = *change.table;
  const auto request = [&](const Columns& columns, const Table& owner, const Columns& key) -> KeyMap::Entry* {
    const Values values = table.Pick(columns, change.cells);
    return absl::c_linear_search(values, Value()) ? nullptr : &keys.Request(NameOf(change.source, owner, key, values));
  };
  for (const Reference& reference : table.references) {
    if (auto* parent = request(reference.columns, *reference.parent, reference.to))
      change.links.push_back({&reference, parent});
  }
  for (const Columns& key : table.alternate_keys) {
    if (auto* entry = change.alternates.emplace_back(request(key, table, key))) entry->second.change = &change;
  }
  // In a key such as (id, version), all rows with one id get the same new id.
  for (const std::size_t column : table.serials) {
    change.serials.push_back(table.key.size() == 1 && table.key.front() == column ? change.entry
                                                                                  : request({column}, table, {column}));
  }
}

// A cycle of NOT NULL references can only be inserted as a whole, so its waiting rows must join the batch.
absl::Status LoadCycles(Batch& batch) {
  DAYBOOK_RETURN_IF_ERROR(batch.LoadKeys());
  std::size_t next = 0;
  for (int depth = 0; depth < kCycleRowsMax; ++depth) {
    postgres::Array parents;
    for (; next < std::min(batch.changes.size(), kCycleRowsMax * kBatchRows); ++next) {
      for (const auto& [reference, parent] : batch.changes[next].links) {
        if (!reference->is_cyclic || !reference->postponable.empty() || parent->second.exists()) continue;
        if (parent->second.change == nullptr) parents.Add(parent->second.owner.value_or(parent->first));
      }
    }
    DAYBOOK_RETURN_IF_ERROR(batch.AddWaiting(parents));
    DAYBOOK_RETURN_IF_ERROR(batch.LoadKeys());
  }
  return absl::OkStatus();
}

absl::Status SaveWaiting(Batch& batch) {
  postgres::Array finished, names, addresses, versions, reasons, obstacles, details, holders;
  for (const Change& change : batch.changes) {
    (change.waits() ? names : finished).Add(change.name());
    if (!change.waits()) continue;
    addresses.Add(change.mapping().exists() ? change.address() : Value());
    versions.Add(change.is_deleted ? Value() : change.CellsJson());
    reasons.Add(change.wait.reason);
    obstacles.Add(change.wait.obstacle);
    details.Add(change.wait.detail);
    holders.Add(change.wait.holder);
    // LoadCycles must also find a waiting row by its alternate keys.
    for (KeyMap::Entry* alternate : change.alternates) {
      if (alternate == nullptr || alternate->second.state != Mapping::kUnknown) continue;
      alternate->second.Set(Mapping::kReserved, {});
      alternate->second.owner = change.name();
    }
  }
  Connection& database = batch.database;
  if (!names.empty()) {
    DAYBOOK_RETURN_IF_ERROR(
        database.Execute(kSaveWaitingSql, {names.text(), addresses.text(), versions.text(), reasons.text(),
                                           obstacles.text(), details.text(), holders.text()}));
  }
  DAYBOOK_RETURN_IF_ERROR(
      database.Execute("DELETE FROM daybook_tables.waiting WHERE name = ANY ($1)", {finished.text()}));
  return database.Execute("UPDATE daybook_tables.waiting SET due = true WHERE obstacle = ANY ($1) AND NOT due",
                          {batch.changed.text()});
}

// Triggers can raise any SQLSTATE, so this lists the classes that are not about a row's data.
bool IsAboutData(const absl::Status& error) {
  if (absl::IsInvalidArgument(error)) return true;
  const std::string kind = postgres::SqlStateOf(error).substr(0, 2);
  if (postgres::IsFromFunction(error) && (kind == "0A" || kind == "3F" || kind == "42")) return true;
  const auto others = {"", "08", "0A", "25", "3F", "40", "42", "53", "55", "57", "58", "XX"};
  return !absl::c_linear_search(others, kind);
}

}  // namespace

Values TargetOf(const Link& link) {
  const Mapping& parent = link.parent->second;
  if (parent.exists()) return parent.target;
  if (parent.change == nullptr || parent.change->values.empty()) return {};
  return link.reference->parent->Pick(link.reference->to, parent.change->values);
}

std::vector<const Values*> ValuesOf(const Changes& changes) {
  std::vector<const Values*> rows;
  for (const Change* change : changes) rows.push_back(&change->values);
  return rows;
}

std::string Change::CellsJson() const {
  Cells named;
  for (const std::size_t index : present) named[table->columns[index].source.name()] = cells[index];
  return Json(named);
}

void Change::Translate() {
  Values next = cells;
  TranslateLooseKeys(*this, next);
  const auto assign = [&](const Columns& columns, const Values& target) {
    for (std::size_t i = 0; i < target.size(); ++i) {
      if (table->columns[columns[i]].Canonical(next[columns[i]]) != target[i]) next[columns[i]] = target[i];
    }
  };
  // Where references share a column, the first one decides.
  for (auto link = links.rbegin(); link != links.rend(); ++link) assign(link->reference->columns, TargetOf(*link));
  for (std::size_t i = 0; i < serials.size(); ++i) {
    if (serials[i] != nullptr) assign({table->serials[i]}, serials[i]->second.target);
  }
  for (const auto& [column, value] : mapping().overrides) {
    if (const auto index = table->Find(column)) next[*index] = value;
  }
  TranslateTree(*this, next);
  if (mapping().exists()) assign(table->key, mapping().target);
  values = std::move(next);
}

Change& Batch::Add(Change change) {
  const Table& table = *change.table;
  change.entry = &keys.Request(NameOf(change.source, table, table.key, table.Pick(table.key, change.cells)));
  Change*& known = change.mapping().change;
  if (known == nullptr) return *(known = &changes.emplace_back(std::move(change)));
  if (!change.is_retry) *known = std::move(change);
  return *known;
}

absl::Status Batch::AddWaiting(const postgres::Array& names) {
  if (names.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, database.Query("SELECT name, cells, reason = 'parent' AND obstacle IS NULL "
                                                           "FROM daybook_tables.waiting WHERE name = ANY ($1)",
                                                           {names.text()}));
  for (int row = 0; row < rows.size(); ++row) {
    const Values name = ParseValues(rows.text(row, 0));
    if (name.size() < 3 || !name[0] || !schema.contains(name[1].value_or(""))) {
      return absl::DataLossError("daybook_tables.waiting has a row that is not in the plan: " + *rows.value(row, 0));
    }
    const Table& table = schema.at(*name[1]);
    Change change{.table = &table,
                  .source = *name[0],
                  .cells = table.RowWithKey({name.begin() + 2, name.end()}),
                  .is_deleted = rows.is_null(row, 1),
                  .is_retry = true,
                  .was_provisional = rows.flag(row, 2)};
    for (auto& [column, value] : ParseCells(rows.text(row, 1))) {
      if (const auto index = table.Find(column)) change.cells[change.present.emplace_back(*index)] = std::move(value);
    }
    Add(std::move(change));
  }
  return absl::OkStatus();
}

absl::Status Batch::AddDue() {
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, database.Query(kDueSql, {absl::StrCat(kBatchRows)}));
  postgres::Array names;
  std::size_t bytes = 0;
  for (int row = 0; row < rows.size() && bytes < kBatchBytes; ++row) {
    names.Add(rows.text(row, 0));
    bytes += static_cast<std::size_t>(rows.number(row, 1));
  }
  return AddWaiting(names);
}

absl::Status Batch::LoadKeys() {
  for (std::size_t i = loaded; i < changes.size(); ++i) {
    if (!changes[i].is_deleted) RequestKeys(changes[i], keys);
  }
  DAYBOOK_RETURN_IF_ERROR(keys.Load(database));
  DAYBOOK_RETURN_IF_ERROR(LinkFoldedKeys(*this));
  for (; loaded < changes.size(); ++loaded) {
    Change& change = changes[loaded];
    const auto is_overridden = [&](std::size_t index) {
      return change.mapping().overrides.contains(change.table->columns[index].source.name());
    };
    std::erase_if(change.links,
                  [&](const Link& link) { return absl::c_all_of(link.reference->columns, is_overridden); });
    DAYBOOK_RETURN_IF_ERROR(LinkLooseKeys(*this, change));
    LinkTree(*this, change);
  }
  return keys.Load(database);
}

absl::Status Batch::Apply() {
  DAYBOOK_RETURN_IF_ERROR(LoadCycles(*this));
  for (Change& change : changes) {
    if (!change.table->problems.empty()) change.wait = {kRejected, std::nullopt, change.table->problems.front()};
    WatchOverrides(change);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::string enable_triggers, DisableTriggers(*this));
  // Deletions come first, because they free unique values.
  DAYBOOK_RETURN_IF_ERROR(DeleteRows(*this));
  DAYBOOK_RETURN_IF_ERROR(WriteRows(*this));
  DAYBOOK_RETURN_IF_ERROR(CountChildrenOfRoots(*this));
  if (!enable_triggers.empty()) DAYBOOK_RETURN_IF_ERROR(database.Execute(enable_triggers));
  DAYBOOK_RETURN_IF_ERROR(SaveWaiting(*this));
  DAYBOOK_RETURN_IF_ERROR(SaveProvisional(*this));
  DAYBOOK_RETURN_IF_ERROR(WakeFoldedKeys(*this));
  return keys.Save(database);
}

absl::Status Batch::Attempt(absl::FunctionRef<absl::Status()> statements, absl::Status& refusal) {
  DAYBOOK_RETURN_IF_ERROR(database.Execute("SAVEPOINT attempt"));
  refusal = statements();
  if (refusal.ok()) return database.Execute("RELEASE attempt");
  return IsAboutData(refusal) ? database.Execute("ROLLBACK TO attempt; RELEASE attempt") : refusal;
}

// This is Tarjan's algorithm for strongly connected components. A chain of rows can be too long for recursion.
std::vector<Changes> SortByDependency(const Changes& changes, absl::FunctionRef<Changes(Change&)> dependencies) {
  struct Visit {
    std::size_t index;  // in `open`
    std::size_t low;
    Changes remaining;
  };
  constexpr std::size_t kGrouped = std::numeric_limits<std::size_t>::max();
  absl::flat_hash_map<Change*, std::size_t> indexes;
  std::vector<Changes> groups;
  Changes open;
  std::vector<Visit> path = {{kGrouped, 0, {changes.rbegin(), changes.rend()}}};
  while (path.size() > 1 || !path.back().remaining.empty()) {
    Visit& visit = path.back();
    if (!visit.remaining.empty()) {
      Change* const next = visit.remaining.back();
      visit.remaining.pop_back();
      const auto [known, is_new] = indexes.try_emplace(next, open.size());
      visit.low = std::min(visit.low, known->second);
      if (!is_new) continue;
      path.push_back({open.size(), open.size(), dependencies(*next)});
      open.push_back(next);
      continue;
    }
    const std::size_t low = visit.low;
    if (low == visit.index) {
      for (Change* member : groups.emplace_back(open.begin() + static_cast<std::ptrdiff_t>(low), open.end()))
        indexes[member] = kGrouped;
      open.resize(low);
    }
    path.pop_back();
    path.back().low = std::min(path.back().low, low);
  }
  return groups;
}

Changes Unblocked(std::span<const Changes> groups, absl::FunctionRef<Wait(Change&)> obstacle) {
  const auto must_wait = [&](Change* change) {
    if (!change->waits()) change->wait = obstacle(*change);
    return change->waits();
  };
  Changes remaining;
  for (Changes group : groups) {
    // Alternating directions let an obstacle spread along a ring in few passes.
    while (std::erase_if(group, must_wait) > 0) std::ranges::reverse(group);
    remaining.insert(remaining.end(), group.begin(), group.end());
  }
  return remaining;
}

absl::Status Bisect(std::span<const Changes> groups,
                    absl::FunctionRef<absl::StatusOr<bool>(std::span<const Changes>)> attempt) {
  if (groups.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_done, attempt(groups));
  if (is_done || groups.size() == 1) return absl::OkStatus();
  constexpr std::size_t kParts = 8;  // wastes fewer statements than halving if many rows fail
  const std::size_t step = (groups.size() + kParts - 1) / kParts;
  for (std::size_t first = 0; first < groups.size(); first += step) {
    DAYBOOK_RETURN_IF_ERROR(Bisect(groups.subspan(first, std::min(step, groups.size() - first)), attempt));
  }
  return absl::OkStatus();
}

}  // namespace tables::apply
