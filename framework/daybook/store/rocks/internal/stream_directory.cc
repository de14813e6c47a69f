#include "daybook/store/rocks/internal/stream_directory.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "absl/types/span.h"
#include "daybook/base/internal/prefetch.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/strings.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::store::internal {
namespace {

constexpr std::size_t kShardSlotsMin = 8;
constexpr std::size_t kShardSlotsMax = std::size_t{1} << 31;
constexpr std::size_t kSlotsAhead = 8;  // are prefetched

struct SipState {
  std::uint64_t v0, v1, v2, v3;

  [[gnu::always_inline]] void TwoRounds() {
#pragma GCC unroll 2
    for (int i = 0; i < 2; ++i) {
      v0 += v1;
      v2 += v3;
      v1 = std::rotl(v1, 13) ^ v0;
      v3 = std::rotl(v3, 16) ^ v2;
      v0 = std::rotl(v0, 32) + v3;
      v2 += v1;
      v1 = std::rotl(v1, 17) ^ v2;
      v3 = std::rotl(v3, 21) ^ v0;
      v2 = std::rotl(v2, 32);
    }
  }
  [[gnu::always_inline]] void Absorb(std::uint64_t word) {
    v3 ^= word;
    TwoRounds();
    v0 ^= word;
  }
  [[gnu::always_inline]] std::uint64_t Squeeze() {
    TwoRounds();
    TwoRounds();
    return v0 ^ v1 ^ v2 ^ v3;
  }
};

Bits128 NewHashSecret() {
  const std::string bytes = daybook::internal::RandomBytes(16);
  return {ReadBigEndian64(bytes.data()), ReadBigEndian64(bytes.data() + 8)};
}

}  // namespace

// Words are read in the machine's byte order: the hashes never leave the process.
Bits128 SipHash128(const Bits128& secret, std::string_view text) {
  SipState state = {secret.first ^ 0x736f6d6570736575, secret.second ^ 0x646f72616e646f6d ^ 0xee,
                    secret.first ^ 0x6c7967656e657261, secret.second ^ 0x7465646279746573};
  std::uint64_t last = std::uint64_t{text.size()} << 56;
  for (std::uint64_t word = 0; text.size() >= sizeof(word); text.remove_prefix(sizeof(word))) {
    std::memcpy(&word, text.data(), sizeof(word));
    state.Absorb(word);
  }
  for (std::size_t i = 0; i < text.size(); ++i) last |= std::uint64_t{static_cast<unsigned char>(text[i])} << (8 * i);
  state.Absorb(last);
  state.v2 ^= 0xee;
  const std::uint64_t first = state.Squeeze();
  state.v1 ^= 0xdd;
  return {first, state.Squeeze()};
}

std::size_t StreamDirectory::Shard::SlotOf(const Bits128& key) const {
  std::size_t slot = HomeOf(key);
  while (slots[slot].head.revision != Revision() && slots[slot].key != key) {
    if (++slot == slots.size()) slot = 0;
  }
  return slot;
}

void StreamDirectory::Shard::Rebuild(std::size_t size, Position dropped) {
  const std::vector<Entry> old = std::exchange(slots, std::vector<Entry>(size));
  used = 0;
  for (const Entry& entry : old) {
    if (entry.head.position <= dropped) continue;
    slots[SlotOf(entry.key)] = entry;
    ++used;
  }
}

Position StreamDirectory::Shard::MedianPosition() const {
  std::vector<Position> positions;
  positions.reserve(used);
  for (const Entry& entry : slots) {
    if (entry.head.revision != Revision()) positions.push_back(entry.head.position);
  }
  const auto median = positions.begin() + static_cast<std::ptrdiff_t>(positions.size() / 2);
  std::nth_element(positions.begin(), median, positions.end());
  return *median;
}

StreamDirectory::StreamDirectory(std::size_t bytes_max)
    : secret_(NewHashSecret()),
      shard_slots_max_(std::clamp(bytes_max / kShards / sizeof(Entry), kShardSlotsMin, kShardSlotsMax)) {
  for (Shard& shard : shards_) shard.slots.resize(kShardSlotsMin);
}

void StreamDirectory::Expect(const Bits128& key) const {
  const Shard& shard = shards_[key.first % kShards];
  daybook::internal::Prefetch(&shard.slots[shard.HomeOf(key)], 2 * sizeof(Entry));
}

std::optional<StreamHead> StreamDirectory::FindLocked(const Bits128& key) const {
  const Shard& shard = shards_[key.first % kShards];
  const StreamHead& head = shard.slots[shard.SlotOf(key)].head;
  if (head.revision != Revision() || (is_loaded_ && !shard.has_dropped)) return head;
  if (daybook::internal::SeededBug("incomplete_directory_trusted")) return head;
  return std::nullopt;
}

std::optional<StreamHead> StreamDirectory::Find(const Bits128& key) const {
  const absl::ReaderMutexLock lock(&mu_);
  return FindLocked(key);
}

void StreamDirectory::FindAll(absl::Span<const Bits128> keys, std::vector<std::optional<StreamHead>>& heads) const {
  heads.clear();
  const absl::ReaderMutexLock lock(&mu_);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (i + kSlotsAhead < keys.size()) Expect(keys[i + kSlotsAhead]);
    heads.push_back(FindLocked(keys[i]));
  }
}

void StreamDirectory::Put(Shard& shard, const Entry& entry) const {
  Entry& slot = shard.slots[shard.SlotOf(entry.key)];
  if (slot.head.revision == Revision()) ++shard.used;
  if (slot.head.revision < entry.head.revision) slot = entry;
  if (!shard.is_full()) return;
  if (shard.slots.size() < shard_slots_max_) {
    shard.Rebuild(std::min(2 * shard.slots.size(), shard_slots_max_), Position());
  } else {
    shard.Rebuild(shard.slots.size(), shard.MedianPosition());
    shard.has_dropped = true;
  }
}

void StreamDirectory::Update(absl::Span<const Entry> entries) {
  const absl::MutexLock lock(&mu_);
  for (const Entry& entry : entries) Put(shards_[entry.key.first % kShards], entry);
}

bool StreamDirectory::AddStored(absl::Span<const Entry> entries) {
  const absl::MutexLock lock(&mu_);
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (i + kSlotsAhead < entries.size()) Expect(entries[i + kSlotsAhead].key);
    Shard& shard = shards_[entries[i].key.first % kShards];
    // The shard may have dropped a later head of this stream.
    if (!shard.has_dropped) Put(shard, entries[i]);
  }
  return !std::all_of(shards_.begin(), shards_.end(), [](const Shard& shard) { return shard.has_dropped; });
}

void StreamDirectory::SetLoaded() {
  const absl::MutexLock lock(&mu_);
  is_loaded_ = true;
}

}  // namespace daybook::store::internal
