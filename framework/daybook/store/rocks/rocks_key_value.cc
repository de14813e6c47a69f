#include "daybook/store/rocks/rocks_key_value.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/batch_checks.h"
#include "daybook/store/rocks/internal/range_deletes.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"

namespace daybook::store::internal {
namespace {

class RocksKeyValueCursor : public KeyValueCursor {
 public:
  RocksKeyValueCursor(std::shared_ptr<const KeyValueTable> table, std::shared_ptr<const Pinned> pinned,
                      std::string_view begin, std::string_view end)
      : table_(std::move(table)), pinned_(std::move(pinned)), begin_(begin), end_(end), bound_(end_) {
    rocksdb::ReadOptions options = Reading();
    if (pinned_ != nullptr) options.snapshot = pinned_->snapshot();
    if (!end_.empty()) options.iterate_upper_bound = &bound_;
    rows_.reset(table_->db->NewIterator(options, table_->family));
  }

  absl::StatusOr<bool> Next() override {
    if (!started_) {
      started_ = true;
      rows_->Seek(begin_);
    } else if (rows_->Valid()) {
      rows_->Next();
    }
    if (rows_->Valid()) {
      key_ = ToView(rows_->key());
      value_ = ToView(rows_->value());
      return true;
    }
    if (!rows_->status().ok()) return FromRocks(rows_->status(), absl::StrCat("table ", table_->name));
    return false;
  }
  std::string_view key() const override { return key_; }
  std::string_view value() const override { return value_; }

 private:
  const std::shared_ptr<const KeyValueTable> table_;
  const std::shared_ptr<const Pinned> pinned_;
  const std::string begin_;
  const std::string end_;
  const rocksdb::Slice bound_;
  std::unique_ptr<rocksdb::Iterator> rows_;
  bool started_ = false;
  std::string_view key_, value_;  // callers read them several times per row
};

class FailedCursor : public KeyValueCursor {
 public:
  explicit FailedCursor(absl::Status error) : error_(std::move(error)) {}
  absl::StatusOr<bool> Next() override { return error_; }
  std::string_view key() const override { return {}; }
  std::string_view value() const override { return {}; }

 private:
  const absl::Status error_;
};

class RocksKeyValueSnapshot : public KeyValueReader {
 public:
  RocksKeyValueSnapshot(const RocksKeyValue& kv, rocksdb::DB& db)
      : kv_(kv), pinned_(std::make_shared<Pinned>(db, kv.row_cache())) {}
  absl::StatusOr<std::optional<std::string>> Get(TableId table, std::string_view key) const override {
    return kv_.GetAt(table, key, pinned_.get());
  }
  absl::StatusOr<bool> AppendTo(TableId table, std::string_view key, std::string& out) const override {
    return kv_.AppendAt(table, key, pinned_.get(), out);
  }
  std::unique_ptr<KeyValueCursor> Scan(TableId table, std::string_view begin, std::string_view end) const override {
    return kv_.ScanAt(table, begin, end, pinned_);
  }

 private:
  const RocksKeyValue& kv_;
  const std::shared_ptr<const Pinned> pinned_;
};

bool DeletesRanges(const WriteBatch& batch) {
  return std::any_of(batch.changes().begin(), batch.changes().end(), [](const WriteBatch::Change& change) {
    return change.kind == WriteBatch::Change::Kind::kDeleteRange;
  });
}

bool SpansTables(const WriteBatch& batch) {
  return std::any_of(batch.changes().begin(), batch.changes().end(),
                     [&](const WriteBatch::Change& change) { return change.table != batch.changes().front().table; });
}

}  // namespace

// --- Tables ----------------------------------------------------------------------------------------------------------

absl::StatusOr<TableId> RocksKeyValue::OpenTable(std::string_view name) {
  DAYBOOK_RETURN_IF_ERROR(CheckTableName(name));
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  absl::MutexLock lock(&mu_);
  const auto found = names_.find(name);
  if (found != names_.end()) return TableId(found->second);
  rocksdb::ColumnFamilyHandle* family = nullptr;
  const rocksdb::Status created =
      opened_.db->CreateColumnFamily(TableOptions(), absl::StrCat(ToAbsl(kTablePrefix), ToAbsl(name)), &family);
  if (!created.ok()) return FromRocks(created, absl::StrCat(path_, ": creating table ", ToAbsl(name)));
  return Add(name, family);
}

absl::Status RocksKeyValue::DropTable(std::string_view name) {
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  absl::MutexLock lock(&mu_);
  const auto found = names_.find(name);
  if (found == names_.end()) return absl::NotFoundError(absl::StrCat("no table \"", ToAbsl(name), "\""));
  RowCache::Write write(row_cache_);
  write.AnnounceDrop(tables_[found->second]->cached);
  const rocksdb::Status dropped = opened_.db->DropColumnFamily(tables_[found->second]->family);
  if (!dropped.ok()) return FromRocks(dropped, absl::StrCat(path_, ": dropping table ", ToAbsl(name)));
  tables_.erase(found->second);
  names_.erase(found);
  return absl::OkStatus();
}

std::vector<std::string> RocksKeyValue::TableNames() const {
  absl::ReaderMutexLock lock(&mu_);
  std::vector<std::string> names;
  for (const auto& [name, id] : names_) names.push_back(name);
  return names;
}

absl::StatusOr<std::shared_ptr<const KeyValueTable>> RocksKeyValue::Find(TableId table) const {
  absl::ReaderMutexLock lock(&mu_);
  const auto found = tables_.find(table.value());
  if (found == tables_.end()) {
    return absl::NotFoundError(absl::StrCat(path_, ": table ", table.value(), " was dropped or never opened"));
  }
  return found->second;
}

// --- Reading and writing ---------------------------------------------------------------------------------------------

absl::StatusOr<bool> RocksKeyValue::AppendAt(TableId table, std::string_view key, const Pinned* pinned,
                                             std::string& out) const {
  if (pinned != nullptr && row_cache_.AppendTo(table, key, pinned->horizon(), out)) return true;
  DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<const KeyValueTable> found, Find(table));
  rocksdb::ReadOptions options = Reading();
  if (pinned != nullptr) options.snapshot = pinned->snapshot();
  rocksdb::PinnableSlice value;
  const rocksdb::Status status = opened_.db->Get(options, found->family, ToSlice(key), &value);
  if (status.IsNotFound()) return false;
  if (!status.ok()) return FromRocks(status, absl::StrCat("table ", found->name));
  out.append(value.data(), value.size());
  if (pinned != nullptr) row_cache_.Offer(found->cached, key, ToView(value), pinned->horizon());
  return true;
}

