#ifndef DAYBOOK_BUS_INTERNAL_GAP_SCAN_H_
#define DAYBOOK_BUS_INTERNAL_GAP_SCAN_H_

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Reads event topics from their beginning to find an event that is missing between two others. Up to release 0.5.0, a
// publisher continued behind a record that the brokers had refused.
//
// Thread safety: one thread at a time. The bus and the log outlive it.
class GapScan {
 public:
  // The input `source` of the log records that a scan has found no gap. No later start reads the topics again.
  GapScan(Bus& bus, const std::vector<LogTopic>& topics, store::EventStore& log, std::string source);

  // Reads for about a second. kDataLoss (reason EVENTS_MISSING): a topic has a gap. OK also if the brokers do not
  // respond. `store_input` may be empty.
  absl::Status Continue(const std::function<void(store::InputPosition)>& store_input);
  // The topics are empty, so this release writes all of their records. From any thread.
  void NoteEmptyTopics() { were_empty_ = true; }

 private:
  absl::Status ReadTopic(const TopicPartition& partition);

  Bus& bus_;
  store::EventStore& log_;
  const std::string source_;
  std::atomic<bool> were_empty_ = false;
  bool is_recorded_ = false;
  std::vector<TopicPartition> unread_;  // the last one is being read
  std::unique_ptr<Consumer> reader_;
  Offset next_;
  std::optional<Position> last_;  // of the events before `next_`
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_GAP_SCAN_H_
