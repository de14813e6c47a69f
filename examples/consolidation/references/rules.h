// A plan's loose references, types, trees and decisions on uniqueness.
#ifndef DAYBOOK_CONSOLIDATION_REFERENCES_RULES_H_
#define DAYBOOK_CONSOLIDATION_REFERENCES_RULES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// The digits of a materialized path.
inline constexpr char kPathDigits[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ";

// Record the entries of --references, --trees, --unique and --types. `schema` has the source's foreign keys.
void AddReferenceRule(const v1::Plan& schema, v1::Table& table, const v1::Column& column, const std::string& path,
                      const std::string& target);
absl::Status AddTreeRule(v1::Table& table, const std::string& column, const std::string& rule);
absl::Status AddUniqueRule(v1::Table& table, const std::string& column, const std::string& rule);
absl::Status AddTypeRules(v1::Plan& plan, const std::vector<std::string>& entries);

// Qualifies the names of tables, and appends what is wrong.
void CheckReferenceRules(v1::Plan& plan, std::vector<std::string>& problems);

// Returns the foreign key that consists of this column, or nullptr.
const v1::Reference* ForeignKeyOf(const v1::Table& table, const std::string& column);

// Returns whether a type that `before` could translate has another table in `after`.
bool HasChangedTypes(const v1::Plan& before, const v1::Plan& after);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_REFERENCES_RULES_H_
