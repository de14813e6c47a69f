#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_KEY_VALUE_IMPL_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_KEY_VALUE_IMPL_H_

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/call_once.h"
#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/open.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/row_cache.h"
#include "daybook/store/rocks/internal/synced_marker.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::store::internal {

inline constexpr std::string_view kTablePrefix = "table.";  // before a table's name: none is RocksDB's "default"

// A column family that stays alive while a cursor uses it, even if the table is dropped meanwhile.
struct KeyValueTable {
  KeyValueTable(rocksdb::DB* database, rocksdb::ColumnFamilyHandle* handle, std::string_view table, TableId id)
      : db(database), family(handle), name(table), cached(id) {}
  KeyValueTable(const KeyValueTable&) = delete;
  KeyValueTable& operator=(const KeyValueTable&) = delete;
  ~KeyValueTable() {
    // Fails only for RocksDB's own default family, which no table is.
    [[maybe_unused]] const rocksdb::Status status = db->DestroyColumnFamilyHandle(family);
  }

  rocksdb::DB* const db;
  rocksdb::ColumnFamilyHandle* const family;
  const std::string name;
  const RowCache::Table cached;
};

// A snapshot of the database, released with its last user.
class Pinned {
 public:
  Pinned(rocksdb::DB& db, const RowCache& rows) : db_(db), horizon_(rows.Horizon()), snapshot_(db.GetSnapshot()) {}
  Pinned(const Pinned&) = delete;
  Pinned& operator=(const Pinned&) = delete;
  ~Pinned() { db_.ReleaseSnapshot(snapshot_); }
  const rocksdb::Snapshot* snapshot() const { return snapshot_; }
  RowCache::Ticket horizon() const { return horizon_; }

 private:
  rocksdb::DB& db_;
  const RowCache::Ticket horizon_;  // must be read before the snapshot is taken
  const rocksdb::Snapshot* const snapshot_;
};

class RocksKeyValue : public KeyValue {
 public:
  // As OpenRocksKeyValue, on any file system.
  static absl::StatusOr<std::unique_ptr<RocksKeyValue>> Open(const RocksKeyValueOptions& options,
                                                             std::shared_ptr<rocksdb::FileSystem> file_system);
  // As ReadRocksKeyValue.
  static absl::StatusOr<std::unique_ptr<RocksKeyValue>> OpenToRead(const std::string& path);
  ~RocksKeyValue() override;

  absl::StatusOr<std::optional<std::string>> Get(TableId table, std::string_view key) const override {
    return GetAt(table, key, nullptr);
  }
  absl::StatusOr<bool> AppendTo(TableId table, std::string_view key, std::string& out) const override {
    return AppendAt(table, key, nullptr, out);
  }
  std::unique_ptr<KeyValueCursor> Scan(TableId table, std::string_view begin, std::string_view end) const override {
    return ScanAt(table, begin, end, nullptr);
  }
  absl::StatusOr<TableId> OpenTable(std::string_view name) override;
  absl::Status DropTable(std::string_view name) override;
  std::vector<std::string> TableNames() const override;
  absl::Status Write(const WriteBatch& batch, Durability durability) override;
  std::unique_ptr<KeyValueReader> Snapshot() const override;
  // What a Get without a snapshot reads is what has a sequence number up to this one.
  std::uint64_t ChangeNumber() const override { return opened_.db->GetLatestSequenceNumber(); }

  // Reading as of `pinned`; null = now.
  absl::StatusOr<std::optional<std::string>> GetAt(TableId table, std::string_view key, const Pinned* pinned) const;
  absl::StatusOr<bool> AppendAt(TableId table, std::string_view key, const Pinned* pinned, std::string& out) const;
  std::unique_ptr<KeyValueCursor> ScanAt(TableId table, std::string_view begin, std::string_view end,
                                         std::shared_ptr<const Pinned> pinned) const;

  // Starts or ends the bypass of the write-ahead log, and flushes the tables while it lasts. `bytes_min` of replayable
  // batches since the last call start it. Runs every few seconds by itself; public for tests.
  absl::Status ReviewBypass(std::uint64_t bytes_min);

  // Calls `look` while nothing is written, and the files hold every batch.
  absl::Status BetweenBatches(absl::FunctionRef<absl::Status()> look);

  // As in log_rewrite.h.
  absl::Status Purge(const std::stop_token& stop);

  // For tests that look at files.
  rocksdb::DB& database() { return *opened_.db; }
  absl::StatusOr<std::shared_ptr<const KeyValueTable>> Find(TableId table) const;
  RowCache& row_cache() const { return row_cache_; }

 private:
  explicit RocksKeyValue(const RocksKeyValueOptions& options);

  absl::Status OpenFiles(std::shared_ptr<rocksdb::FileSystem> file_system);
  // Makes tables of the families that are open.
  void AddTables();
  absl::Status CheckFormat();
  rocksdb::ColumnFamilyOptions TableOptions() const { return KeyValueFamily(cache_); }
  TableId Add(std::string_view name, rocksdb::ColumnFamilyHandle* family) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status RemoveTombstones();
  absl::Status StageAndWrite(const WriteBatch& batch, Durability durability) ABSL_SHARED_LOCKS_REQUIRED(order_mu_);
  absl::Status WriteStaged(rocksdb::WriteBatch& rows, Durability durability) ABSL_SHARED_LOCKS_REQUIRED(order_mu_);
  absl::Status Stage(const WriteBatch& batch, rocksdb::WriteBatch& rows, RowCache::Write& write) const
      ABSL_SHARED_LOCKS_REQUIRED(mu_);

  // The bypass of the write-ahead log: log_bypass.cc.
  void CountForBypass(const WriteBatch& batch, Durability durability);
  absl::Status EndBypass() ABSL_EXCLUSIVE_LOCKS_REQUIRED(order_mu_);
  absl::Status FlushTables();
  struct Tuning;
  void TuneTables(const Tuning& tuning);
  std::vector<TableId> TableIds() const;

  const std::string path_;
  const std::shared_ptr<rocksdb::Cache> cache_;
  mutable RowCache row_cache_;  // takes its memory from cache_
  Poison poison_;
  OpenDatabase opened_;
  SyncedMarker marker_;

  // Held alone by a batch that deletes ranges: it must know every row in them when it is written.
  absl::Mutex order_mu_ ABSL_ACQUIRED_BEFORE(mu_);
  bool bypasses_log_ ABSL_GUARDED_BY(order_mu_) = false;

  // Since the last review.
  std::atomic<std::uint64_t> replayable_bytes_ = 0;
  std::atomic<bool> needed_log_ = false;
  absl::once_flag reviews_started_;
  std::optional<daybook::internal::PeriodicTask> reviews_;  // from the first replayable batch on

  // Held shared by a write, so that no table goes while a batch names it.
  mutable absl::Mutex mu_;
  std::uint32_t last_table_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<std::string, std::uint32_t, std::less<>> names_ ABSL_GUARDED_BY(mu_);
  absl::flat_hash_map<std::uint32_t, std::shared_ptr<const KeyValueTable>> tables_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_KEY_VALUE_IMPL_H_
