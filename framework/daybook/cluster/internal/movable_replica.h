#ifndef DAYBOOK_CLUSTER_INTERNAL_MOVABLE_REPLICA_H_
#define DAYBOOK_CLUSTER_INTERNAL_MOVABLE_REPLICA_H_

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
#include "daybook/cluster/internal/hosted_partition.h"
#include "daybook/cluster/internal/leader_watch.h"
#include "daybook/cluster/internal/moving_store.h"
#include "daybook/cluster/internal/replica.h"
#include "daybook/core/strong.h"
#include "daybook/runtime/internal/moving_partition.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster {

// The replicas on the disk of an instance that holds only some partitions. Called from any thread, for different
// partitions at the same time.
struct ReplicaFolders {
  std::function<bool(PartitionId)> has;
  // Makes it if it is not there.
  std::function<absl::StatusOr<std::unique_ptr<store::EventStore>>(PartitionId)> open;
  // It is closed. If this is interrupted, the rest is removed later, and never opened.
  std::function<absl::Status(PartitionId)> remove;

  // The rest may be empty. Replicas are then built from the journal.
  // Lets `fill` write a replica into a new folder, and verifies it; kDataLoss: it is damaged. The folder becomes the
  // replica, or waits for `replace` if there is one already.
  std::function<absl::Status(PartitionId, const std::function<absl::Status(const std::string& folder)>& fill)> receive =
      {};
  // Returns a folder with the files of an open replica, which is removed with the last copy of the pointer.
  std::function<absl::StatusOr<std::shared_ptr<const std::string>>(store::EventStore& replica)> offer = {};
  // Deletes what a failed or interrupted `remove` or `receive` has left.
  std::function<absl::Status(PartitionId)> remove_leftovers = {};
  std::function<std::uint64_t()> free_bytes = {};
  // Opens a new store in the folder that `receive` has made.
  std::function<absl::StatusOr<std::unique_ptr<store::EventStore>>(PartitionId, const std::string& folder)> open_in =
      {};
  // Puts the folder that waits, if any, in the place of the closed replica.
  std::function<absl::Status(PartitionId)> replace = {};
  // Verifies the files of an open replica; kDataLoss: they are damaged. It ends when `pace` returns false.
  std::function<absl::Status(store::EventStore&, const std::function<bool(std::uint64_t bytes_read)>& pace)> scrub = {};
  // Returns the damage that `scrub` or any read has found in an open replica. It must not block.
  std::function<absl::Status(store::EventStore&)> known_damage = {};
};

struct MovableReplicaOptions {
  ReplicaOptions replica;
  ReplicaFolders folders;
  std::size_t copies = 2;  // other instances must have this many replicas before this one is removed
  absl::Duration move_after = absl::Minutes(5);
  std::function<std::size_t()> replicas_elsewhere;  // counts their verified replicas now
  std::shared_ptr<store::EventStore> elsewhere;     // serves reads while there is no local replica
  // Called before a new replica is opened. OK: a peer's files are in place, or the journal has all. May be empty.
  std::function<absl::Status(const std::function<bool()>& is_over)> fetch = {};
  // Called while a new replica catches up. After an error, that replica is deleted. May be empty.
  std::function<absl::Status()> check_room = {};
  // Receives the replacement of a damaged replica. If it is empty, the replica stays.
  std::function<absl::Status(const std::function<bool()>& is_over)> fetch_replacement = {};
};

// Holds a replica of a partition while this instance needs one. The replica comes from a peer or the journal, and the
// former leader continues until it is complete. An unneeded replica is removed after a delay, so that a restart of an
// instance moves nothing. A damaged replica stays until its replacement is verified.
//
// Thread safety: every method from any thread. Everything given outlives it.
class MovableReplica final : public HostedPartition {
 public:
  enum class Need {
    kUnknown,  // what is there is kept
    kNow,      // it gets a replica at once
    kSoon,     // it may have to after a loss
    kNone,
  };

  MovableReplica(MovableReplicaOptions options, bus::Bus& bus, bus::Producer& producer,
                 std::shared_ptr<LeaderWatch> leaders, MovingStore& store);
  ~MovableReplica() override;

