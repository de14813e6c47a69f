#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_LOG_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_LOG_H_

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "daybook/app/shared_log.h"
#include "daybook/base/status.h"
#include "daybook/bus/bus.h"
#include "daybook/cluster/instance.h"
#include "daybook/cluster/moving_store.h"

namespace daybook::topics::internal {

// The log of a cluster, for the engine.
//
// Thread safety: as app::SharedLog. The bus outlives it.
class ClusterLog final : public app::SharedLog {
 public:
  ClusterLog(bus::Bus& bus, cluster::InstanceOptions options, std::size_t partitions)
      : bus_(bus), options_(std::move(options)), partitions_(partitions) {}

  std::size_t partitions() const override { return partitions_; }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                           const std::vector<store::EventStore*>& stores) override {
    options_.partition = each;
    if (has_all_partitions()) {
      DAYBOOK_ASSIGN_OR_RETURN(instance_, cluster::Instance::Open(options_, bus_, stores));
    } else {
      DAYBOOK_ASSIGN_OR_RETURN(instance_, cluster::Instance::Open(options_, bus_, moving_));
    }
    return &instance_->partition();
  }
  absl::Status Start(const bus::CommandRouter& router) override { return instance_->Start(router); }
  void Leave() override {
    if (instance_ != nullptr) instance_->Leave();
  }
  void Stop(absl::Duration grace) override {
    if (instance_ != nullptr) instance_->Stop(grace);
  }

  bool has_all_partitions() const override { return options_.copies == 0; }
  std::vector<std::unique_ptr<store::EventStore>> MakeStores() override {
    std::vector<std::unique_ptr<store::EventStore>> stores;
    for (std::size_t i = 0; !has_all_partitions() && i < partitions_; ++i) {
      auto store = std::make_unique<cluster::MovingStore>();
      moving_.push_back(store.get());
      stores.push_back(std::move(store));
    }
    return stores;
  }

  // Call it before Open.
  void CheckReplicasWith(cluster::ReplicaCheck check) { options_.check_replica = std::move(check); }
  // Call it after Start, from any thread.
  void RefuseCommands(const absl::Status& why) { instance_->RefuseCommands(why); }

  // Null before Open.
  const cluster::Instance* instance() const { return instance_.get(); }

 private:
  bus::Bus& bus_;
  cluster::InstanceOptions options_;
  const std::size_t partitions_;
  std::vector<cluster::MovingStore*> moving_;  // with --copies; the engine has them
  std::unique_ptr<cluster::Instance> instance_;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_LOG_H_
