#include "daybook/runtime/internal/state_cache.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <utility>

#include "daybook/base/internal/check.h"
#include "daybook/base/internal/seeded_bugs.h"

namespace daybook::runtime::internal {
namespace {

constexpr std::size_t kEntryBytes = sizeof(CachedState) + 96;  // list node, map slot, allocator
constexpr std::size_t kEstimatedBytesMax = 4096;               // or an eighth of the state, if that is more

// Precedes a spilled state. No other process reads these bytes.
struct SpilledHeader {
  Revision revision;
  Position position;
  Revision snapshot_revision;
  std::uint64_t fingerprint = 0;
};

// Returns nullopt on any doubt.
std::optional<LoadedState> ParseSpilled(std::string_view bytes, const AggregateOps& ops,
                                        const store::StreamHead& head) {
  SpilledHeader header;
  if (bytes.size() < sizeof(header)) return std::nullopt;
  std::memcpy(&header, bytes.data(), sizeof(header));
  const bool is_current = header.revision == head.revision && header.position == head.position;
  if (!is_current && !daybook::internal::SeededBug("spilled_head_unchecked")) return std::nullopt;
  if (header.fingerprint != ops.state_fingerprint()) return std::nullopt;
  LoadedState loaded = {ops.NewState(), header.revision, header.position, header.snapshot_revision};
  if (!ops.ParseState(bytes.substr(sizeof(header)), *loaded.state).ok()) return std::nullopt;
  return loaded;
}

}  // namespace

StateCache::StateCache(const PartitionOptions& options) : bytes_max_(options.state_cache_bytes_max) {
  if (options.spill_directory.empty() || options.spill_bytes_max == 0) return;
  spill_.emplace(options.spill_directory, options.spill_bytes_max, *options.clock);
}

absl::StatusOr<LoadedState> StateCache::Load(store::EventStore& store, const AggregateOps& ops,
                                             const StreamId& stream) {
  if (const std::optional<std::string_view> bytes = spill_ ? spill_->Take(stream.text()) : std::nullopt) {
    const absl::StatusOr<store::StreamHead> head = store.Head(stream);
    if (!head.ok()) return head.status();
    if (std::optional<LoadedState> loaded = ParseSpilled(*bytes, ops, *head)) return *std::move(loaded);
  }
  return LoadState(store, ops, stream);
}

void StateCache::Spill(const CachedState& state) {
  if (!spill_ || state.revision == Revision()) return;
  if (state.broken && !daybook::internal::SeededBug("broken_state_spilled")) return;
  const SpilledHeader header = {state.revision, state.position, state.snapshot_revision, state.fingerprint};
  spilled_.assign(reinterpret_cast<const char*>(&header), sizeof(header));
  spilled_.append(state.ops->SerializeState(*state.state));
  spill_->Put(state.stream.text(), spilled_);
}

CachedState* StateCache::Find(const StreamId& stream) {
  const auto it = by_stream_.find(std::string_view(stream.text()));
  if (it == by_stream_.end()) return nullptr;
  it->second->used = true;
  return &*it->second;
}

CachedState* StateCache::Insert(CachedState state) {
  by_age_.push_front(std::move(state));
  CachedState& inserted = by_age_.front();
  const bool is_new = by_stream_.emplace(std::string_view(inserted.stream.text()), by_age_.begin()).second;
  DAYBOOK_CHECK(is_new, "a stream is cached once");
  inserted.bytes = 0;
  Count(inserted, Measure(inserted));
  return &inserted;
}

void StateCache::Changed(CachedState& state, std::size_t event_bytes) {
  state.estimated += event_bytes;
  if (state.changed && state.estimated < std::max(kEstimatedBytesMax, state.bytes / 8)) {
    Count(state, state.bytes + event_bytes);
    return;
  }
  state.changed = true;  // the first change makes a new state as large as its events
  state.estimated = 0;
  Count(state, Measure(state));
}

bool StateCache::BreakOutdated() {
  bool has_any = false;
  for (CachedState& state : by_age_) {
    if (state.fingerprint == state.ops->state_fingerprint()) continue;
    state.broken = true;
    has_any = true;
  }
  return has_any;
}

void StateCache::Erase(CachedState& state) {
  Count(state, 0);
  const auto it = by_stream_.find(std::string_view(state.stream.text()));
  const List::iterator place = it->second;
  by_stream_.erase(it);
  by_age_.erase(place);
}

void StateCache::Clear() {
  by_stream_.clear();
  by_age_.clear();
  if (spill_) spill_->Clear();
  bytes_.store(0, std::memory_order_relaxed);
}

void StateCache::Shrink(std::uint64_t durable_chunk, absl::FunctionRef<void(CachedState&)> before_eviction) {
  // Twice round at most: the first time clears the flags.
  for (std::size_t looks = 2 * by_age_.size(); bytes() > bytes_max_ && looks > 0; --looks) {
    CachedState& oldest = by_age_.back();
    if (!oldest.used && oldest.staged_in <= durable_chunk) {
      before_eviction(oldest);
      Spill(oldest);
      Erase(oldest);
      continue;
    }
    oldest.used = false;
    by_age_.splice(by_age_.begin(), by_age_, std::prev(by_age_.end()));
  }
}

std::size_t StateCache::Measure(const CachedState& state) const {
  return kEntryBytes + 2 * state.stream.text().size() + state.ops->StateBytes(*state.state);
}

void StateCache::Count(CachedState& state, std::size_t bytes) {
  bytes_.store(this->bytes() - state.bytes + bytes, std::memory_order_relaxed);
  state.bytes = bytes;
}

}  // namespace daybook::runtime::internal
