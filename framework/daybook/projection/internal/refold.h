#ifndef DAYBOOK_PROJECTION_INTERNAL_REFOLD_H_
#define DAYBOOK_PROJECTION_INTERNAL_REFOLD_H_

#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "google/protobuf/message.h"

namespace daybook::projection::internal {

// Returns a stream's state at a revision, as this program folds it from the stored events.
using Refold = std::function<absl::StatusOr<std::unique_ptr<google::protobuf::Message>>(Revision)>;

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_REFOLD_H_
