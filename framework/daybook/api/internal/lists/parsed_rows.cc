#include "daybook/api/internal/lists/parsed_rows.h"

#include <functional>
#include <utility>

#include "daybook/api/internal/stored_rows.h"
#include "daybook/app/message_json.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/strings.h"
#include "daybook/codec/internal/row_writer.h"

namespace daybook::app::internal {
namespace {

constexpr std::size_t kParsedRowsBytes = std::size_t{32} << 20U;
constexpr std::size_t kParsedRowBytesMax = std::size_t{16} << 10U;  // as stored

// The JSON has every field, so it also bounds the parsed message roughly.
std::size_t MemoryOf(const ParsedRow& row) { return sizeof(row) + (row.stored.size() + row.json.size()) * 3; }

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

ListedRow::ListedRow(const ViewPart& view, ParsedRowCache& cache)
    : view_(view), shown_field_(view.ShownField()), cache_(cache) {}

absl::Status ListedRow::Load(std::string_view stored) {
  stored_ = stored;
  cached_ = nullptr;
  if (stored.size() <= kParsedRowBytesMax) {
    hash_ = Hash64(stored) + std::hash<const ViewPart*>()(&view_);
    cached_ = cache_.Find(hash_, view_, stored);
  }
  if (cached_ != nullptr) return absl::OkStatus();
  if (scratch_ == nullptr) scratch_.reset(view_.type->New());
  return ParseRowInto(view_, stored, *scratch_);
}

const Message& ListedRow::Shown(const Message& row) const {
  return shown_field_ == nullptr ? row : row.GetReflection()->GetMessage(row, shown_field_);
}

void ListedRow::NoteSent() {
  if (cached_ != nullptr || stored_.size() > kParsedRowBytesMax || !cache_.NoteSent(hash_)) return;
  // The scratch message may still have the memory of larger rows.
  std::unique_ptr<Message> message(scratch_->New());
  message->CopyFrom(*scratch_);
  auto row = std::make_shared<ParsedRow>(&view_, std::string(stored_), std::move(message), "", "");
  app::AppendJson(Shown(*row->message), row->json);
  row->json.shrink_to_fit();
  if (shown_field_ != nullptr) row->part_wire = Shown(*row->message).SerializeAsString();
  cached_ = row;
  cache_.Insert(hash_, std::move(row));
}

void ListedRow::AppendJson(std::string& out) {
  NoteSent();
  if (cached_ == nullptr) return app::AppendJson(Shown(*scratch_), out);
  out += cached_->json;
}

void ListedRow::AppendWire(std::string& out) {
  NoteSent();
  if (shown_field_ == nullptr) {
    return AppendLengthPrefixed(out, codec::internal::RowBytesAs(*view_.type, stored_).value_or(""));
  }
  if (cached_ == nullptr) return AppendLengthPrefixed(out, Shown(*scratch_).SerializeAsString());
  AppendLengthPrefixed(out, cached_->part_wire);
}

}  // namespace daybook::app::internal
