#ifndef DAYBOOK_CLUSTER_INTERNAL_PLACER_H_
#define DAYBOOK_CLUSTER_INTERNAL_PLACER_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/internal/wait.h"
#include "daybook/cluster/internal/admission.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/peers.h"
#include "daybook/cluster/internal/placement.h"
#include "daybook/cluster/internal/progress_watch.h"
#include "daybook/cluster/internal/redundancy.h"

namespace daybook::cluster::internal {

// Tells an instance's partitions which of them it keeps and leads.
//
// Where all instances are alike and keep everything, it follows the group's assignment. Otherwise, the member to which
// the group has assigned partition 0 makes a plan (placement.h), which travels with the peers' reports.
//
// Thread safety: Start and Stop from one thread; everything else from any thread.
// Invariants:
//   1. A plan holds for one generation of the group. Only Kafka removes a member; a silent one keeps its share.
//   2. Without a plan, replicas stay where they are, and former leaders continue.
//   3. A stale plan costs availability only, because the journal fences leaders.
class Placer {
 public:
  // Is told why a partition's commands must be refused, and OK when that ends. It must not block.
  using Refuse = std::function<void(PartitionId, const absl::Status&)>;

  // The options outlive it, and the rest must be usable until Stop.
  Placer(const InstanceOptions& options, Peers& peers, ProgressWatch& progress);

  // The partitions must be usable until Stop. With options.copies, they are MovableReplicas, and `leaders` is set.
  absl::Status Start(std::string address, std::vector<HostedPartition*> partitions, LeaderWatch* leaders,
                     Refuse refuse);
  void Stop() { thread_ = {}; }

  // As Member::Proposed.
  void Propose(bus::Generation generation, const std::vector<bool>& is_ours) ABSL_LOCKS_EXCLUDED(mu_);
  // Call it when a peer's share has changed.
  void Wake() { waker_.Wake(); }
  // As in Instance.
  void WatchTodoLists(std::function<std::vector<std::string>()> stopped) ABSL_LOCKS_EXCLUDED(mu_);

  // As ReplicaOptions::may_replace.
  bool MayReplace(PartitionId partition, const Term& term) const ABSL_LOCKS_EXCLUDED(results_mu_);
  // As DescribeDisagreement.
  std::string disagreement() const ABSL_LOCKS_EXCLUDED(results_mu_);
  // As in Instance.
  absl::Status admission() const ABSL_LOCKS_EXCLUDED(results_mu_);
  absl::Status share_readiness() const ABSL_LOCKS_EXCLUDED(results_mu_);
  // Returns the partitions that have lacked a replica for longer than a restart takes.
  std::set<std::size_t> overdue() const ABSL_LOCKS_EXCLUDED(results_mu_);
  StalledWork stalled_work() const ABSL_LOCKS_EXCLUDED(results_mu_);

 private:
  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  void Step() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ObserveReplicas() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TimeShortages(const Shares& heard) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) ABSL_LOCKS_EXCLUDED(results_mu_);
  void TakeShares(const Shares& heard) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Decide(const Shares& heard) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool HasHeardAllMembers() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Moves AllowedMoves() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void MakePlan() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FollowPlan(const v1::Placement& plan) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FollowGroup() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void SetNeed(std::size_t partition, MovableReplica::Need need) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Lead(const std::vector<bool>& is_led) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Publish() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void ReportDisagreement(const Shares& heard) ABSL_LOCKS_EXCLUDED(results_mu_);
  void ReportDuties(Shares heard) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) ABSL_LOCKS_EXCLUDED(results_mu_);
  absl::Status PrepareTerm(runtime::Partition& term) const;

  // Constant after Start.
  const InstanceOptions& options_;
  const v1::Share duties_;
  Peers& peers_;
  ProgressWatch& progress_;
  std::string address_;
  std::vector<HostedPartition*> partitions_;
  LeaderWatch* leaders_ = nullptr;
  Refuse refuse_;

  daybook::internal::Waker waker_;

  absl::Mutex mu_;  // held while it calls the partitions
  v1::Share own_ ABSL_GUARDED_BY(mu_);
  std::string published_ ABSL_GUARDED_BY(mu_);     // own_, as the peers have it
  Shares members_ ABSL_GUARDED_BY(mu_);            // of this generation
  std::string planned_for_ ABSL_GUARDED_BY(mu_);   // the inputs of own_.plan()
  bool is_changing_ ABSL_GUARDED_BY(mu_) = false;  // a replica or a term is about to begin
  absl::Duration generation_since_ ABSL_GUARDED_BY(mu_);
  // Since when a partition has lacked a leader with all duties, across generations.
  std::optional<absl::Duration> stalled_since_ ABSL_GUARDED_BY(mu_);
  std::function<std::vector<std::string>()> stopped_lists_ ABSL_GUARDED_BY(mu_);  // may be empty
  Admission admission_ ABSL_GUARDED_BY(mu_);
  ShareGate share_gate_ ABSL_GUARDED_BY(mu_);

  mutable absl::Mutex results_mu_;                                     // taken last
  std::vector<WriterEpoch> replaceable_ ABSL_GUARDED_BY(results_mu_);  // by partition; empty without a plan
  std::string disagreement_ ABSL_GUARDED_BY(results_mu_);
  absl::Status admitted_ ABSL_GUARDED_BY(results_mu_);
  absl::Status has_share_ ABSL_GUARDED_BY(results_mu_);
  std::set<std::size_t> overdue_ ABSL_GUARDED_BY(results_mu_);
  StalledWork stalled_ ABSL_GUARDED_BY(results_mu_);

  std::jthread thread_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_PLACER_H_
