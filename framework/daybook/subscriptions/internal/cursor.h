#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_CURSOR_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_CURSOR_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/internal/history.h"

namespace daybook::subscriptions::internal {

// A subscriber's position in each partition's log. Its text is PARTITION:POSITION:CHECK for each partition, separated
// by commas. The check is the hash of the event at that position, so a cursor is valid only in the same history.
//
// Thread safety: one thread at a time. The partitions outlive it.
class Cursor {
 public:
  // `text` is a cursor, "end", or empty for the beginning. Errors: BAD_PARAMETER, and LOG_REPLACED if the number of
  // partitions differs.
  static absl::StatusOr<Cursor> Parse(std::string_view text, const std::vector<runtime::Partition*>& partitions);

  // Compares the cursor with the logs, or resolves "end". Returns false while this instance's replica may be behind the
  // cluster; call it again then. LOG_REPLACED: the logs do not contain the cursor's events.
  absl::StatusOr<bool> Verify();
  // Returns whether the cursor has a text, which "end" lacks until it is verified.
  bool is_known() const { return !is_end_ || verified_ == places_.size(); }

  std::size_t partitions() const { return places_.size(); }
  store::EventStore& log(std::size_t partition) const { return places_[partition].partition->store(); }
  Position position(std::size_t partition) const { return places_[partition].position; }
  void Advance(std::size_t partition, Position to) { places_[partition].position = to; }
  std::uint64_t PositionSum() const;
  bool IsAtEnd() const;

  // Reads the last event of each partition that has advanced. Precondition: is_known().
  absl::StatusOr<std::string> Format();

 private:
  struct Place {
    runtime::Partition* partition = nullptr;
    Position position;
    store::internal::LogMark mark;         // at `position` or earlier
    std::optional<std::uint64_t> barrier;  // the result of RequestBarrier
  };

  absl::StatusOr<bool> VerifyPlace(Place& place) const;

  std::vector<Place> places_;
  std::size_t verified_ = 0;  // the number of leading places
  bool is_end_ = false;
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_CURSOR_H_
