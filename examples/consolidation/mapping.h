#ifndef DAYBOOK_CONSOLIDATION_MAPPING_H_
#define DAYBOOK_CONSOLIDATION_MAPPING_H_

#include "absl/status/statusor.h"
#include "daybook/capture/capture.h"
#include "tables/v1/plan.pb.h"

namespace tables {

// Describes the tables of a checked plan to the gateway. Each row becomes the commands of one Row aggregate.
absl::StatusOr<daybook::capture::Database> DatabaseOf(const v1::Plan& plan);

}  // namespace tables

#endif  // DAYBOOK_CONSOLIDATION_MAPPING_H_
