// Guesses the rules that an application could have without a constraint. Each says that certain rows are unique.
#ifndef DAYBOOK_CONSOLIDATION_APPLY_IMPLIED_RULES_H_
#define DAYBOOK_CONSOLIDATION_APPLY_IMPLIED_RULES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "consolidation/apply/schema.h"

namespace tables::apply {

// Among the rows with `condition` and the same scope, no two have the same `value`. The SQL calls the table t.
struct ImpliedRule {
  // kName is a column that is named like an identifier. For kValue, only the values suggest one.
  enum Kind : std::uint8_t { kRoot, kFlag, kOnlyRow, kReference, kName, kValue };

  Kind kind = kName;
  std::size_t column = 0;  // names the rule in --unique
  std::string condition;
  std::string value = {};      // "" if there is only one such row
  bool is_recognized = false;  // it is more than a guess from the data
  bool ignores_case = false;
};

// Returns the rules that the plan does not rule out.
std::vector<ImpliedRule> ImpliedRulesOf(const Table& table);

// Returns the columns within whose values a rule could hold, such as site_id.
Columns ScopesOf(const Table& table, const ImpliedRule& rule);
// Returns the SQL for a row's scope. The scope of a materialized path is its parent.
std::string ScopeSql(const Table& table, std::size_t column);
// Returns the scope that the plan gives a rule, or nothing.
Columns DeclaredScope(const Table& table, const ImpliedRule& rule);

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_IMPLIED_RULES_H_
