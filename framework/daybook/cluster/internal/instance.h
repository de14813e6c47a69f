#ifndef DAYBOOK_CLUSTER_INTERNAL_INSTANCE_H_
#define DAYBOOK_CLUSTER_INTERNAL_INSTANCE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/rising_clock.h"
#include "daybook/base/internal/tls.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/hosted_partition.h"
#include "daybook/cluster/internal/leader_watch.h"
#include "daybook/cluster/internal/member.h"
#include "daybook/cluster/internal/movable_replica.h"
#include "daybook/cluster/internal/moving_store.h"
#include "daybook/cluster/internal/replica.h"
#include "daybook/forwarding/internal/command_links.h"
#include "daybook/forwarding/internal/command_server.h"
#include "daybook/forwarding/internal/folder_copy.h"
#include "daybook/forwarding/internal/replica_state.h"
#include "daybook/runtime/internal/command_transport.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

namespace internal {
class Candidacy;
class GatedPartition;
struct InstanceAccess;
class JointConsumer;
class JournalWatch;
class KnownTerms;
class PeerLogs;
class Peers;
class Placer;
class ProgressWatch;
class ReadSources;
class ReplicaChecks;
class ReplicaGuard;
class WatchedProducer;
}  // namespace internal

// Compares a replica with data outside the journal. `catch_up` brings the replica up to date. It is called from several
// threads.
using ReplicaCheck =
    std::function<absl::Status(PartitionId, store::EventStore& replica, const std::function<absl::Status()>& catch_up)>;

struct InstanceOptions {
  std::string journal;  // the topic; its group has the same name
  // "host:port" where it listens for the others. Port 0 takes a free one.
  std::string address = "127.0.0.1:0";
  std::optional<TlsFiles> tls;  // between the instances; nullopt: no TLS
  // Limits, clock and ids of each partition.
  runtime::PartitionOptions partition;
  absl::Duration catch_up_timeout = absl::Hours(1);   // for Open, to read what the replicas lack
  absl::Duration session_timeout = absl::Seconds(6);  // a silent instance's partitions go to others after this time
  absl::Duration drain_timeout = absl::Seconds(10);   // see ReplicaOptions
  forwarding::MakeFolder make_folder;                 // for new instances (instance_copy.h); empty: they get none
  // How many instances have a replica of each partition. 0: all.
  std::size_t copies = 0;
  // With `copies`: how long a replica may be missing, and how long the group must be stable before a rebalancing.
  absl::Duration copies_move_after = absl::Minutes(5);
  ReplicaFolders folders;
  // Between two checks of the journal's topic. A deletion takes four of them to confirm.
  absl::Duration journal_check_interval = absl::Seconds(2);
  int replication = 0;  // topic_health() reports a topic with fewer replicas
  // The instance leads a partition only after this has returned OK for it. kFailedPrecondition causes
  // Instance::RefuseCommands, and other errors are retried. May be empty.
  ReplicaCheck check_replica = {};
  // The shortest retention that the journal's topic may have. If it is finite, the journal's oldest records may be
  // gone, and each store must have read past them.
  absl::Duration retention = absl::InfiniteDuration();
  // "host" or "host:port" where the others reach this instance. Empty: at `address`.
  std::string advertised_address = {};
  // Is told the progress every few seconds while Open reads the journal. May be empty.
  std::function<void(std::uint64_t records_left)> on_catch_up = {};
  // Identifies the program. Only instances with the same build filter each other's process inputs; "" = none do.
  std::string build = {};
  // Names the work that it does for the partitions that it leads, apart from process managers. It leaves the leadership
  // to instances with more roles.
  std::vector<std::string> roles = {};
  // The categories of process managers that have run in this cluster, and that a leader no longer needs. It may
  // also name roles.
  std::vector<std::string> retired_processes = {};
  // Internal to the framework: responds to Instance::Ask. It may block. May be empty.
  std::function<absl::StatusOr<std::string>(const std::string& subject, const std::string& body)> respond = nullptr;
  // Where it records the process managers with which it has passed Instance::admission. Empty: nowhere.
  std::string admission_file = {};
  // With `copies`: where it lists its partitions, for Instance::share_readiness. Empty: nowhere.
  std::string share_file = {};
  // With `copies`: a partition's replicas go to different zones. Empty: the instance is a zone of its own.
  std::string zone = {};
  // Authenticates the calls between the instances.
  PeerSecret secret = {};
};

