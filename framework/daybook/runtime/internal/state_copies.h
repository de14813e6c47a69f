#ifndef DAYBOOK_RUNTIME_INTERNAL_STATE_COPIES_H_
#define DAYBOOK_RUNTIME_INTERNAL_STATE_COPIES_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/strings.h"
#include "daybook/core/stream_id.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/load_state.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// Copies of states that the decider has just changed, for a reader that is about to load them. Inside a Scope,
// LoadState takes a copy instead of replaying the stream.
//
// Thread safety: every method from any thread.
// Invariants:
//   1. A copy is used only if its commit has succeeded and it matches the stream's head. So it equals a replay.
//   2. Nothing is copied until a reader has loaded a state inside a Scope.
//   3. The copies take at most kBytesMax. All are dropped when that is reached.
class StateCopies {
 public:
  static constexpr std::size_t kStateBytesMax = std::size_t{16} << 10U;
  static constexpr std::size_t kBytesMax = std::size_t{32} << 20U;

  struct Copy {
    const AggregateOps* ops = nullptr;
    LoadedState loaded;
    std::size_t bytes = 0;
    std::shared_ptr<const std::atomic<bool>> is_durable;
  };

  // Offers the copies to this thread's loads while it lives.
  class Scope {
   public:
    explicit Scope(StateCopies* copies);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    StateCopies* const outer_;
  };

  // Returns whether a state of this size is worth a copy.
  bool Wants(std::size_t bytes) const { return bytes <= kStateBytesMax && has_reader_.load(std::memory_order_relaxed); }
  // Replaces the stream's copy.
  void Put(const StreamId& stream, Copy copy) ABSL_LOCKS_EXCLUDED(mu_);
  // Removes the stream's copy from those in this thread's Scope, and returns it if it is the state at `head`.
  static std::optional<LoadedState> Take(const AggregateOps& ops, const StreamId& stream,
                                         const store::StreamHead& head);

 private:
  std::optional<Copy> Remove(const StreamId& stream) ABSL_LOCKS_EXCLUDED(mu_);

  std::atomic<bool> has_reader_ = false;

  absl::Mutex mu_;
  StringMap<Copy> copies_ ABSL_GUARDED_BY(mu_);
  std::size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_STATE_COPIES_H_
