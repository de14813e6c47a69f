#ifndef DAYBOOK_PROJECTION_INTERNAL_MODEL_ORIGIN_H_
#define DAYBOOK_PROJECTION_INTERNAL_MODEL_ORIGIN_H_

#include "absl/status/statusor.h"
#include "daybook/projection/read_model.h"

namespace daybook::projection {

// Returns whether the read model was built from its own program's event store. Returns false if it reads topics, or has
// no events yet. With several partitions, only the first is checked. kDataLoss: the checkpoint is damaged.
//
// Thread safety: from any thread.
absl::StatusOr<bool> IsBuiltFromOwnLog(const ReadModel& model);

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_INTERNAL_MODEL_ORIGIN_H_
