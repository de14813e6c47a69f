#ifndef DAYBOOK_RUNTIME_INTERNAL_STATE_CACHE_H_
#define DAYBOOK_RUNTIME_INTERNAL_STATE_CACHE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/strings.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/load_state.h"
#include "daybook/runtime/internal/spill_file.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime::internal {

// A stream's state with everything that is staged folded in.
struct CachedState {
  StreamId stream;
  const AggregateOps* ops = nullptr;
  std::unique_ptr<StateBox> state;
  Revision revision;
  Position position;                          // of the last event
  std::uint64_t staged_in = 0;                // the chunk that changed it last
  bool broken = false;                        // user code threw in it, or it is outdated: do not use it
  std::size_t bytes = 0;                      // as counted against the limit
  bool changed = false;                       // since it is here
  std::size_t estimated = 0;                  // of `bytes`: what was added since they were measured
  Revision snapshot_revision;                 // what a load would begin from
  absl::Duration loaded_at;                   // monotonic
  std::optional<absl::Duration> snapshot_at;  // monotonic; of the last one taken since the load
  std::uint64_t fingerprint = 0;              // of `ops`, before the load
  bool snapshot_due = false;
  bool used = false;  // since the cache last looked at it

  // These belong to QuietSnapshots.
  bool is_busy = false;  // it has changed since `waits_since`
  std::optional<std::list<CachedState*>::iterator> waits_at;
  absl::Duration waits_since;
};

// The states of the streams used last, up to a limit in bytes: when it is passed, the oldest go that were not used
// since they were last looked at (second chance; a hit then writes one flag and moves nothing). What holds staged
// events stays, whatever the limit: the log does not have them yet. Evicted states go to the spill file, if any.
//
// Thread safety: one thread; bytes() from any.
class StateCache {
 public:
  explicit StateCache(const PartitionOptions& options);

  // Prefetches the table slot that Find will read.
  void ExpectPlace(const StreamId& stream) const { by_stream_.prefetch(std::string_view(stream.text())); }
  // Marks it as used. nullptr if it is not here. The pointer lives until Erase, Clear, or Shrink.
  CachedState* Find(const StreamId& stream);
  // The durable state of a stream that is not here: from the spill file if that matches the stream's head, and
  // otherwise as LoadState.
  absl::StatusOr<LoadedState> Load(store::EventStore& store, const AggregateOps& ops, const StreamId& stream);
  // Precondition: the stream is not here.
  CachedState* Insert(CachedState state);
  // Counts its size again after events of `event_bytes`. That is an estimate most of the time: measuring after each
  // change would cost more than the change.
  void Changed(CachedState& state, std::size_t event_bytes);
  // Marks the states as broken that were loaded before a correction of their fold. Returns whether there are any.
  bool BreakOutdated();
  void Erase(CachedState& state);
  void Clear();
  // Drops until the limit holds, or the rest is staged in a chunk after `durable_chunk`.
  void Shrink(std::uint64_t durable_chunk, absl::FunctionRef<void(CachedState&)> before_eviction);

  std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }

 private:
  using List = std::list<CachedState>;

  void Spill(const CachedState& state);
  std::size_t Measure(const CachedState& state) const;
  void Count(CachedState& state, std::size_t bytes);

  const std::size_t bytes_max_;
  List by_age_;  // the one to look at next last
  absl::flat_hash_map<std::string_view, List::iterator, daybook::internal::StringHash, daybook::internal::StringEq>
      by_stream_;
  std::atomic<std::size_t> bytes_{0};
  std::optional<SpillFile> spill_;
  std::string spilled_;  // reused by Spill
};

}  // namespace daybook::runtime::internal

#endif  // DAYBOOK_RUNTIME_INTERNAL_STATE_CACHE_H_