// How far the partitions are from having enough sound replicas.
struct ReplicaShortage {
  std::size_t needed = 0;         // for each partition
  std::set<std::size_t> overdue;  // the partitions that have had fewer for InstanceOptions::copies_move_after
};

// The work of leaders that no instance does now.
struct StalledWork {
  // The partitions that no running instance may lead for lack of a process manager, each with its commands' refusal.
  std::map<PartitionId, absl::Status> leaderless;
  // The roles and process managers that a partition's leader lacks, and its to-do lists that have stopped.
  std::map<PartitionId, std::set<std::string>> waiting;
  std::string description;  // names the partitions, the causes and the next steps; "" = nothing has stalled
  std::set<PartitionId> without_progress = {};  // their leaders have the work, but it does not advance
};

// Checks the instance's address and certificate as its peers would. Instance::Open does so, too. kInvalidArgument.
absl::Status CheckReachable(const InstanceOptions& options);

// One process of a cluster. It has a replica of each partition, or of some, decides some, and takes commands for all.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto instance, Instance::Open(options, bus, stores));
//   Executor<Payee> payees(instance->partition());
//   router.Add(payees);
//   DAYBOOK_RETURN_IF_ERROR(instance->Start(router));
//   …
//   instance->Stop(absl::Seconds(10));
//
// Thread safety: Start and Stop from one thread; everything else from any thread.
class Instance {
 public:
  // `stores` has one for each partition of the journal, in their order. They are brought up to date before it returns.
  // Bus and stores outlive the instance. Errors as Follower::Open; kFailedPrecondition, reason IMPORT_UNFINISHED, if
  // the journal does not hold the whole log yet (journal_import.h).
  static absl::StatusOr<std::unique_ptr<Instance>> Open(const InstanceOptions& options, bus::Bus& bus,
                                                        const std::vector<store::EventStore*>& stores);
  // The same with options.copies. The stores are empty: replicas come and go while the instance runs.
  static absl::StatusOr<std::unique_ptr<Instance>> Open(const InstanceOptions& options, bus::Bus& bus,
                                                        const std::vector<MovingStore*>& stores);
  ~Instance();

  // For executors.
  runtime::Partition& partition() { return *partition_; }

  // Takes commands of the other instances, and a share of the partitions. `router` has executors on partition() for
  // every aggregate, and outlives the instance. Errors as Member::Join.
  absl::Status Start(const bus::CommandRouter& router);

  // Gives its partitions to the others, and continues to take commands, which it then passes on.
  void Leave();
  // The same, and then ends.
  void Stop(absl::Duration grace);
  // Leaves the group, and refuses all commands until a restart. health() then returns `why`.
  void RefuseCommands(const absl::Status& why);

  // Internal to the framework: asks all instances to pause their commits, for a backup. The pause ends by itself, after
  // two seconds at most. Unreachable peers do not pause.
  void RequestPause(absl::Duration time) const;

  // Internal to the framework: `stopped` returns the to-do lists that have stopped. While there are any, this instance
  // leaves the leadership to others. It must not block, and is called until Stop.
  void WatchTodoLists(std::function<std::vector<std::string>()> stopped);

  // Where the others reach it. Empty before Start.
  const std::string& address() const { return address_; }
  // OK, or why this instance decides nothing, or has a replica that has stopped.
  // Reason JOURNAL_LOST: the journal was deleted, recreated or has expired. All commands are refused until a restart.
  // Reason REPLICA_EXPIRED: with a retention, records have expired before this instance read them.
  absl::Status health() const;
  // OK, or why it leaves the partitions to instances that are better connected; reason INSTANCE_ISOLATED. It returns by
  // itself when the cause ends.
  absl::Status isolation() const;
  // OK, or what an operator must correct about the journal's topic, such as a retention. Commands are still taken.
  absl::Status topic_health() const;
  // Names the instances that differ in process managers, roles or `copies`; "" = none do.
  std::string disagreement() const;
  // OK, or why this starting instance must not become ready; reason PROCESS_MANAGER_MISSING. Once OK, it stays OK.
  absl::Status admission() const;
  // OK, or which replicas this starting instance still waits for; reason REPLICAS_MISSING. Once OK, it stays OK.
  absl::Status share_readiness() const;
  ReplicaShortage shortage() const;
  // OK, or why nothing recent shows that this instance reads the whole partition. Reason INSTANCE_ISOLATED: it has
  // lost Kafka and all its peers. Call it after Start.
  absl::Status CheckCurrent(PartitionId partition) const;
  StalledWork stalled_work() const;
  // OK, or why a replica cannot be created, replaced or deleted. It is retried.
  absl::Status move_error() const;
  // Partitions that were added to the topic after the journal began.
  std::size_t unused_partitions() const;
  // Returns InstanceOptions::copies.
  std::size_t wanted_replicas() const { return options_.copies; }
  // By their numbers.
  std::vector<PartitionState> Partitions() const;
  // The same, as far as it concerns the other instances.
  std::vector<forwarding::ReplicaState> ReplicaStates() const;
  // The last response of each other instance, by its address.
  std::map<std::string, absl::StatusOr<std::vector<forwarding::ReplicaState>>> PeerReplicas() const;
  // The zones that this instance and its peers name, by address.
  std::map<std::string, std::string> Zones() const;
  // The addresses of the instances that report their isolation.
  std::vector<std::string> IsolatedPeers() const;
  // Internal to the framework: identifies the cluster.
  void NameLog(v1::LogName& name) const;
  // Internal to the framework: as forwarding::CommandLinks::Ask.
  absl::StatusOr<std::string> Ask(const std::string& address, const std::string& subject, const std::string& body,
                                  absl::Duration timeout, const std::stop_token& stop) const;

