#ifndef DAYBOOK_CONSOLE_INTERNAL_SCAN_H_
#define DAYBOOK_CONSOLE_INTERNAL_SCAN_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/console/internal/source.h"
#include "daybook/core/internal/log_place.h"

// Reads the logs without an index. Thread safety: one thread at a time.
namespace daybook::console::internal {

// An event without its payload.
struct Entry {
  LogPlace place;
  std::string stream;
  Revision revision;
  std::string type;
  EventMetadata metadata;
  // Names of events, commands, calls and deadlines. An entry's `cause` is among its parent's `effects`.
  std::string cause;
  std::vector<std::string> effects;
  // Of a process's step:
  bool is_step = false;
  bool ends_process = false;
  std::optional<LogPlace> input;
};

// A gap in each log, given by the position before it.
using Cut = std::map<PartitionId, std::uint64_t>;

// Bounds the work of one request.
class Budget {
 public:
  explicit Budget(int reads, absl::Duration time = absl::Milliseconds(300))
      : left_(reads), end_(MonotonicNow() + time) {}
  bool Take() { return left_-- > 0 && MonotonicNow() < end_; }

 private:
  int left_;
  absl::Duration end_;
};

// Merges the events between two cuts by their times, backwards or forwards.
class Scan {
 public:
  Scan(const Source& source, Cut from, Cut to, store::Direction direction)
      : source_(source),
        at_(std::move(from)),
        to_(std::move(to)),
        is_forwards_(direction == store::Direction::kForwards) {}

  bool done() const;
  // Precondition: not done().
  absl::StatusOr<Entry> Next();
  // Returns the text of the cut to continue from, or null at the end.
  boost::json::value cursor() const;

 private:
  std::uint64_t Remaining(PartitionId partition) const;
  absl::Status Fill(PartitionId partition);

  const Source& source_;
  Cut at_;
  const Cut to_;
  const bool is_forwards_;
  std::map<PartitionId, std::deque<Entry>> buffers_;
};

Cut EndOf(const Source& source);
// Returns the cut before the first events at or after `time`.
absl::StatusOr<Cut> CutBefore(const Source& source, Timestamp time);

// Places are written as "0:12,1:7". kNotFound: one is beyond the logs.
absl::StatusOr<LogPlaces> ParsePlaces(const Source& source, std::string_view text);
absl::Status ParseCut(const Source& source, std::string_view text, Cut& cut);
std::string TextOf(const LogPlace& place);
std::string TextOf(const Cut& cut);

absl::StatusOr<Entry> ReadEntry(const Source& source, const LogPlace& place);
absl::StatusOr<std::vector<Entry>> ReadStream(const Source& source, std::string_view stream, Revision from,
                                              store::Direction direction, std::size_t limit);
// Returns the event with its decoded payload.
absl::StatusOr<boost::json::object> ShowEvent(const Source& source, const Entry& entry);
// Decodes the state of an instance of this process manager.
boost::json::value InstanceJson(const Source& source, std::string_view category, const std::string& bytes);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_SCAN_H_
