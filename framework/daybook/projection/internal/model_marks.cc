#include "daybook/projection/internal/model_marks.h"

#include <memory>
#include <string_view>

#include "daybook/base/status.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/keys.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::projection::internal {

absl::StatusOr<std::vector<ModelMark>> ReadModelMarks(store::KeyValue& read_models) {
  std::vector<ModelMark> marks;
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> names, StoredModelNames(read_models));
  for (const std::string& name : names) {
    DAYBOOK_ASSIGN_OR_RETURN(const ReadModel model, ReadModel::Open(read_models, name));
    const std::unique_ptr<store::KeyValueCursor> rows = model.ScanPrefix(kCheckpointKey);
    while (rows->Next().value_or(false)) {
      const absl::StatusOr<Checkpoint> checkpoint = DecodeCheckpoint(rows->value());
      if (!checkpoint.ok() || checkpoint->position == Position()) continue;
      std::size_t partition = 0;
      for (const char byte : rows->key().substr(kCheckpointKey.size())) {
        partition = partition << 8U | static_cast<unsigned char>(byte);
      }
      marks.push_back({name, partition, {checkpoint->position, checkpoint->tip}});
    }
  }
  return marks;
}

absl::StatusOr<Position> TotalPosition(const ReadModel& model) {
  std::uint64_t total = 0;
  for (const auto rows = model.ScanPrefix(kCheckpointKey);;) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, rows->Next());
    if (!more) return Position(total);
    DAYBOOK_ASSIGN_OR_RETURN(const Checkpoint checkpoint, DecodeCheckpoint(rows->value()));
    total += checkpoint.position.value();
  }
}

bool LacksLocalRows(const ReadModel& model) {
  for (const auto rows = model.ScanPrefix(kCheckpointKey); rows->Next().value_or(false);) {
    const absl::StatusOr<Checkpoint> checkpoint = DecodeCheckpoint(rows->value());
    if (checkpoint.ok() && checkpoint->local_until) return true;
  }
  return false;
}

bool HasStatesAsRows(store::KeyValue& read_models, const std::string& name) {
  const absl::StatusOr<ReadModel> model = ReadModel::Open(read_models, name);
  if (!model.ok()) return false;
  const std::optional<std::string> row = model->Get(kCheckpointKey).value_or(std::nullopt);
  const auto checkpoint = DecodeCheckpoint(row.value_or(""));
  return checkpoint.ok() && checkpoint->has_states_in_rows;
}

std::string RebuildRequestFile(const std::string& data_dir, const std::string& name) {
  return data_dir + "/" + store::internal::kReadModelsFolder + "/REBUILD-" + name;
}

std::string RemovedModelFile(const std::string& data_dir, const std::string& name) {
  return data_dir + "/" + store::internal::kReadModelsFolder + "/REMOVED-" + name;
}

}  // namespace daybook::projection::internal
