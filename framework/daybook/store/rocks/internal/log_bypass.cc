// Under heavy load, replayable batches bypass the write-ahead log of a key-value store. Under light load they do not:
// the flushes that replace the log would cost more than it, since each small file causes compactions.
//
// Invariants:
//   1. During a bypass, no log that recovery reads has a batch. So the sequence numbers that the bypass uses never lie
//      between two logged batches, where recovery would take them for damage.
//   2. A bypass ends with a flush of all tables, before the next batch is logged. So recovery never applies a batch to
//      a table that lacks an earlier one.
#include <rocksdb/db.h>
#include <rocksdb/options.h>
#include <rocksdb/status.h>
#include <rocksdb/transaction_log.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "absl/base/call_once.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/status.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

constexpr absl::Duration kReviewInterval = absl::Seconds(5);
constexpr std::uint64_t kBypassBytesMin = std::uint64_t{16} << 20U;  // one memtable in each interval

// False if it cannot be told.
bool HasEmptyLog(rocksdb::DB& db) {
  std::uint64_t oldest = 0;
  rocksdb::VectorLogPtr logs;  // without the empty ones
  return db.GetIntProperty(rocksdb::DB::Properties::kMinLogNumberToKeep, &oldest) && db.GetSortedWalFiles(logs).ok() &&
         std::ranges::all_of(logs, [&](const auto& log) { return log->LogNumber() < oldest; });
}

}  // namespace

struct RocksKeyValue::Tuning {
  std::size_t memtable_bytes = kWriteBufferBytes;
  int memtables = kWriteBuffersMax;
  int level0_files = 4;  // RocksDB's default
};

void RocksKeyValue::CountForBypass(const WriteBatch& batch, Durability durability) {
  if (durability != Durability::kReplayable) {
    needed_log_ = true;
    return;
  }
  replayable_bytes_ += batch.bytes();
  absl::call_once(reviews_started_, [this] {
    reviews_.emplace(kReviewInterval, [this] {
      if (const absl::Status reviewed = ReviewBypass(kBypassBytesMin); !reviewed.ok()) poison_.Set(reviewed);
    });
  });
}

absl::Status RocksKeyValue::ReviewBypass(std::uint64_t bytes_min) {
  const std::uint64_t bytes = replayable_bytes_.exchange(0);
  const bool needed_log = needed_log_.exchange(false);
  bool is_active = false;
  {
    const absl::ReaderMutexLock with_others(&order_mu_);
    is_active = bypasses_log_;
  }
  const bool is_wanted = !needed_log && bytes >= (is_active ? bytes_min / 2 : bytes_min);
  // With random keys, each compaction of level 0 rewrites all of level 1, so heavy load collects more rows for it.
  TuneTables(is_wanted ? Tuning{.memtable_bytes = 4 * kWriteBufferBytes, .memtables = 2, .level0_files = 10}
                       : Tuning());
  if (!is_active && !is_wanted) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(FlushTables());  // writers go on meanwhile, so little is left for the flush that stops them
  if (is_active && is_wanted) return absl::OkStatus();
  const absl::MutexLock alone(&order_mu_);
  if (!is_wanted) return EndBypass();
  DAYBOOK_RETURN_IF_ERROR(FlushTables());
  bypasses_log_ = HasEmptyLog(*opened_.db);
  return absl::OkStatus();
}

absl::Status RocksKeyValue::EndBypass() {
  if (bypasses_log_) DAYBOOK_RETURN_IF_ERROR(FlushTables());
  bypasses_log_ = false;
  return absl::OkStatus();
}

// Slow work on the tables must not hold the lock: readers would queue behind an OpenTable.
std::vector<TableId> RocksKeyValue::TableIds() const {
  std::vector<TableId> ids;
  const absl::ReaderMutexLock lock(&mu_);
  for (const auto& [name, id] : names_) ids.emplace_back(id);
  return ids;
}

void RocksKeyValue::TuneTables(const Tuning& tuning) {
  for (const TableId id : TableIds()) {
    const auto table = Find(id);
    if (!table.ok() || !poison_.Check().ok()) continue;
    if (opened_.db->GetOptions((*table)->family).write_buffer_size == tuning.memtable_bytes) continue;
    const rocksdb::Status resized = opened_.db->SetOptions(
        (*table)->family, {{"write_buffer_size", absl::StrCat(tuning.memtable_bytes)},
                           {"max_write_buffer_number", absl::StrCat(tuning.memtables)},
                           {"level0_file_num_compaction_trigger", absl::StrCat(tuning.level0_files)}});
    if (!resized.ok() && Find(id).ok()) poison_.Set(FromRocks(resized, absl::StrCat(path_, ": resizing memtables")));
  }
}

absl::Status RocksKeyValue::FlushTables() {
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  rocksdb::FlushOptions options;
  options.allow_write_stall = true;  // or it waits for compactions
  rocksdb::Status flushed = opened_.db->Flush(options);
  for (const TableId id : TableIds()) {
    const auto table = Find(id);
    if (!flushed.ok() || !table.ok()) continue;
    const rocksdb::Status status = opened_.db->Flush(options, (*table)->family);
    if (Find(id).ok()) flushed = status;  // otherwise it was dropped meanwhile
  }
  if (!flushed.ok()) poison_.Set(FromRocks(flushed, absl::StrCat(path_, ": flushing the tables")));
  return poison_.Check();
}

}  // namespace daybook::store::internal
