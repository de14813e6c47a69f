#include "daybook/api/internal/lists/parsed_rows.h"

#include <functional>
#include <utility>

#include "daybook/api/internal/stored_rows.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/row_writer.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kParsedRowsBytes = std::size_t{32} << 20U;
constexpr std::size_t kParsedRowBytesMax = std::size_t{16} << 10U;  // as stored

// The JSON has every field, so it also bounds the parsed message roughly.
std::size_t MemoryOf(const ParsedRow& row) {
  std::size_t bytes = sizeof(row) + row.stored.size() * 4 + row.json.size() * 3;
  for (const std::vector<std::string>& values : row.exact) bytes += (1 + values.size()) * sizeof(std::string);
  return bytes;
}

}  // namespace

ParsedRowCache::ParsedRowCache() : shard_bytes_max_(daybook::internal::FitCache(kParsedRowsBytes) / kShards) {}

ParsedRowCache::Slot& ParsedRowCache::Shard::SlotOf(std::uint64_t hash) {
  if (slots.empty()) slots.resize(kSlotsPerShard);
  return slots[hash / kShards % kSlotsPerShard];
}

void ParsedRowCache::Shard::Evict(Slot& slot) {
  if (slot.row != nullptr) bytes -= MemoryOf(*std::exchange(slot.row, nullptr));
}

std::shared_ptr<const ParsedRow> ParsedRowCache::Find(std::uint64_t hash, const ViewPart& view,
                                                      std::string_view stored) {
  Shard& shard = shards_[hash % kShards];
  const absl::MutexLock lock(&shard.mu);
  const std::shared_ptr<const ParsedRow>& row = shard.SlotOf(hash).row;
  return row != nullptr && row->view == &view && row->stored == stored ? row : nullptr;
}

bool ParsedRowCache::NoteSent(std::uint64_t hash) {
  Shard& shard = shards_[hash % kShards];
  const absl::MutexLock lock(&shard.mu);
  const bool is_repeated = shard.SlotOf(hash).last_sent == hash;
  shard.SlotOf(hash).last_sent = is_repeated ? 0 : hash;
  return is_repeated;
}

void ParsedRowCache::Insert(std::uint64_t hash, std::shared_ptr<const ParsedRow> row) {
  const std::size_t bytes = MemoryOf(*row);
  if (bytes > shard_bytes_max_) return;
  Shard& shard = shards_[hash % kShards];
  const absl::MutexLock lock(&shard.mu);
  Slot& slot = shard.SlotOf(hash);
  shard.Evict(slot);
  while (shard.bytes + bytes > shard_bytes_max_) shard.Evict(shard.slots[shard.next_evicted++ % kSlotsPerShard]);
  shard.bytes += bytes;
  slot.row = std::move(row);
}

bool ListedRow::HasType(std::string_view stored) {
  const std::string_view mark = codec::internal::TypeMarkIn(stored);
  if (mark == type_mark_) return true;
  if (IsOfOtherType(*view_.type, stored)) return false;
  type_mark_ = mark;
  return true;
}

absl::Status ListedRow::Load(std::string_view stored) {
  stored_ = stored;
  cached_ = nullptr;
  if (stored.size() <= kParsedRowBytesMax) {
    hash_ = Hash64(stored) + std::hash<const ViewPart*>()(&view_);
    cached_ = cache_.Find(hash_, view_, stored);
  }
  if (cached_ != nullptr) return absl::OkStatus();
  if (scratch_ == nullptr) scratch_.reset(view_.type->New());
  DAYBOOK_ASSIGN_OR_RETURN(shown_, part_.Split(stored, *scratch_));
  return absl::OkStatus();
}

void ListedRow::NoteSent() {
  if (cached_ != nullptr || stored_.size() > kParsedRowBytesMax || !cache_.NoteSent(hash_)) return;
  // The scratch message may still have the memory of larger rows.
  std::unique_ptr<Message> message(scratch_->New());
  message->CopyFrom(*scratch_);
  auto row = std::make_shared<ParsedRow>(&view_, std::string(stored_), std::move(message), "", "",
                                         ExactRowOf(*scratch_), revision());
  if (!shown_.empty()) row->shown = std::string_view(row->stored).substr(shown_.data() - stored_.data(), shown_.size());
  if (!part_.AppendJson(shown_, row->json).ok()) return;
  row->json.shrink_to_fit();
  cached_ = row;
  cache_.Insert(hash_, std::move(row));
}

absl::Status ListedRow::AppendJson(std::string& out) {
  if (cached_ == nullptr) return part_.AppendJson(shown_, out);
  out += cached_->json;
  return absl::OkStatus();
}

}  // namespace daybook::app::internal
