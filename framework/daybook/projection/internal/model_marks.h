#ifndef DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_
#define DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// The last event that a read model has applied from the log of one partition.
struct ModelMark {
  std::string model;
  std::size_t partition = 0;
  store::internal::LogMark mark;
};

// The marks of all stored read models that have applied an event. It writes nothing. A damaged checkpoint is left out:
// its projection reports it. Thread safety: from any thread.
absl::StatusOr<std::vector<ModelMark>> ReadModelMarks(store::KeyValue& read_models);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_