 private:
  friend struct internal::InstanceAccess;

  explicit Instance(const InstanceOptions& options);

  bool journal_expires() const { return options_.retention != absl::InfiniteDuration(); }
  absl::Status Connect(bus::Bus& bus);
  ReplicaOptions OptionsOf(PartitionId partition, std::size_t partitions);
  absl::Status OpenReplicas(const std::vector<store::EventStore*>& stores);
  // With options.copies: whether those on disk can continue. They are opened later, while this instance writes.
  absl::Status CheckStoredReplicas(std::size_t partitions);
  absl::Status OpenMovableReplicas(const std::vector<MovingStore*>& stores);
  // Takes commands for the hosted partitions, by their numbers.
  absl::Status JoinPartitions(const std::vector<runtime::CommandTransport*>& transports);
  forwarding::MakeFolder::result_type OfferReplica(PartitionId partition);
  // Reads what the journal holds now.
  absl::Status CatchUp();
  absl::Status WatchJournal();
  absl::Status DescribeLoss(const std::string& finding) const;
  void Fence(const std::string& finding);
  void NoteTerms() const;
  absl::Status Serve(const bus::CommandRouter& router);
  absl::Status Join(const std::vector<HostedPartition*>& partitions);
  void SuspendCommands(const absl::Status& isolation);

  const InstanceOptions options_;
  bus::Bus* bus_ = nullptr;
  std::string address_;
  std::vector<std::string> history_;  // by partition, for the marker topic
  std::atomic<bool> refuses_commands_ = false;
  const std::unique_ptr<internal::ReplicaChecks> checks_;
  const std::shared_ptr<internal::ProgressWatch> progress_;
  const std::shared_ptr<internal::KnownTerms> terms_;  // shared with remote_, which can outlive the instance

  // Each uses those above it.
  RisingClock clock_;  // its times are later than those of all events that are known here
  std::unique_ptr<internal::WatchedProducer> producer_;
  std::unique_ptr<internal::JointConsumer> consumer_;
  std::shared_ptr<LeaderWatch> leaders_;                  // with options.copies
  std::shared_ptr<forwarding::CommandLinks> remote_;      // with options.copies; reads the replicas of peers
  std::shared_ptr<internal::PeerLogs> peer_logs_;         // with options.copies
  std::vector<MovingStore*> moving_stores_;               // with options.copies
  std::vector<std::unique_ptr<HostedPartition>> hosted_;  // by their numbers
  std::vector<Replica*> replicas_;                        // the same, without options.copies
  std::vector<std::unique_ptr<runtime::CommandTransport>> transports_;
  std::unique_ptr<runtime::Partition> partition_;
  std::vector<internal::GatedPartition*> gates_;  // the parts of partition_
  std::unique_ptr<forwarding::CommandLinks> links_;
  std::unique_ptr<internal::Peers> peers_;
  // The partitions and the peers call these two until Stop.
  std::unique_ptr<internal::Placer> placer_;
  std::unique_ptr<internal::ReplicaGuard> guard_;
  std::unique_ptr<forwarding::CommandServer> server_;
  std::unique_ptr<internal::JournalWatch> watch_;
  std::unique_ptr<internal::Candidacy> candidacy_;
  std::unique_ptr<internal::ReadSources> sources_;
  std::shared_ptr<void> commit_watch_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_INSTANCE_H_
