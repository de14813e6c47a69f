#include "consolidation/apply/folded_keys.h"

#include <algorithm>

#include "daybook/base/status.h"

namespace tables::apply {
namespace {

// citext compares with lower() in the database's collation.
constexpr char kFoldedIndexesSql[] = R"(
CREATE INDEX keys_folded ON daybook_tables.keys (lower(name COLLATE "default") COLLATE "C");
CREATE INDEX waiting_folded ON daybook_tables.waiting (lower(obstacle COLLATE "default") COLLATE "C");
UPDATE daybook_tables.waiting SET due = true WHERE reason = 'parent')";

constexpr char kSpellingsSql[] = R"(
SELECT n - 1, name, target FROM unnest($1::text[]) WITH ORDINALITY AS given(spelling, n), LATERAL (
  SELECT name, target FROM daybook_tables.keys
  WHERE lower(name COLLATE "default") COLLATE "C" = lower(spelling) AND state <> 'r' OFFSET 0) found)";

constexpr char kWakeSpellingsSql[] = R"(
UPDATE daybook_tables.waiting SET due = true WHERE NOT due AND reason = 'parent'
  AND lower(obstacle COLLATE "default") COLLATE "C" = ANY (lower($1)::text[]))";

bool IsCitext(const Column& column) {
  return column.source.sql_type() == "citext" || column.source.sql_type().ends_with(".citext");
}

bool IgnoresCase(const Reference& reference) {
  return std::ranges::any_of(reference.to,
                             [&](std::size_t index) { return IsCitext(reference.parent->columns[index]); });
}

bool HasFoldedKeys(const Schema& schema) {
  return std::ranges::any_of(
      schema, [](const auto& entry) { return std::ranges::any_of(entry.second.references, IgnoresCase); });
}

// Returns the target in the child's spelling, or nothing if the names differ where case matters.
Values Respell(const Link& link, std::string_view name, Values target) {
  if (ParseValues(name).at(1) != ParseValues(link.parent->first).at(1)) return {};
  const Values wanted = KeyIn(link.parent->first);
  const Values found = KeyIn(name);
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (wanted[i] != found[i] && !IsCitext(link.reference->parent->columns[link.reference->to[i]])) return {};
    if (target[i] == found[i]) target[i] = wanted[i];
  }
  return target;
}

}  // namespace

absl::Status IndexFoldedKeys(Connection& database, const Schema& schema) {
  if (!HasFoldedKeys(schema)) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto index, database.Query("SELECT to_regclass('daybook_tables.keys_folded')"));
  return index.is_null(0, 0) ? database.Execute(kFoldedIndexesSql) : absl::OkStatus();
}

absl::Status LinkFoldedKeys(Batch& batch) {
  std::vector<Link*> links;
  postgres::Array names;
  for (std::size_t i = batch.loaded; i < batch.changes.size(); ++i) {
    for (Link& link : batch.changes[i].links) {
      if (!link.parent->second.exists() && IgnoresCase(*link.reference))
        names.Add(links.emplace_back(&link)->parent->first);
    }
  }
  if (links.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(const auto rows, batch.database.Query(kSpellingsSql, {names.text()}));
  for (int row = 0; row < rows.size(); ++row) {
    Link& link = *links[static_cast<std::size_t>(rows.number(row, 0))];
    const Values target = Respell(link, rows.text(row, 1), ParseValues(rows.text(row, 2)));
    if (!target.empty())
      link.parent = &batch.spellings.emplace_back(link.parent->first, Mapping{Mapping::kWritten, target});
  }
  return absl::OkStatus();
}

absl::Status WakeFoldedKeys(Batch& batch) {
  if (batch.changed.empty() || !HasFoldedKeys(batch.schema)) return absl::OkStatus();
  return batch.database.Execute(kWakeSpellingsSql, {batch.changed.text()});
}

}  // namespace tables::apply
