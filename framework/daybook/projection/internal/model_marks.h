#ifndef DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_
#define DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_

#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/internal/model_mark.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

using store::internal::ModelMark;

// The marks of all stored read models that have applied an event. It writes nothing. A damaged checkpoint is left out:
// its projection reports it. Thread safety: from any thread.
absl::StatusOr<std::vector<ModelMark>> ReadModelMarks(store::KeyValue& read_models);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_
