#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_READ_AHEAD_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_READ_AHEAD_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/log_subscription.h"

namespace daybook::store::internal {

// Reads, unpacks and checks a part of the log on a thread of its own, while the caller works on earlier events.
//
//   ReadAhead ahead([&] { return NewLogReader(families); }, from, to);
//   DAYBOOK_ASSIGN_OR_RETURN(const EventView* event, ahead.Next());
//
// Thread safety: one thread at a time.
// Invariants:
//   1. An error is reported only after all events before it.
//   2. It holds at most kBatches batches, however slow the caller is.
class ReadAhead {
 public:
  // `to` is durable and ends a command.
  ReadAhead(absl::FunctionRef<std::unique_ptr<LogReader>()> new_reader, Position from, Position to);
  ~ReadAhead();

  // The next event, which lives until the next call. Precondition: it is not beyond `to`.
  absl::StatusOr<const EventView*> Next() {
    if (next_ == end_) [[unlikely]] {
      if (absl::Status taken = TakeBatch(); !taken.ok()) return taken;
    }
    return next_++;
  }

 private:
  static constexpr std::size_t kBatches = 4;

  struct Events {
    std::unique_ptr<LogReader> reader;  // has the bytes of `events`
    std::vector<EventView> events;
    absl::Status error;  // of what comes after them
  };

  absl::Status TakeBatch();
  void Run(Position from, Position to);
  bool HasBatch() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return read_ > used_; }
  bool HasWork() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) { return stopping_ || read_ - used_ < kBatches; }

  // A ring. Batches from `used_` up to `read_` belong to the caller, the others to the thread.
  std::array<Events, kBatches> batches_;

  // Used by the caller only.
  const Events* current_ = nullptr;
  const EventView* next_ = nullptr;
  const EventView* end_ = nullptr;

  absl::Mutex mu_;
  std::uint64_t read_ ABSL_GUARDED_BY(mu_) = 0;
  std::uint64_t used_ ABSL_GUARDED_BY(mu_) = 0;
  bool stopping_ ABSL_GUARDED_BY(mu_) = false;
  std::jthread thread_;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_READ_AHEAD_H_
