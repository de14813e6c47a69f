#include "consolidation/apply/duplicates.h"

#include <cstdint>
#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "consolidation/apply/implied_rules.h"
#include "consolidation/apply/nested_sets.h"
#include "daybook/base/status.h"

namespace tables::apply {
namespace {

// Most guesses are wrong, and a table's first rows already show that.
constexpr char kFirstRows[] = "1000";
constexpr char kAllRows[] = "ALL";
// Fewer values are unique by chance, so they suggest no rule without a telling name.
constexpr int kValuesMin = 10;
constexpr int kScopesTriedMax = 500;

constexpr char kRepeatsSql[] = R"(
SELECT FROM (SELECT $1 FROM $0 t WHERE $2 LIMIT $3) chosen GROUP BY $4 HAVING count(*) > 1 LIMIT 1)";

// Returns the number of groups with duplicates, whether rows that are not from the sources in $$2 repeat among
// themselves, and two rows of the first group. The destination's own rows have the origin ''.
constexpr char kGroupsSql[] = R"(
WITH mapped AS MATERIALIZED (
  SELECT source, source_key, destination_key FROM daybook_tables.key_map WHERE table_name = $$1 AND NOT same_as
), chosen AS (
  SELECT $1, coalesce(m.source, '') AS origin, $5 AS label
  FROM $0 t LEFT JOIN mapped m ON $4 WHERE $2
), groups AS (
  SELECT min(label) AS one, max(label) AS other, count(*) FILTER (WHERE origin <> ALL ($$2)) >
    count(DISTINCT origin) FILTER (WHERE origin <> ALL ($$2)) AS refutes
  FROM chosen GROUP BY $3 HAVING count(*) > 1)
SELECT count(*) OVER (), bool_or(refutes) OVER (), one, other FROM groups ORDER BY one LIMIT 1)";

constexpr char kSetAdvice[] = "in its source, or with resolve --set --force";

// What to say about a broken rule.
struct Wording {
  std::string rule;
  std::string remedy;
};

Wording WordingOf(const Table& table, const ImpliedRule& rule) {
  switch (rule.kind) {
    case ImpliedRule::kRoot:
      if (table.planned.tree().step_length() > 0) {
        return {"a single root",
                absl::StrCat("Merge into a new destination with the tree rule branches:",
                             table.planned.tree().step_length(), ", and join the roots with resolve --same_as")};
      }
      if (ParentReference(table) == nullptr)
        return {"a single root", "Roots without a parent column cannot be joined, so skip the table"};
      return {"a single root", absl::StrCat("Move one root below the other with resolve --force --set=",
                                            table.columns[ParentReference(table)->columns.front()].source.name(),
                                            "=ROW", table.tree_column ? ", and let the application rebuild it" : "")};
    case ImpliedRule::kFlag:
      return {"a single row with this flag", absl::StrCat("Clear one flag ", kSetAdvice)};
    case ImpliedRule::kOnlyRow:
      return {"a single row", "Skip the table, or merge into a new destination with --keys=TABLE=keep for it"};
    default:
      return {rule.ignores_case ? "unique values, ignoring case and outer spaces" : "unique values",
              absl::StrCat("Change one value ", kSetAdvice, ", or merge equal rows into a new destination")};
  }
}

// Judges one rule of one table.
class Judge {
 public:
  Judge(Connection& destination, std::map<std::string, Connection>& sources, const Table& table,
        const ImpliedRule& rule)
      : destination_(destination), sources_(sources), table_(table), rule_(rule) {}

