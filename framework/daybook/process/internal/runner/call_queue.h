#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_CALL_QUEUE_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_CALL_QUEUE_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "daybook/process/internal/runner/held_work.h"
#include "daybook/process/internal/runner/process_progress.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

// A call that is not in flight.
struct QueuedCall {
  CallNumber number;
  std::string row_value;  // "" if it must be read from the to-do list
  std::string destination;
  std::uint32_t failures = 0;
  HeldWork::Handle held;
  ProcessProgress::Unanswered unanswered = {};
};

// Decides in which order the calls of one process manager to one name are made.
//
// Thread safety: one thread.
// Invariants:
//   1. A destination without room delays no other destination.
//   2. Within a destination, new calls and retries take turns, so neither starves the other.
//   3. The rows' values take at most kValueBytesMax. Beyond that, only their numbers are kept. New calls may use as
//      much again, because the stored list does not have their values yet.
//   4. New calls are made in order, until one fails while others wait. Those may all run into the timeout too, so the
//      newest and the oldest then take turns until none waits.
class CallQueue {
 public:
  static constexpr std::size_t kValueBytesMax = std::size_t{4} << 20U;

  enum class Lane : std::uint8_t { kNew, kRetries };

  // Each does nothing if the call is already here.
  void Add(QueuedCall call, Lane lane);
  void AddAt(QueuedCall call, absl::Duration due);

  std::optional<QueuedCall> Remove(CallNumber number);
  std::vector<QueuedCall> RemoveAll();
  void SkipBackoff(CallNumber number);
  void SkipAllBackoffs() { ReleaseUntil(absl::InfiniteDuration()); }

  // Removes and returns the calls to make now. `room_of` says how many more calls a destination accepts.
  std::vector<QueuedCall> Take(absl::Duration now, absl::FunctionRef<std::size_t(const std::string&)> room_of);

  std::size_t size() const { return entries_.size(); }
  // Estimates the memory of the calls, as if each had failed.
  std::size_t bytes() const { return size() * kCallBytes + value_bytes_; }

 private:
  static constexpr std::size_t kCallBytes = 448;  // an entry, its backoff, and its record in HeldWork

  struct Entry {
    QueuedCall call;
    std::optional<absl::Duration> due;  // nullopt: it is in a lane
  };
  struct Destination {
    std::array<std::deque<CallNumber>, 2> lanes;  // they may still name calls that were removed
    std::size_t next_lane = 0;
    bool has_failed = false;
    bool took_newest = false;
  };

  // Returns null if the call is already here.
  Entry* Insert(QueuedCall call, Lane lane);
  void Enqueue(Entry& entry, Lane lane);
  void ReleaseUntil(absl::Duration now);
  std::optional<QueuedCall> TakeFrom(Destination& destination);

  std::map<CallNumber, Entry> entries_;
  std::set<std::pair<absl::Duration, CallNumber>> backoffs_;
  std::map<std::string, Destination> destinations_;  // those with calls in a lane
  std::size_t value_bytes_ = 0;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_CALL_QUEUE_H_
