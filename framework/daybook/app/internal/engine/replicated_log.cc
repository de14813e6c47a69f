#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/engine/stored_log.h"
#include "daybook/app/internal/startup/model_lineage.h"
#include "daybook/base/status.h"
#include "daybook/runtime/stored_tags.h"

namespace daybook::app::internal {
namespace {

// Read models and process managers need the events of all partitions.
absl::Status CheckNeeds(const ServiceParts& parts, const SharedLog& log) {
  if (log.has_all_partitions()) return absl::OkStatus();
  std::vector<std::string> models;
  for (const ModelPart& model : parts.models) {
    if (model.is_external) continue;  // each partition's leader writes its share
    if (!model.is_wanted || model.is_wanted()) models.push_back(model.name);
  }
  if (models.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "--copies lets this instance keep only some partitions, but the service has read models or process managers (",
      absl::StrJoin(models, ", "),
      "), which need the events of all partitions. Start it without --copies. To keep fewer replicas, run separate "
      "command-only instances, without read models, in the same cluster, and only if it has no process managers"));
}

class ReplicatedLog final : public StoredLog {
 public:
  explicit ReplicatedLog(std::shared_ptr<SharedLog> cluster) : cluster_(std::move(cluster)) {}

  Kind kind() const override { return Kind::kReplicated; }
  bool has_whole_log() const override { return cluster_->has_all_partitions(); }

  absl::Status Open(ServiceParts& parts, const EngineOptions& options, History& history) override {
    DAYBOOK_RETURN_IF_ERROR(CheckNeeds(parts, *cluster_));
    if (options.prepare_shared_log) options.prepare_shared_log(*cluster_);
    opened_.events = cluster_->MakeStores();
    return StoredLog::Open(parts, options, history);
  }
  absl::Status Start(const bus::CommandRouter& router) override { return cluster_->Start(router); }
  void Leave() override { cluster_->Leave(); }
  void StopSharing(absl::Duration grace) override { cluster_->Stop(grace); }

 private:
  absl::Status OpenDirectory(const EngineOptions& options) override {
    DAYBOOK_ASSIGN_OR_RETURN(folders_, EventLogsIn(options.data_dir, options.partitions));
    DAYBOOK_ASSIGN_OR_RETURN(opened_.directory, OpenDataDirectory(options.data_dir, folders_, IfNew(options)));
    if (opened_.events.front() != nullptr) return absl::OkStatus();  // the cluster has made the stores
    // The journal has everything, so a replica needs no sync, and may be missing.
    DAYBOOK_RETURN_IF_ERROR(OpenLogs(Logs::kExisting, store::Durability::kUnsynced, options));
    DAYBOOK_RETURN_IF_ERROR(OpenLogs(Logs::kMissing, store::Durability::kUnsynced, options));
    return CheckLog(LongestEnd(), IfNew(options), opened_.directory);
  }

  absl::StatusOr<runtime::Partition*> StartPartitions(const ServiceParts& parts, const EngineOptions& /*options*/,
                                                      runtime::PartitionOptions each, History& /*history*/) override {
    each.prepare_term = runtime::TagAtTakeover(TaggedCategoriesOf(parts));
    DAYBOOK_ASSIGN_OR_RETURN(runtime::Partition* const all, cluster_->Open(each, logs()));
    if (!has_whole_log()) return all;  // no read model runs here
    // The replicas are up to date now. An instance in conflict exits, and leaves its share of the work to the others.
    DAYBOOK_RETURN_IF_ERROR(CheckModelLineage(parts, *opened_.read_models, opened_.events, opened_.directory.path));
    return all;
  }

  const std::shared_ptr<SharedLog> cluster_;
};

}  // namespace

std::unique_ptr<LogBackend> NewReplicatedLog(std::shared_ptr<SharedLog> cluster) {
  return std::make_unique<ReplicatedLog>(std::move(cluster));
}

}  // namespace daybook::app::internal
