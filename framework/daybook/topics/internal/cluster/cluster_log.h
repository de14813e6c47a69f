#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_LOG_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_LOG_H_

#include <cstddef>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/shared_log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/instance_access.h"
#include "daybook/cluster/internal/moving_store.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/process/internal/todo_list.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/projector.h"
#include "daybook/store/rocks/internal/scrub.h"

namespace daybook::topics::internal {

// Returns the role of writing a read model in another database. Instances compare it, so it must not change.
inline std::string RoleOfModel(const std::string& model) { return "the read model " + model; }

// The log of a cluster, for the engine.
//
// Thread safety: as app::SharedLog. The bus outlives it.
class ClusterLog final : public app::SharedLog,
                         public app::internal::PeerChannel,
                         public projection::internal::ExternalWriters {
 public:
  ClusterLog(bus::Bus& bus, cluster::InstanceOptions options, std::size_t partitions)
      : bus_(bus), options_(std::move(options)), partitions_(partitions) {
    for (const char* const subject : {kErasure, kBackup, kProcesses}) subjects_.try_emplace(subject);
  }

  std::size_t partitions() const override { return partitions_; }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& each,
                                           const std::vector<store::EventStore*>& stores) override {
    options_.partition = each;
    options_.respond = std::bind_front(&ClusterLog::Respond, this);
    if (has_all_partitions()) {
      for (store::EventStore* const log : stores) store::internal::TreatAsReplica(*log);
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

  std::string address() const override { return instance_->address(); }
  std::set<std::string> Peers() const override {
    std::set<std::string> addresses;
    for (const auto& [address, copies] : instance_->PeerReplicas()) addresses.insert(address);
    return addresses;
  }
  std::vector<std::string> Leaders() const override {
    std::vector<std::string> addresses;
    for (const cluster::PartitionState& known : instance_->Partitions()) addresses.push_back(known.term.address);
    return addresses;
  }
  absl::StatusOr<std::string> Call(const std::string& address, const std::string& subject, const std::string& request,
                                   absl::Duration timeout, const std::stop_token& stop) const override {
    return instance_->Ask(address, subject, request, timeout, stop);
  }
  void Serve(const std::string& subject, Handler handler) override {
    Subject& served = subjects_.at(subject);
    const absl::MutexLock lock(&served.mu);
    served.handler = std::move(handler);
  }

  std::shared_ptr<void> Watch(runtime::internal::LeaderWork work) override {
    return cluster::internal::InstanceAccess::Watch(*instance_, std::move(work));
  }
  absl::Status CheckCurrent(PartitionId partition) const override { return instance_->CheckCurrent(partition); }
  bool LeaderLacks(PartitionId partition, const std::string& model) const override {
    return instance_->stalled_work().waiting[partition].contains(RoleOfModel(model));
  }

  // Makes the instance hand over its partitions when a to-do list stops. Call it after Open, with the engine's models.
  void WatchTodoLists(const projection::ProjectionRunner& models) {
    instance_->WatchTodoLists([&models] {
      std::vector<std::string> stopped;
      if (!models.AnyStopped()) return stopped;
      for (const projection::ProjectionStatus& model : models.Status()) {
        if (!model.error.ok() && model.name.starts_with(process::kTodoListPrefix)) stopped.push_back(model.name);
      }
      return stopped;
    });
  }
  // Call it before Open.
  void CheckReplicasWith(cluster::ReplicaCheck check) { options_.check_replica = std::move(check); }
  // Call it after Start, from any thread.
  void RefuseCommands(const absl::Status& why) { instance_->RefuseCommands(why); }

  // Null before Open.
  const cluster::Instance* instance() const { return instance_.get(); }

 private:
  struct Subject {
    absl::Mutex mu;
    Handler handler ABSL_GUARDED_BY(mu);
  };

  absl::StatusOr<std::string> Respond(const std::string& subject, const std::string& request) {
    const auto found = subjects_.find(subject);
    if (found == subjects_.end()) return absl::UnimplementedError("this release does not know the subject");
    const absl::ReaderMutexLock lock(&found->second.mu);
    if (found->second.handler) return found->second.handler(request);
    return absl::UnavailableError("it is starting, is stopping, or has no " + subject + " support");
  }

  std::map<std::string, Subject> subjects_;  // the keys are constant
  bus::Bus& bus_;
  cluster::InstanceOptions options_;
  const std::size_t partitions_;
  std::vector<cluster::MovingStore*> moving_;  // with --copies; the engine has them
  std::unique_ptr<cluster::Instance> instance_;
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_LOG_H_
