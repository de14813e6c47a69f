// Finds the harm that a decision with `resolve --set` can do later, or elsewhere.
#ifndef DAYBOOK_CONSOLIDATION_APPLY_OVERRIDES_H_
#define DAYBOOK_CONSOLIDATION_APPLY_OVERRIDES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "consolidation/apply/batch.h"

namespace tables::apply {

// Remembers the source's values of the decided columns, and marks those that have changed.
void WatchOverrides(Change& change);
// Records a column's value before --set replaces it. `row` is the destination's row, or empty if there is none.
void WatchNewOverride(const Change& change, std::size_t column, const Values& row);
// Returns the decided columns that the source has changed since the decision. `change` is the source's whole row.
Columns OutdatedOverrides(const Change& change);

// Applications create Django permissions for single objects, such as access_support for the queue "support". They merge
// with their namesakes, so their holders get the other source's object, even if a decision renames it.
class SharedPermissions {
 public:
  static absl::StatusOr<SharedPermissions> Read(Connection& destination, const Schema& schema);

  // Returns why a row's decision leaves it with another row's permission, or "".
  std::string ProblemOf(const Change& change) const;

 private:
  struct Permission {
    std::string table;
    std::string codename;
  };

  std::vector<Permission> permissions_;
};

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_OVERRIDES_H_