  void SetNeed(Need need) ABSL_LOCKS_EXCLUDED(mu_);
  // OK, or why the last attempt to create or delete the replica failed. It is retried.
  absl::Status move_error() const ABSL_LOCKS_EXCLUDED(mu_);

  void Announce(std::string address) override ABSL_LOCKS_EXCLUDED(mu_);
  void Assign(bus::Generation generation) override ABSL_LOCKS_EXCLUDED(mu_);
  void Unassign() override ABSL_LOCKS_EXCLUDED(mu_);
  void Fence(const absl::Status& why) override ABSL_LOCKS_EXCLUDED(mu_);
  runtime::Partition& partition() override { return partition_; }
  std::shared_ptr<store::EventStore> copy() override ABSL_LOCKS_EXCLUDED(mu_);
  PartitionState state() const override ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status health() const override ABSL_LOCKS_EXCLUDED(mu_);
  void Stop(absl::Duration grace) override ABSL_LOCKS_EXCLUDED(mu_);

  runtime::Leader leader() const override ABSL_LOCKS_EXCLUDED(mu_);
  // Without a replica, the leader is asked. A barrier stays valid when the replica comes or goes.
  std::uint64_t RequestBarrier() override ABSL_LOCKS_EXCLUDED(mu_);
  bool HasReachedBarrier(std::uint64_t asked) const override ABSL_LOCKS_EXCLUDED(mu_);

 private:
  enum class Step { kNothing, kGet, kReplace, kRemove };
  struct OpenedReplica {
    std::unique_ptr<store::EventStore> store;
    std::unique_ptr<Replica> replica;  // uses the store
  };

  PartitionId number() const { return options_.replica.partition.partition; }
  std::shared_ptr<OpenedReplica> Complete() const ABSL_LOCKS_EXCLUDED(mu_);

  // Call it whenever copy_ has changed.
  void RenewBarriers() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  Step NextStep() const ABSL_LOCKS_EXCLUDED(mu_);
  // Opens the replica, reads the journal to its end, and begins to use it. A new one is dropped if the need ends.
  absl::Status Get(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  absl::StatusOr<std::shared_ptr<OpenedReplica>> Open() const;
  // Returns whether the replica is complete.
  bool CatchUp(Replica& replica, const std::function<bool()>& is_over) const;
  void NoteMove(const absl::Status& result) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status Use(const std::shared_ptr<OpenedReplica>& copy) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status Replace(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status Remove() ABSL_LOCKS_EXCLUDED(mu_);
  // Switches the readers to a peer, and closes the replica that was in use. It may be null.
  absl::Status Release(std::shared_ptr<OpenedReplica> copy) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status damage() const ABSL_SHARED_LOCKS_REQUIRED(mu_);
  void NoteFailure(const absl::Status& error, const absl::Status& damage) ABSL_LOCKS_EXCLUDED(mu_);
  // Ends it once nobody else uses it.
  static void Close(std::shared_ptr<OpenedReplica> copy);

  const MovableReplicaOptions options_;
  bus::Bus& bus_;
  bus::Producer& producer_;
  const std::shared_ptr<LeaderWatch> leaders_;
  MovingStore& store_;
  runtime::MovingPartition partition_;

  mutable absl::Mutex mu_;
  Need need_ ABSL_GUARDED_BY(mu_) = Need::kUnknown;
  absl::Duration needed_since_ ABSL_GUARDED_BY(mu_);
  std::string address_ ABSL_GUARDED_BY(mu_);
  absl::Status move_error_ ABSL_GUARDED_BY(mu_);
  std::optional<bus::Generation> assigned_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<OpenedReplica> copy_ ABSL_GUARDED_BY(mu_);  // complete
  std::shared_ptr<OpenedReplica> next_ ABSL_GUARDED_BY(mu_);  // still reads the journal
  absl::Status failure_ ABSL_GUARDED_BY(mu_);                 // there can be no replica here
  absl::Status closed_damage_ ABSL_GUARDED_BY(mu_);           // of files that cannot be used at all
  std::uint64_t moves_ ABSL_GUARDED_BY(mu_) = 0;              // changes of copy_
  std::uint64_t barrier_at_move_ ABSL_GUARDED_BY(mu_) = 0;    // replaces the barriers from before the last one

  absl::Mutex stop_mu_;  // held by the one who joins
  std::jthread thread_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_MOVABLE_REPLICA_H_
