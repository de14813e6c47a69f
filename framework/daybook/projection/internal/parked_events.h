#ifndef DAYBOOK_PROJECTION_INTERNAL_PARKED_EVENTS_H_
#define DAYBOOK_PROJECTION_INTERNAL_PARKED_EVENTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/strings.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/projection/internal/parked.h"
#include "daybook/projection/internal/staged_writer.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

struct ParkedReference;

// A parked event as it is stored. The view points into the row.
struct ParkedEvent {
  std::string row;
  store::EventView event;
};

// The parked events of one projection: rows of its table (docs/internals/formats/read-models.md), and in memory what is
// asked for often. Changes are staged with the projection's rows, and count once Commit says that these are stored.
//
// Positions are packed (packed_position.h), for the logs of several partitions.
//
// Thread safety: staging, Load, Commit and Rollback on the projection's thread; everything else from any thread.
class ParkedEvents {
 public:
  struct Limits {
    std::size_t events_max;
    std::size_t bytes_max;
  };

  // Reads the table. kDataLoss: a row is damaged, or there are not `expected` of them.
  absl::Status Load(const store::KeyValueReader& models, store::TableId table, std::uint64_t expected);
  // For a model without a table: replaces the events of one log.
  void Assign(std::size_t log, std::span<const ParkedReference> parked);

  // Parks an event. kFailedPrecondition PARKED_EVENTS_FULL: there is no room.
  absl::Status Add(const store::EventView& event, std::string_view key, const Limits& limits, StagedWriter& out);
  // Why the oldest event of `key` fails.
  void Explain(std::string_view key, std::string_view why, StagedWriter& out);
  // Removes the oldest `count` events of `key`.
  void RemoveOldest(std::string_view key, std::size_t count, StagedWriter& out);
  void Commit();
  void Rollback();
  // How many are parked once what is staged is committed.
  std::uint64_t CountAfterCommit() const;

  // The oldest command of `key`; empty: none is parked. kDataLoss: a row is damaged.
  absl::StatusOr<std::deque<ParkedEvent>> OldestCommand(std::string_view key, const store::KeyValueReader& models,
                                                        store::TableId table) const;

  bool empty() const { return count_.load(std::memory_order_acquire) == 0; }
  std::uint64_t events() const { return count_.load(std::memory_order_acquire); }
  bool Has(Position position) const;
  // Whether an event of a stream with this key (the part behind the category) is parked.
  bool HasStreamKey(std::string_view stream_key) const;
  // Returns those keys; nullopt if there are more than `limit`.
  std::optional<std::vector<std::string>> StreamKeys(std::size_t limit) const;
  ParkedCount Count() const;
  std::vector<std::string> Keys() const;
  // 0: nothing is parked of `key`.
  std::uint64_t EventsOf(std::string_view key) const;
  // Up to `limit` keys behind `after`, in their order.
  std::vector<ParkedKey> List(std::string_view after, std::size_t limit) const;

 private:
  struct Place {
    std::string key;
    std::string stream_key;
    Position command;  // of its command's first event
    std::optional<Timestamp> recorded_at;
    std::size_t bytes = 0;
  };
  struct Queue {
    std::set<Position> events;
    std::string why;
  };

  static Place PlaceOf(const store::EventView& event, std::string_view key, std::size_t bytes);
  void Insert(Position position, Place place) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Erase(Position position) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  std::atomic<std::uint64_t> count_ = 0;

  // The projection's thread only.
  std::vector<std::pair<Position, Place>> added_;
  std::vector<Position> removed_;
  std::map<std::string, std::string> explained_;
  std::size_t added_bytes_ = 0;

  mutable absl::Mutex mu_;
  std::map<Position, Place> places_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, Queue, std::less<>> queues_ ABSL_GUARDED_BY(mu_);  // by key; none is empty
  StringMap<std::uint64_t> streams_ ABSL_GUARDED_BY(mu_);                  // events by the stream's key
  std::size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PARKED_EVENTS_H_
