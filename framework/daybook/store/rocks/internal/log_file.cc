#include "daybook/store/rocks/internal/log_file.h"

#include <algorithm>
#include <string>

#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/crc32c.h"
#include "daybook/store/rocks/internal/synced_marker.h"

namespace daybook::store::internal {
namespace {

// https://github.com/facebook/rocksdb/wiki/Write-Ahead-Log-File-Format: blocks of 32 KiB, in them records of
// {masked CRC-32C, little-endian length, type} and the payload. A batch is one record, or several if it does not fit
// into the block: {sequence 8, count 4, entries}.
constexpr std::size_t kBlock = kLogBlockBytes;
constexpr std::size_t kHeader = 7;
constexpr std::size_t kBatchHeader = 12;
constexpr std::size_t kMarkerEntry = 2;  // a tag and the length, before the marker's text
constexpr std::size_t kHeadSize = kBatchHeader + kMarkerEntry + kSyncedMarkerSize;
constexpr char kFull = 1;
constexpr char kFirst = 2;
constexpr char kMiddle = 3;
constexpr char kLast = 4;
constexpr char kLogDataTag = 3;

std::uint8_t ByteAt(std::string_view bytes, std::size_t at) { return static_cast<std::uint8_t>(bytes[at]); }

std::uint64_t LittleEndian(std::string_view bytes, std::size_t at, std::size_t size) {
  std::uint64_t value = 0;
  for (std::size_t i = size; i-- > 0;) value = value << 8 | ByteAt(bytes, at + i);
  return value;
}

std::uint32_t Mask(std::uint32_t crc) { return (crc >> 15 | crc << 17) + 0xa282ead8u; }

// One record: a whole batch or a part of one.
struct Record {
  char type;
  std::string_view payload;
  std::uint64_t end;
};

// The record at `offset`, or after the zeros that fill a block in which no header fits. nullopt if it is not whole.
std::optional<Record> RecordAt(std::string_view log, std::uint64_t offset) {
  if (kBlock - offset % kBlock < kHeader) offset = offset / kBlock * kBlock + kBlock;
  const std::size_t end = std::min<std::size_t>(log.size(), offset / kBlock * kBlock + kBlock);
  if (offset + kHeader > end) return std::nullopt;
  const std::size_t length = LittleEndian(log, offset + 4, 2);
  const char type = log[offset + 6];
  if (type < kFull || type > kLast || offset + kHeader + length > end) return std::nullopt;
  if (LittleEndian(log, offset, 4) != Mask(ExtendCrc32c(0, log.substr(offset + 6, 1 + length)))) return std::nullopt;
  return Record{type, log.substr(offset + kHeader, length), offset + kHeader + length};
}

// The head of the batch that begins with `record`; nullopt if not enough of it is whole.
std::optional<BatchHead> HeadFrom(std::string_view log, const Record& record) {
  if (record.type != kFull && record.type != kFirst) return std::nullopt;
  if (record.payload.size() >= kHeadSize || record.type == kFull) {
    if (record.payload.size() < kBatchHeader) return std::nullopt;
    return ReadBatchHead(record.payload);
  }
  std::string head(record.payload);
  for (std::optional<Record> next = RecordAt(log, record.end); next && head.size() < kHeadSize;
       next = RecordAt(log, next->end)) {
    if (next->type != kMiddle && next->type != kLast) break;
    head.append(next->payload);
    if (next->type == kLast) break;
  }
  if (head.size() < kBatchHeader) return std::nullopt;
  return ReadBatchHead(head);
}

}  // namespace

bool HasWholeRecords(std::string_view block) {
  for (std::uint64_t offset = 0; offset < block.size() && offset + kHeader <= kBlock;) {
    const std::optional<Record> record = RecordAt(block, offset);
    if (!record) return false;
    offset = record->end;
  }
  return true;
}

BatchHead ReadBatchHead(std::string_view batch) {
  BatchHead head;
  head.sequence = LittleEndian(batch, 0, 8);
  head.changes = static_cast<std::uint32_t>(LittleEndian(batch, 8, 4));
  batch.remove_prefix(kBatchHeader);
  if (batch.size() < kMarkerEntry + kSyncedMarker.size() || batch[0] != kLogDataTag) return head;
  const std::size_t size = ByteAt(batch, 1);
  const std::string_view marker = batch.substr(kMarkerEntry, size);
  head.synced = marker.starts_with(kSyncedMarker);
  if ((head.synced || marker.starts_with(kUnsyncedMarker)) && marker.size() == kSyncedMarkerSize) {
    head.durable = ReadBigEndian64(marker.data() + kSyncedMarker.size());
  }
  return head;
}

bool LogFile::Next() {
  std::optional<Record> record = RecordAt(bytes_, offset_);
  if (!record) {
    // Zeros up to the end are what a file held before it became a log, or fill a block. They are no damage.
    if (bytes_.find_first_not_of('\0', offset_) == std::string_view::npos) offset_ = bytes_.size();
    return false;
  }
  const std::optional<BatchHead> head = HeadFrom(bytes_, *record);
  if (!head) return false;
  while (record->type != kFull && record->type != kLast) {
    record = RecordAt(bytes_, record->end);
    if (!record || (record->type != kMiddle && record->type != kLast)) return false;
  }
  head_ = *head;
  begin_ = offset_;
  offset_ = record->end;
  return true;
}

std::vector<BatchHead> SyncedBatchesFrom(std::string_view bytes, std::uint64_t offset) {
  std::vector<std::uint64_t> begins;
  constexpr std::size_t kBefore = kHeader + kBatchHeader + kMarkerEntry;
  for (std::size_t at = bytes.find(kSyncedMarker, offset); at != std::string_view::npos;
       at = bytes.find(kSyncedMarker, at + 1)) {
    if (at >= offset + kBefore) begins.push_back(at - kBefore);
  }
  // A marker may be split between two blocks: its batch then begins in the last bytes of the first one.
  for (std::uint64_t end = offset / kBlock * kBlock + kBlock; end < bytes.size(); end += kBlock) {
    for (std::uint64_t begin = std::max<std::uint64_t>(offset, end - kHeader - kHeadSize); begin + kHeader <= end;
         ++begin) {
      if (bytes[begin + 6] == kFirst) begins.push_back(begin);
    }
  }
  std::sort(begins.begin(), begins.end());
  begins.erase(std::unique(begins.begin(), begins.end()), begins.end());
  std::vector<BatchHead> synced;
  for (const std::uint64_t begin : begins) {
    const std::optional<Record> record = RecordAt(bytes, begin);
    const std::optional<BatchHead> head = record ? HeadFrom(bytes, *record) : std::nullopt;
    if (head && head->synced) synced.push_back(*head);
  }
  return synced;
}

}  // namespace daybook::store::internal
