#ifndef DAYBOOK_CLUSTER_INTERNAL_REPLICA_H_
#define DAYBOOK_CLUSTER_INTERNAL_REPLICA_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/hosted_partition.h"
#include "daybook/cluster/internal/journal_commit_point.h"
#include "daybook/core/strong.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/internal/forwarding_partition.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

struct ReplicaOptions {
  FollowerOptions follower;
  runtime::PartitionOptions partition;
  std::string address;  // where this instance takes commands from the others
  // How long a leader continues after the group has given its partition to another instance, if that does not begin.
  absl::Duration drain_timeout = absl::Seconds(10);
  std::size_t partitions = 0;  // see JournalCommitPointOptions
  // No term begins while this returns false. It is called on the replica's thread.
  std::function<bool()> may_lead = [] { return true; };
  // Whether an assigned instance may end this term of its own generation at once. It must not call the replica.
  std::function<bool(const Term&)> may_replace = [](const Term&) { return false; };
  // As in ReplicaFolders. May be empty.
  std::function<absl::Status(store::EventStore&)> known_damage = {};
};

// One partition on one instance: its store, and, while this instance is the leader, the partition that decides.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto replica, Replica::Open(options, bus, *producer, *store));
//   Executor<Payee> payees(replica->partition());
//   replica->Assign(generation);     // the group proposes this instance: Member does that
//
// The journal decides who the leader is, and the group only proposes one. An assigned instance begins a term if the
// present one is of an older generation, or if it was its own and has failed. Until then the former leader continues.
// Kafka forgets the generations of a group that was empty for minutes. So an instance that stays assigned begins after
// some seconds, whatever the generation is.
//
// Thread safety: every method from any thread.
class Replica final : public HostedPartition {
 public:
  // Errors as Follower::Open. Everything given outlives it.
  static absl::StatusOr<std::unique_ptr<Replica>> Open(const ReplicaOptions& options, bus::Bus& bus,
                                                       bus::Producer& producer, store::EventStore& store);
  // The same with a consumer, as Follower::Open.
  static absl::StatusOr<std::unique_ptr<Replica>> Open(const ReplicaOptions& options,
                                                       std::unique_ptr<bus::Consumer> consumer, bus::Producer& producer,
                                                       store::EventStore& store);
  ~Replica() override { Stop(absl::ZeroDuration()); }

  // Where this instance takes commands from the others, if that was not known at Open. Before Assign.
  void Announce(std::string address) override;
  void Assign(bus::Generation generation) override;
  // The leader continues until another instance begins, or drain_timeout has passed.
  void Unassign() override;
  void Fence(const absl::Status& why) override;

  // For executors. It stays while terms come and go. If another instance is the leader, commands are refused with
  // kUnavailable, reason NOT_OWNER, and the message says where the leader is.
  runtime::Partition& partition() override { return standing_; }
  const Follower& follower() const { return *follower_; }
  const store::EventStore& store() const { return follower_->store(); }
  // The store outlives this object, so nobody has to keep it.
  std::shared_ptr<store::EventStore> copy() override { return {std::shared_ptr<void>(), &follower_->store()}; }
  PartitionState state() const override;
  // Waits until the replica has all that the journal holds now. kDeadlineExceeded.
  absl::Status CatchUp(absl::Duration timeout) { return follower_->ReadToEnd(timeout); }
  bool is_leader() const;
  runtime::Leader leader() const override;
  std::uint64_t RequestBarrier() override { return follower_->AskEnd(); }
  bool HasReachedBarrier(std::uint64_t asked) const override { return follower_->HasReadTo(asked); }
  // OK, or why the replica has stopped. Then this instance cannot be the leader again before a restart.
  absl::Status health() const override;
  // As in PartitionState.
  absl::Status damage() const;

  // Ends the term and the replica. After Unassign the leader first waits for another instance to begin. `grace` is for
  // both.
  void Stop(absl::Duration grace) override;

 private:
  Replica(const ReplicaOptions& options, bus::Producer& producer, store::EventStore& store,
          std::unique_ptr<Follower> follower);

  void Run(const std::stop_token& stop);
  // Returns whether it leads exactly if it is assigned, so that only a record or a call can give it work.
  bool IsSettled() const;
  // Ends or begins a term if it is time.
  void Tend();
  bool IsOver(const Term& term) const;
  bool MayBegin(const Term& term);
  void BeginTerm();
  // After a term that has failed, or could not begin.
  void Postpone();
  void EndTerm(absl::Duration grace);

  // Constant after construction.
  const ReplicaOptions options_;
  bus::Producer& producer_;

  // Their own synchronisation.
  const std::unique_ptr<Follower> follower_;
  runtime::StandingPartition standing_;

  mutable absl::Mutex mu_;
  std::string address_ ABSL_GUARDED_BY(mu_);
  std::optional<bus::Generation> assigned_ ABSL_GUARDED_BY(mu_);
  absl::Duration drain_until_ ABSL_GUARDED_BY(mu_);
  absl::Status fenced_ ABSL_GUARDED_BY(mu_);
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);  // by the brokers, of the term that this instance tries to begin
  bool is_stopping_ ABSL_GUARDED_BY(mu_) = false;
  bool is_leader_ ABSL_GUARDED_BY(mu_) = false;
  // Of the present term, or of one that is to begin. Changed by the replica's thread only.
  std::unique_ptr<JournalCommitPoint> commit_point_ ABSL_GUARDED_BY(mu_);

  // Used by the replica's thread, and by Stop after that.
  WriterEpoch epoch_;
  Uuid writer_;  // of the last term that this instance has tried to begin
  // While the generation of another's term keeps this instance from beginning: that term's writer, and since when.
  Uuid waits_for_;
  absl::Duration waits_since_;
  absl::Duration tried_at_;  // when it last tried to begin a term
  absl::Duration pause_;     // after the last failure
  absl::Duration next_try_;

  absl::Mutex stop_mu_;  // held by the one who joins
  std::jthread thread_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_REPLICA_H_
