#include "daybook/projection/internal/model_origin.h"

#include <optional>
#include <string>

#include "daybook/base/status.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"

namespace daybook::projection {

absl::StatusOr<bool> IsBuiltFromOwnLog(const ReadModel& model) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, model.Get(internal::kCheckpointKey));
  if (!row) return false;
  DAYBOOK_ASSIGN_OR_RETURN(const internal::Checkpoint checkpoint, internal::DecodeCheckpoint(*row));
  return checkpoint.position != Position() && checkpoint.cursor.empty();
}

}  // namespace daybook::projection
