#ifndef DAYBOOK_PROJECTION_INTERNAL_STORED_STATE_H_
#define DAYBOOK_PROJECTION_INTERNAL_STORED_STATE_H_

#include "absl/status/statusor.h"
#include "daybook/projection/internal/refold.h"
#include "daybook/projection/internal/typed_body.h"
#include "daybook/projection/read_model.h"

namespace daybook::projection::internal {

// Implements Rebuilds::HasOtherState for a snapshot of the body's table. Thread safety: from any thread.
absl::StatusOr<bool> DiffersFromRefold(const ReadModel& snapshot, const ProjectionBody& body, const StreamId& stream,
                                       const google::protobuf::Message& empty, const Refold& refold);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_STORED_STATE_H_
