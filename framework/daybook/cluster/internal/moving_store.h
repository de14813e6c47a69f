#ifndef DAYBOOK_CLUSTER_INTERNAL_MOVING_STORE_H_
#define DAYBOOK_CLUSTER_INTERNAL_MOVING_STORE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::cluster {
namespace internal {
class PeerLogs;
}  // namespace internal

// The store of a partition whose replicas move between instances. Calls go to this instance's replica while it has one,
// and are forwarded to the leader while it has none. MovableReplica switches between the two.
//
// Thread safety: as EventStore. A store that was in use stays until its calls have returned, and its cursors are gone.
class MovingStore final : public store::MovableLog {
 public:
  // Before any other call.
  void Use(std::shared_ptr<store::EventStore> store) ABSL_LOCKS_EXCLUDED(mu_);
  // Input positions that never change, so FindInputPosition has them without a replica, too.
  void KeepInputs(std::vector<store::InputPosition> inputs) ABSL_LOCKS_EXCLUDED(mu_);

  absl::StatusOr<store::Appended> Append(const store::Batch& batch) override;
  absl::Status WriteSnapshots(const std::vector<store::SnapshotRow>& snapshots) override;
  absl::StatusOr<WriterEpoch> ClaimEpoch() override;
  std::unique_ptr<store::EventCursor> ReadStream(const StreamId& stream, Revision from,
                                                 store::Direction direction) override;
  std::unique_ptr<store::EventCursor> ReadAll(Position from) override;
  std::unique_ptr<store::Subscription> Subscribe(Position from) override;
  absl::StatusOr<store::StreamHead> Head(const StreamId& stream) override;
  absl::StatusOr<std::optional<store::OutcomeRow>> FindOutcome(CommandId id, Timestamp not_before) override;
  absl::StatusOr<std::vector<std::optional<store::OutcomeRow>>> FindOutcomes(const std::vector<CommandId>& ids,
                                                                             Timestamp not_before) override;
  absl::StatusOr<std::optional<store::SnapshotRow>> FindSnapshot(const StreamId& stream) override;
  absl::StatusOr<std::vector<store::DeadlineRow>> DueDeadlines(Timestamp until, std::size_t limit) override;
  absl::StatusOr<std::optional<std::string>> FindInputPosition(std::string_view source) override;
  absl::StatusOr<Position> FindTag(std::string_view tag) override;
  absl::Status AddTags(const store::TagPositions& tags) override;
  absl::Status CheckTags() const override;
  // 0 before the first Use.
  Position DurableWatermark() const override;
  absl::Status health() const override;

  std::shared_ptr<store::EventStore> replica() const override;
  bool is_on_disk() const override;
  bool has_settled_readers() const override;
  absl::Status CheckReachable() const override;
  std::unique_ptr<store::Subscription> SubscribeTo(Position from, store::FeedFilter filter) override;
  void Expedite(Position position) override;
  void AddIndex(std::string name, std::weak_ptr<const store::FeedIndex> index) override;

  // The rest is internal to the framework.
  struct Peers {
    std::shared_ptr<internal::PeerLogs> logs;
    PartitionId partition;
    store::EventStore* remote = nullptr;  // passed to Use in place of a replica
    std::function<bool(PartitionId)> is_on_disk;
  };
  // Makes the whole log readable without a replica. Call it before Use.
  void Connect(Peers peers) { peers_ = std::move(peers); }
  // The barrier of runtime::Partition, while there is no replica.
  std::uint64_t RequestPeerBarrier() const;
  bool HasReachedPeerBarrier(std::uint64_t asked) const;
  // Returns null if there is no such index.
  std::shared_ptr<const store::FeedIndex> FindIndex(const std::string& name) const;
  // Returns whether a to-do list is still replaying the replica, or has stopped.
  bool is_being_replayed() const;

 private:
  std::shared_ptr<store::EventStore> Current() const ABSL_LOCKS_EXCLUDED(mu_);
  bool AnyIndex(bool (store::FeedIndex::*test)() const) const ABSL_LOCKS_EXCLUDED(mu_);

  Peers peers_;  // constant after Connect

  mutable absl::Mutex mu_;
  std::map<std::string, std::weak_ptr<const store::FeedIndex>> indexes_ ABSL_GUARDED_BY(mu_);
  std::shared_ptr<store::EventStore> current_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, std::optional<std::string>, std::less<>> kept_inputs_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_MOVING_STORE_H_
