#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_LOG_FILE_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_LOG_FILE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace daybook::store::internal {

// Write-ahead logs and the MANIFEST consist of blocks of this size.
inline constexpr std::size_t kLogBlockBytes = 32 * 1024;

// Whether the written part of one block consists of records with valid checksums.
bool HasWholeRecords(std::string_view block);

// The beginning of a batch in RocksDB's write-ahead log.
struct BatchHead {
  std::uint64_t sequence = 0;  // of its first change; the others follow without a gap
  std::uint32_t changes = 0;
  bool synced = false;  // begins with kSyncedMarker
  // What the marker says: the sequence number after the last durable change. nullopt in logs of release 0.1.0, and in
  // unsynced batches of format 1.
  std::optional<std::uint64_t> durable;

  std::uint64_t next() const { return sequence + changes; }
};

// The head of a serialised batch. Precondition: it has the 12 bytes of RocksDB's own header.
BatchHead ReadBatchHead(std::string_view batch);

// Walks over the batches of one write-ahead log file, up to the first that is damaged or incomplete.
//
//   LogFile log(bytes);
//   while (log.Next()) Use(log.head());
//   if (log.offset() < bytes.size()) …   // damaged there
//
// Thread safety: one thread at a time.
class LogFile {
 public:
  // `bytes` outlive this object.
  explicit LogFile(std::string_view bytes) : bytes_(bytes) {}

  bool Next();
  // Of the batch that the last Next() found.
  const BatchHead& head() const { return head_; }
  std::uint64_t begin() const { return begin_; }
  // Where the next batch begins, or where the damage is.
  std::uint64_t offset() const { return offset_; }

 private:
  const std::string_view bytes_;
  BatchHead head_;
  std::uint64_t begin_ = 0;
  std::uint64_t offset_ = 0;
};

// The synced batches whose beginning is whole, at or after `offset`, in order; whatever is between them.
std::vector<BatchHead> SyncedBatchesFrom(std::string_view bytes, std::uint64_t offset);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_LOG_FILE_H_
