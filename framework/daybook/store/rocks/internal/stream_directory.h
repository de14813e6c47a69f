#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_STREAM_DIRECTORY_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_STREAM_DIRECTORY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/types/span.h"
#include "daybook/store/event_store.h"

namespace daybook::store::internal {

using Bits128 = std::pair<std::uint64_t, std::uint64_t>;

// SipHash-2-4 with 128 bits of output. Without the secret, nobody can construct two texts with the same hash.
Bits128 SipHash128(const Bits128& secret, std::string_view text);

// The heads of a store's streams in memory, by a hash of their names. It is split into shards, which grow separately. A
// shard that reaches its share of the memory limit drops the heads that changed least recently, and is then a cache.
//
//   directory.Update(heads);                            // the writer, after each commit
//   directory.AddStored(heads);                         // the loader, for all rows of the index
//   directory.SetLoaded();
//   auto head = directory.Find(directory.KeyOf(name));  // nullopt: ask the index
//
// Thread safety: every method from any thread.
// Invariants, provided that every change of a head is passed to Update:
//   1. A head that is here is the stream's latest.
//   2. "No such stream" is the answer only after SetLoaded, and only from a shard that has never dropped a head.
class StreamDirectory {
 public:
  struct Entry {
    Bits128 key;
    StreamHead head;  // revision 0 = a free slot
  };

  // Uses at least 64 KiB.
  explicit StreamDirectory(std::size_t bytes_max);

  Bits128 KeyOf(std::string_view stream) const { return SipHash128(secret_, stream); }

  // {0, 0}: the stream has no events. nullopt: the directory does not know.
  std::optional<StreamHead> Find(const Bits128& key) const;
  // The same for each of `keys`, and faster than one by one.
  void FindAll(absl::Span<const Bits128> keys, std::vector<std::optional<StreamHead>>& heads) const;

  // Stores the latest heads. Of two for the same stream, the later one counts.
  void Update(absl::Span<const Entry> entries);
  // Adds heads from the index, unless Update has stored newer ones. Returns false if the directory is full.
  bool AddStored(absl::Span<const Entry> entries);
  // Declares that every stream was passed to Update or AddStored.
  void SetLoaded();

 private:
  static constexpr std::size_t kShards = 256;

  // A hash table with linear probing, at most three quarters full.
  struct Shard {
    std::vector<Entry> slots;
    std::size_t used = 0;
    bool has_dropped = false;

    std::size_t HomeOf(const Bits128& key) const { return (key.second >> 32) * slots.size() >> 32; }
    // The slot with this key, or the free one where it belongs.
    std::size_t SlotOf(const Bits128& key) const;
    bool is_full() const { return used >= slots.size() / 4 * 3; }
    // Keeps only the heads after `dropped`.
    void Rebuild(std::size_t size, Position dropped);
    Position MedianPosition() const;
  };

  void Expect(const Bits128& key) const ABSL_SHARED_LOCKS_REQUIRED(mu_);
  std::optional<StreamHead> FindLocked(const Bits128& key) const ABSL_SHARED_LOCKS_REQUIRED(mu_);
  void Put(Shard& shard, const Entry& entry) const;

  const Bits128 secret_;
  const std::size_t shard_slots_max_;

  mutable absl::Mutex mu_;
  std::array<Shard, kShards> shards_ ABSL_GUARDED_BY(mu_);
  bool is_loaded_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_STREAM_DIRECTORY_H_
