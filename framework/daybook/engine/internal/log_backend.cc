#include "daybook/engine/internal/log_backend.h"

#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::app::internal {

NewDirectory LogBackend::IfNew(const EngineOptions& options) {
  if (options.needs_init && options.external_events.sources.empty()) return NewDirectory::kNeedsInit;
  return options.must_exist ? NewDirectory::kRefuse : NewDirectory::kCreate;
}

runtime::PartitionOptions LogBackend::PartitionOptionsOf(const EngineOptions& options) {
  runtime::PartitionOptions each = options.partition;
  each.outcome_retention = options.outcome_retention;
  each.clock = options.clock;
  each.ids = options.ids;
  each.state_cache_bytes_max /= options.partitions;
  each.spill_bytes_max /= options.partitions;
  return each;
}

absl::Status LogBackend::OpenReadModels(const EngineOptions& options) {
  if (opened_.directory.path.empty() || options.hooks.log_only) {
    opened_.read_models = store::NewMemoryKeyValue();
    return absl::OkStatus();
  }
  store::RocksKeyValueOptions models;
  models.path = opened_.directory.path + "/" + store::internal::kReadModelsFolder;
  models.block_cache_bytes = options.read_model_cache_bytes_max;
  DAYBOOK_ASSIGN_OR_RETURN(opened_.read_models, store::OpenRocksKeyValue(models));
  opened_.stores.push_back({.folder = store::internal::kReadModelsFolder, .rows = opened_.read_models.get()});
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
