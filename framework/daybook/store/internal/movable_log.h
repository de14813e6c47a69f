#ifndef DAYBOOK_STORE_INTERNAL_MOVABLE_LOG_H_
#define DAYBOOK_STORE_INTERNAL_MOVABLE_LOG_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/store/event_store.h"

namespace daybook::store {

// Tells which events of a log a reader on another instance needs. Thread safety: every method from any thread.
class FeedIndex {
 public:
  struct Needed {
    std::vector<Position> events;  // ascending
    Position until;                // no other event up to here is needed; it ends a command
  };

  virtual ~FeedIndex() = default;

  // Returns nullopt if it knows nothing of the events right after `after`.
  virtual std::optional<Needed> NeededAfter(Position after) const = 0;

  // Returns whether the reader on this instance is still replaying a new replica.
  virtual bool is_replaying() const = 0;

  // Returns whether it stores rows that must go with the replica.
  virtual bool has_local_rows() const = 0;
};

// What a reader can do without, while it reads from another instance.
struct FeedFilter {
  // It is asked about each type that has arrived, on the reader's thread. May be empty.
  std::function<bool(std::string_view type)> skips = {};
  std::string index = {};                            // the name of the peer's FeedIndex; "" = none
  absl::Duration interval = absl::Milliseconds(20);  // between two requests, while events keep coming
  std::string model = {};                            // the name of the read model; "" for other readers
};

// Internal to the framework: a partition's log on an instance that keeps only some replicas
// (cluster/internal/moving_store.h).
// Without a replica, it reads from a peer. Reads then block for up to a second, and fail with kUnavailable. Only
// subscriptions never block beyond their timeout, and wait for an unreachable peer.
//
// Thread safety: as EventStore.
// Invariants:
//   1. DurableWatermark never decreases, and every event up to it can be read. Without a replica, it is the last end
//      that a peer has reported, and 0 before the first report.
//   2. A subscription continues at its position when the replica comes or goes.
class MovableLog : public EventStore {
 public:
  // Returns null if the log is always on this instance. A view of a log, such as Engine::log, also gives null.
  static MovableLog* Of(EventStore& log) { return dynamic_cast<MovableLog*>(&log); }

  // Returns the complete replica on this instance, or null. It cannot be removed while the pointer lives.
  virtual std::shared_ptr<EventStore> replica() const = 0;

  // Returns whether this instance has files of the partition, even if it does not use them yet or any longer.
  virtual bool is_on_disk() const = 0;

  // Returns false while a to-do list replays a new replica, or has rows of a replica that is not in use.
  virtual bool has_settled_readers() const = 0;

  // Does not block. kUnavailable (reason PARTITION_UNAVAILABLE), with the partition's number: there is no replica here,
  // and no peer has responded yet, or for longer than a failover takes.
  virtual absl::Status CheckReachable() const = 0;

  // Like Subscribe, but commands that the filter excludes may be missing. A batch ends with the last command that was
  // examined, so that the reader's checkpoint advances.
  virtual std::unique_ptr<Subscription> SubscribeTo(Position from, FeedFilter filter) = 0;

  // Makes the subscriptions fetch up to this position at once, because a caller waits for it. Does not block.
  virtual void Expedite(Position position) = 0;

  // Offers an index to the peers that run the same build.
  virtual void AddIndex(std::string name, std::weak_ptr<const FeedIndex> index) = 0;

  // Lets erasure change the events that read models get. Set it before they start.
  using ModelFeedWrapper = std::function<std::unique_ptr<Subscription>(const std::string& model, Position from,
                                                                       std::unique_ptr<Subscription>)>;
  void WrapModelFeeds(ModelFeedWrapper wrap) { wrap_model_feed_ = std::move(wrap); }
  const ModelFeedWrapper& model_feed_wrapper() const { return wrap_model_feed_; }

 private:
  ModelFeedWrapper wrap_model_feed_;
};

// Returns whether reading this log takes calls to another instance now.
inline bool IsRemote(EventStore& log) {
  const MovableLog* const movable = MovableLog::Of(log);
  return movable != nullptr && movable->replica() == nullptr;
}

// Like MovableLog::CheckReachable, for any log.
inline absl::Status CheckReachable(EventStore& log) {
  const MovableLog* const movable = MovableLog::Of(log);
  return movable == nullptr ? absl::OkStatus() : movable->CheckReachable();
}

}  // namespace daybook::store

#endif  // DAYBOOK_STORE_INTERNAL_MOVABLE_LOG_H_
