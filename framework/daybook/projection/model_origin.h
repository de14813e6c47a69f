#ifndef DAYBOOK_PROJECTION_MODEL_ORIGIN_H_
#define DAYBOOK_PROJECTION_MODEL_ORIGIN_H_

#include "absl/status/statusor.h"
#include "daybook/projection/read_model.h"

namespace daybook::projection {

// Whether the model has taken events from an event store of its own process. False if it reads topics, or has no events
// yet. Of several partitions, it looks at the first. kDataLoss: the checkpoint is damaged.
//
// Thread safety: from any thread.
absl::StatusOr<bool> IsBuiltFromOwnLog(const ReadModel& model);

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_MODEL_ORIGIN_H_
