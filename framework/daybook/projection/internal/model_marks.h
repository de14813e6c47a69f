#ifndef DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_
#define DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/projection/read_model.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

using store::internal::ModelMark;

// The marks of all stored read models that have applied an event. It writes nothing. A damaged checkpoint is left out:
// its projection reports it. Thread safety: from any thread.
absl::StatusOr<std::vector<ModelMark>> ReadModelMarks(store::KeyValue& read_models);

// Returns the sum of a read model's positions in all partitions. kDataLoss: a checkpoint is damaged.
absl::StatusOr<Position> TotalPosition(const ReadModel& model);

// Returns whether it is a to-do list that lacks the rows of some partition, because it was written with --copies.
bool LacksLocalRows(const ReadModel& model);

// Returns whether each stored row is the state of the stream with the row's key.
bool HasStatesAsRows(store::KeyValue& read_models, const std::string& name);

// Returns the path of the empty file that makes the next start rebuild a read model.
std::string RebuildRequestFile(const std::string& data_dir, const std::string& name);
// Returns the path of the empty file that tells the next start that a tool has removed the model's rows.
std::string RemovedModelFile(const std::string& data_dir, const std::string& name);

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_MODEL_MARKS_H_
