#ifndef DAYBOOK_PROJECTION_INTERNAL_PARTIAL_PROGRESS_H_
#define DAYBOOK_PROJECTION_INTERNAL_PARTIAL_PROGRESS_H_

#include "daybook/base/reason.h"
#include "daybook/projection/projector.h"

namespace daybook::projection::internal {

// Returns whether a read model has caught up in all partitions that were reachable when its status was taken.
inline bool HasAllReachable(const ProjectionStatus& status) {
  return status.caught_up || ReasonOf(status.waiting) == "PARTITION_UNAVAILABLE";
}

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PARTIAL_PROGRESS_H_
