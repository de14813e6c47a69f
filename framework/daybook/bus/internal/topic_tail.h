#ifndef DAYBOOK_BUS_INTERNAL_TOPIC_TAIL_H_
#define DAYBOOK_BUS_INTERNAL_TOPIC_TAIL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"
#include "daybook/core/uuid.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"

namespace daybook::bus::internal {

enum class TopicKind {
  kEvents,  // keeps every record, unless it has a retention
  kStates,  // compacted: may lose any record but each key's last
};

// A topic's partition that is fed from the log.
struct LogTopic {
  TopicPartition partition;
  TopicKind kind = TopicKind::kEvents;
  std::uint32_t partitions = 1;  // of the log
  bool is_recoverable = true;    // whether errors may advise --recover_from_topics
  bool may_expire = false;       // the oldest records of an event topic may be gone (see NewReceipt)
};

// The event that a record holds. For a state, it is the last event in that state.
struct PublishedEvent {
  Position position;
  Uuid id;
  // Compared only if set. Earlier releases executed the commands again after a restore, so the events of their logs
  // can have the published ids with later times.
  std::optional<Timestamp> recorded_at = std::nullopt;
};

// Compares published events with a log. It is fastest if they come in order. Thread safety: one thread at a time.
class LogComparer {
 public:
  explicit LogComparer(store::EventStore& log) : log_(log) {}

  // kFailedPrecondition with reason TOPIC_AHEAD_OF_LOG or TOPIC_OF_ANOTHER_LOG; the store's errors.
  absl::Status Check(const PublishedEvent& event, const LogTopic& topic);

 private:
  absl::StatusOr<bool> MoveTo(Position position);

  store::EventStore& log_;
  std::unique_ptr<store::EventCursor> cursor_;  // null, or at an event
};

// Returns whether a reader of the topics has `tip` after this stored event, or after its placeholder. The reader
// rebuilds the envelope, so its tip can differ from the log's.
bool HasTipOnTopics(const store::EventView& event, const store::internal::LogTip& tip);

// Whether `status` says that a topic has events that the log lacks.
bool IsTopicConflict(const absl::Status& status);

// Where a topic ends.
struct TopicTail {
  Position position;             // the highest one; 0 = there is none
  Offset end;                    // after the last record
  std::int64_t states = 0;       // how many a state topic has had at least
  bool may_lack_states = false;  // its offsets show that it was copied or recreated (state_topic_check.h)
};

// Compares the first and last records of each topic with the log, and returns the tails in the order of `topics`.
// Records that are not events are skipped. Errors, the first that applies:
//   1. TOPIC_OF_ANOTHER_LOG, TOPIC_AHEAD_OF_LOG
//   2. kNotFound: a topic does not exist; kUnavailable, kDeadlineExceeded: the broker; the store's errors
//   3. TOPIC_EXPIRED, EVENTS_MISSING: a topic has lost records. The log has all that is left on the topics.
// If the log is a replica, `catch_up` brings it up to date before a topic counts as ahead of it.
absl::StatusOr<std::vector<TopicTail>> CompareTopics(Bus& bus, const std::vector<LogTopic>& topics,
                                                     store::EventStore& log, absl::Duration timeout,
                                                     const std::function<absl::Status()>& catch_up = {});

// A receipt is an input of the log that says how far an event topic has been written. It stands in for the topic's last
// record once that has expired. It describes only what the brokers have acknowledged, so a stale one is still true.
//
// Returns the receipt which says that `last` is the topic's last event before the offset `end`, or nullopt if the log
// has that receipt already.
absl::StatusOr<std::optional<store::InputPosition>> NewReceipt(store::EventStore& log, const LogTopic& topic,
                                                               Position last, Offset end);

// For a topic whose records in `range` include no event. Returns its last event, or nullopt if the log's receipt does
// not account for every expired record.
absl::StatusOr<std::optional<Position>> LastExpiredEvent(store::EventStore& log, const LogTopic& topic,
                                                         const OffsetRange& range);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_TOPIC_TAIL_H_