  // Returns the description of the widest scope in which the rule is broken, or "".
  absl::StatusOr<std::string> Run() {
    const Columns declared = DeclaredScope(table_, rule_);
    is_declared_ = !declared.empty();
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_values, HasEnoughValues());
    if (!has_values) return "";
    DAYBOOK_ASSIGN_OR_RETURN(const Verdict whole, Try(declared));
    if (whole == kNoRule && !is_declared_) DAYBOOK_RETURN_IF_ERROR(SearchScopes());
    return text_;
  }

 private:
  enum Verdict : std::uint8_t { kHolds, kNoRule, kBroken };

  // A scope that is too wide for the rule, and the columns that could narrow it.
  struct WideScope {
    Columns columns;
    Columns additions;
  };

  // The SQL of the values that rows must not share, with the names v0, v1 and so on.
  struct Grouping {
    std::string values;
    std::string names;
  };

  Grouping GroupingOf(const Columns& scope) const {
    Grouping grouping{(rule_.value.empty() ? "0" : rule_.value) + " AS v0", "v0"};
    for (std::size_t i = 0; i < scope.size(); ++i) {
      absl::StrAppend(&grouping.values, ", ", ScopeSql(table_, scope[i]), " AS v", i + 1);
      absl::StrAppend(&grouping.names, ", v", i + 1);
    }
    return grouping;
  }

  absl::StatusOr<bool> Repeats(Connection& database, const Grouping& by, const char* rows) const {
    DAYBOOK_ASSIGN_OR_RETURN(const auto found, database.Query(absl::Substitute(kRepeatsSql, table_.sql, by.values,
                                                                               rule_.condition, rows, by.names)));
    return found.size() > 0;
  }

  absl::StatusOr<bool> HasEnoughValues() const {
    if (rule_.kind != ImpliedRule::kValue) return true;
    const std::string sql =
        absl::StrCat("SELECT FROM ", table_.sql, " t WHERE ", rule_.condition, " OFFSET ", kValuesMin - 1, " LIMIT 1");
    for (auto& [name, source] : sources_) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto found, source.Query(sql));
      if (found.size() > 0) return true;
    }
    return false;
  }

  // A declared rule needs no evidence, but it declares nothing about case.
  bool NeedsEvidence() const { return !is_declared_ || rule_.ignores_case; }

  absl::StatusOr<bool> IsRefuted(const Grouping& by, const char* rows) const {
    if (!NeedsEvidence()) return false;
    for (auto& [name, source] : sources_) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool repeats, Repeats(source, by, rows));
      if (repeats) return true;
    }
    return false;
  }

  absl::StatusOr<postgres::Result> ReadGroups(const Grouping& by) const {
    postgres::Array verified;
    for (const auto& [name, source] : sources_) verified.Add(name);
    return destination_.Query(absl::Substitute(kGroupsSql, table_.sql, by.values, rule_.condition, by.names,
                                               IsMappedRowSql(table_), RowLabelSql(table_)),
                              {table_.name, verified.text()});
  }

  absl::StatusOr<Verdict> Try(const Columns& scope) {
    const Grouping by = GroupingOf(scope);
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_refuted_early, IsRefuted(by, kFirstRows));
    if (is_refuted_early) return kNoRule;
    DAYBOOK_ASSIGN_OR_RETURN(const bool repeats, Repeats(destination_, by, kAllRows));
    if (!repeats) return kHolds;
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_refuted, IsRefuted(by, kAllRows));
    if (is_refuted) return kNoRule;
    DAYBOOK_ASSIGN_OR_RETURN(const auto groups, ReadGroups(by));
    if (groups.size() == 0) return kHolds;
    if (groups.flag(0, 1) && NeedsEvidence()) return kNoRule;
    text_ = Describe(scope, groups);
    return kBroken;
  }

  // If a source repeats a value within all these columns, it also repeats it within any subset.
  absl::StatusOr<bool> CanBeNarrowed(const WideScope& wide) const {
    if (wide.additions.empty()) return false;
    Columns narrowest = wide.columns;
    narrowest.insert(narrowest.end(), wide.additions.begin(), wide.additions.end());
    for (const char* rows : {kFirstRows, kAllRows}) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool is_refuted, IsRefuted(GroupingOf(narrowest), rows));
      if (is_refuted) return false;
    }
    return true;
  }

  // Tries wider scopes first. A rule that holds within a scope also holds within every narrower one.
  absl::Status SearchScopes() {
    int tried = 0;
    for (std::deque<WideScope> open = {{{}, ScopesOf(table_, rule_)}}; !open.empty(); open.pop_front()) {
      DAYBOOK_ASSIGN_OR_RETURN(const bool can_be_narrowed, CanBeNarrowed(open.front()));
      if (!can_be_narrowed) continue;
      std::vector<WideScope> narrower;
      for (const std::size_t addition : open.front().additions) {
        if (++tried > kScopesTriedMax) {
          text_ = absl::StrCat(Subject(),
                               ": it has too many possible scopes to check. Decide with plan --unique=", Subject(),
                               "=none, or =per:COLUMN");
          return absl::OkStatus();
        }
        Columns scope = open.front().columns;
        scope.push_back(addition);
        DAYBOOK_ASSIGN_OR_RETURN(const Verdict verdict, Try(scope));
        if (verdict == kBroken) return absl::OkStatus();
        if (verdict == kHolds) continue;
        for (WideScope& earlier : narrower) earlier.additions.push_back(addition);
        narrower.push_back({std::move(scope), {}});
      }
      open.insert(open.end(), narrower.begin(), narrower.end());
    }
    return absl::OkStatus();
  }

  std::string Subject() const { return table_.name + "." + table_.columns[rule_.column].source.name(); }

  std::string Describe(const Columns& scope, const postgres::Result& groups) const {
    const std::string subject = Subject();
    const std::string per = absl::StrJoin(
        scope, "+", [&](std::string* text, std::size_t index) { *text += table_.columns[index].source.name(); });
    const Wording wording = WordingOf(table_, rule_);
    return absl::StrCat(subject, per.empty() ? "" : " per ", per, ": ",
                        is_declared_ && !rule_.ignores_case ? "the plan asks for " : "each source has ", wording.rule,
                        ", unlike the destination. Cases: ", groups.value(0, 0).value_or(""), ", such as ",
                        groups.value(0, 2).value_or(""), ", and ", groups.value(0, 3).value_or(""), ". ",
                        wording.remedy, ". If the application allows this, decide with plan --unique=", subject,
                        "=none", ScopesOf(table_, rule_).empty() ? "" : ", or =per:COLUMN");
  }

  Connection& destination_;
  std::map<std::string, Connection>& sources_;
  const Table& table_;
  const ImpliedRule& rule_;
  bool is_declared_ = false;
  std::string text_;
};

}  // namespace

