#ifndef DAYBOOK_CONSOLIDATION_REVIEW_H_
#define DAYBOOK_CONSOLIDATION_REVIEW_H_

#include <string>

#include "absl/status/statusor.h"
#include "consolidation/postgres.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// Describes everything in a source that is not simply copied, with the user's choices. `schema` is from ReadSchema.
// It reads the bounds of the renumbered keys, and adds those below 1 to the plan.
absl::StatusOr<std::string> Review(postgres::Connection& source, const v1::Plan& schema, v1::Plan& plan);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_REVIEW_H_
