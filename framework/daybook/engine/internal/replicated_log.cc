#include <algorithm>
#include <utility>

#include "daybook/base/status.h"
#include "daybook/engine/internal/startup/model_lineage.h"
#include "daybook/engine/internal/stored_log.h"
#include "daybook/engine/internal/upgrade/tag_check.h"
#include "daybook/runtime/internal/stored_tags.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::app::internal {
namespace {

// The log knows where a process manager began, but it may be out of reach until this instance has joined its peers.
absl::Status CheckProcessStarts(const ServiceParts& parts, store::KeyValue& read_models) {
  const std::vector<std::string> tables = read_models.TableNames();
  for (const ModelPart& list : parts.models) {
    if (list.process.empty() || (list.is_wanted && !list.is_wanted())) continue;
    if (std::ranges::count(tables, list.name + ".now") == 0) continue;
    return absl::FailedPreconditionError("the process manager " + list.process +
                                         " began with From::kNow, so it cannot use From::kBeginning. Change it back");
  }
  return absl::OkStatus();
}

class ReplicatedLog final : public StoredLog {
 public:
  explicit ReplicatedLog(std::shared_ptr<SharedLog> cluster) : cluster_(std::move(cluster)) {}

  Kind kind() const override { return cluster_->has_all_partitions() ? Kind::kReplicated : Kind::kPartial; }
  bool IsLocal(PartitionId partition) const override { return !store::IsRemote(*opened_.events[partition.value()]); }
  absl::Status CheckReachable(PartitionId partition) const override {
    return store::CheckReachable(*opened_.events[partition.value()]);
  }
  bool RequestUpTo(const LogPlace& place) const override {
    store::EventStore& log = *opened_.events[place.partition.value()];
    if (store::MovableLog* const movable = store::MovableLog::Of(log)) movable->Expedite(place.position);
    return log.DurableWatermark() >= place.position;
  }
  SharedLog* cluster() const override { return cluster_.get(); }

  absl::Status Open(ServiceParts& parts, const EngineOptions& options, History& history) override {
    if (options.hooks.prepare_shared_log) options.hooks.prepare_shared_log(*cluster_);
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
    if (LongestEnd() == Position()) opened_.directory.is_new = true;
    return absl::OkStatus();
  }

  absl::StatusOr<runtime::Partition*> StartPartitions(const ServiceParts& parts, const EngineOptions& /*options*/,
                                                      runtime::PartitionOptions each, History& /*history*/) override {
    if (kind() == Kind::kPartial) DAYBOOK_RETURN_IF_ERROR(CheckProcessStarts(parts, *opened_.read_models));
    if (const auto tagged = TaggedCategoriesOf(parts); !tagged.empty()) {
      each.prepare_term = [tagged, path = opened_.directory.path](store::EventStore& log, runtime::CommitPoint& commits,
                                                                  WriterEpoch epoch) {
        return runtime::TagAtTakeover(WithTagCorrection(tagged, path))(log, commits, epoch);
      };
    }
    DAYBOOK_ASSIGN_OR_RETURN(runtime::Partition* const all, cluster_->Open(each, logs()));
    if (kind() == Kind::kPartial) return all;  // each projection compares its checkpoints once it can read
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