std::string IsMappedRowSql(const Table& table) {
  std::vector<std::string> matches;
  matches.reserve(table.key.size());
  for (const std::size_t index : table.key) {
    const Column& column = table.columns[index];
    matches.push_back(absl::StrCat("t.", column.sql, " = (m.destination_key ->> ", matches.size(), ")::", column.type));
  }
  return absl::StrJoin(matches, " AND ");
}

std::string RowLabelSql(const Table& table) {
  return absl::StrCat(
      R"(concat(m.source || ' ' || translate(m.source_key::text, '[]",', '') || ', which is ', 'row ', )",
      "concat_ws(' ', ", table.List(table.key, "t."), "))");
}

absl::StatusOr<std::vector<Duplicate>> FindDuplicates(Connection& destination,
                                                      std::map<std::string, Connection>& sources, const Table& table) {
  std::vector<Duplicate> found;
  for (const ImpliedRule& rule : ImpliedRulesOf(table)) {
    std::string subject = table.name + "." + table.columns[rule.column].source.name();
    if (!found.empty() && found.back().subject == subject) continue;
    DAYBOOK_ASSIGN_OR_RETURN(std::string text, Judge(destination, sources, table, rule).Run());
    if (!text.empty()) found.push_back({std::move(subject), std::move(text), rule.is_recognized});
  }
  return found;
}

}  // namespace tables::apply
