#ifndef DAYBOOK_BUS_INTERNAL_REPEAT_FINDER_H_
#define DAYBOOK_BUS_INTERNAL_REPEAT_FINDER_H_

#include <map>
#include <memory>
#include <set>
#include <span>
#include <stop_token>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/bus.h"

namespace daybook::bus::internal {

// Finds the records of Daybook events that their partition also has at a lower offset.
//
// A search continues where the last one found an original, so a copy of a whole topic takes one pass. An event without
// an original costs a pass for each call. Thread safety: one thread at a time.
class RepeatFinder {
 public:
  explicit RepeatFinder(std::unique_ptr<Consumer> consumer) : consumer_(std::move(consumer)) {}

  // Returns the repeats among `records`, which are in the order of their offsets. kCancelled: a stop was requested.
  // Other errors as Consumer::Poll and Consumer::health.
  absl::StatusOr<std::set<const Record*>> Find(std::span<const Record* const> records, const std::stop_token& stop);

 private:
  struct Search {
    std::multimap<std::string, const Record*, std::less<>> open;  // by event id
    std::set<const Record*> repeats;
    Offset end;  // of the last record in question
  };

  absl::Status Scan(const TopicPartition& partition, OffsetRange range, Search& search, const std::stop_token& stop);
  // Returns whether the record is the original of an open one.
  static bool Match(const Record& record, Search& search);

  const std::unique_ptr<Consumer> consumer_;
  std::map<TopicPartition, Offset> last_originals_;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_REPEAT_FINDER_H_