absl::StatusOr<std::optional<std::string>> RocksKeyValue::GetAt(TableId table, std::string_view key,
                                                                const Pinned* pinned) const {
  std::string value;
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, AppendAt(table, key, pinned, value));
  if (!found) return std::optional<std::string>();
  return std::optional<std::string>(std::move(value));
}

std::unique_ptr<KeyValueCursor> RocksKeyValue::ScanAt(TableId table, std::string_view begin, std::string_view end,
                                                      std::shared_ptr<const Pinned> pinned) const {
  absl::StatusOr<std::shared_ptr<const KeyValueTable>> found = Find(table);
  if (!found.ok()) return std::make_unique<FailedCursor>(found.status());
  return std::make_unique<RocksKeyValueCursor>(*std::move(found), std::move(pinned), begin, end);
}

absl::Status RocksKeyValue::Stage(const WriteBatch& batch, rocksdb::WriteBatch& rows, RowCache::Write& write) const {
  RangeDeletes ranges(*opened_.db);
  const bool has_ranges = DeletesRanges(batch);
  for (const WriteBatch::Change& change : batch.changes()) {
    DAYBOOK_RETURN_IF_ERROR(CheckChange(change));
    const auto found = tables_.find(change.table.value());
    if (found == tables_.end()) {
      return absl::NotFoundError(
          absl::StrCat(path_, ": table ", change.table.value(), " was dropped or never opened; nothing is written"));
    }
    rocksdb::ColumnFamilyHandle* const family = found->second->family;
    const auto announce = [&](std::string_view key) { write.Announce(found->second->cached, key); };
    absl::Status staged;
    switch (change.kind) {
      case WriteBatch::Change::Kind::kPut:
        announce(change.key);
        staged = FromRocks(rows.Put(family, change.key, change.value), "staging a change");
        if (has_ranges) ranges.Put(change.table.value(), change.key);
        break;
      case WriteBatch::Change::Kind::kDelete:
        announce(change.key);
        staged = FromRocks(rows.Delete(family, change.key), "staging a change");
        break;
      case WriteBatch::Change::Kind::kDeleteRange:
        staged = ranges.Delete(change.table.value(), family, change.key, change.value, rows, announce);
        break;
    }
    if (!staged.ok()) return staged;
  }
  return absl::OkStatus();
}

absl::Status RocksKeyValue::Write(const WriteBatch& batch, Durability durability) {
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  // Tables are flushed one by one, so only the log keeps such a batch whole.
  if (durability == Durability::kReplayable && SpansTables(batch)) durability = Durability::kUnsynced;
  CountForBypass(batch, durability);
  const bool needs_log = durability != Durability::kReplayable;
  if (!DeletesRanges(batch)) {
    absl::ReaderMutexLock with_others(&order_mu_);
    if (!needs_log || !bypasses_log_) return StageAndWrite(batch, durability);
  }
  absl::MutexLock alone(&order_mu_);
  if (needs_log) DAYBOOK_RETURN_IF_ERROR(EndBypass());
  return StageAndWrite(batch, durability);
}

absl::Status RocksKeyValue::StageAndWrite(const WriteBatch& batch, Durability durability) {
  absl::ReaderMutexLock lock(&mu_);
  rocksdb::WriteBatch rows(batch.bytes() + batch.changes().size() * 16 + 48);
  if (durability == Durability::kSynced) DAYBOOK_RETURN_IF_ERROR(marker_.Stage(rows));
  RowCache::Write write(row_cache_);
  DAYBOOK_RETURN_IF_ERROR(Stage(batch, rows, write));
  if (durability != Durability::kSynced && rows.Count() == 0) return absl::OkStatus();
  const absl::Status written = WriteStaged(rows, durability);
  if (!written.ok()) write.MarkFailed();
  return written;
}

absl::Status RocksKeyValue::WriteStaged(rocksdb::WriteBatch& rows, Durability durability) {
  rocksdb::WriteOptions options;
  options.sync = durability == Durability::kSynced && !daybook::internal::SeededBug("sync_skipped");
  options.disableWAL = bypasses_log_;
  const rocksdb::Status written = opened_.db->Write(options, &rows);
  if (written.ok()) {
    if (durability == Durability::kSynced) marker_.Synced(rows);
    return absl::OkStatus();
  }
  const absl::Status error = FromRocks(
      written,
      absl::StrCat(path_, ": a write failed. Whether it is stored is known only after the store is opened again"));
  poison_.Set(error);
  return error;
}

std::unique_ptr<KeyValueReader> RocksKeyValue::Snapshot() const {
  return std::make_unique<RocksKeyValueSnapshot>(*this, *opened_.db);
}

}  // namespace daybook::store::internal
