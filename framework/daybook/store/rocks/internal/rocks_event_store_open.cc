// Opening and closing: everything that decides whether a directory may be used.
#include <rocksdb/convenience.h>

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/directory_loader.h"
#include "daybook/store/rocks/internal/index_repair.h"
#include "daybook/store/rocks/internal/log_end.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/internal/rocks_file_system.h"
#include "daybook/store/rocks/internal/spare_logs.h"

namespace daybook::store {
namespace internal {
namespace {

// Tables that are hardly written to keep the log alive. This much of it is read when a store opens after a crash.
constexpr std::uint64_t kLogBytesMax = 32 * 1024 * 1024;

}  // namespace

RocksEventStore::RocksEventStore(const RocksEventStoreOptions& options,
                                 std::shared_ptr<rocksdb::FileSystem> file_system, const RunLimits& limits)
    : options_(options),
      file_system_(std::move(file_system)),
      limits_(limits),
      poison_(options.path, &first_damage_),
      index_damage_(file_system_, options.path),
      directory_(options.stream_directory_bytes_max) {}

RocksEventStore::~RocksEventStore() {
  if (watermark_ != nullptr) watermark_->Close();
  directory_loader_ = {};
  ingester_.reset();
  absl::MutexLock lock(&write_mu_);
  const bool has_unsynced = watermark_ != nullptr && !is_synced() && poison_.Check().ok();
  if (has_unsynced && SyncLog().ok()) mark_->Set(commit_.number);
  if (mark_) mark_->Sync();
  opened_.Close();
}

absl::StatusOr<std::unique_ptr<RocksEventStore>> RocksEventStore::Open(const RocksEventStoreOptions& options,
                                                                       std::shared_ptr<rocksdb::FileSystem> file_system,
                                                                       const RunLimits& limits) {
  const IndexDamage damage(file_system, options.path);
  const bool known = damage.known();
  absl::StatusOr<std::unique_ptr<RocksEventStore>> store = OpenOnce(options, file_system, limits);
  if (store.ok() || known || !damage.known()) return store;
  return OpenOnce(options, file_system, limits);  // it has just found out that the index is damaged
}

absl::StatusOr<std::unique_ptr<RocksEventStore>> RocksEventStore::OpenOnce(
    const RocksEventStoreOptions& options, const std::shared_ptr<rocksdb::FileSystem>& file_system,
    const RunLimits& limits) {
  std::unique_ptr<RocksEventStore> store(new RocksEventStore(options, file_system, limits));
  absl::Status status = store->OpenDatabaseFiles();
  if (status.ok()) status = Annotate(store->Recover(), options.path);
  if (status.ok()) return store;
  return IsDamage(status) && !absl::IsDataLoss(status) ? absl::DataLossError(status.message()) : status;
}

absl::Status RocksEventStore::OpenDatabaseFiles() {
  DAYBOOK_ASSIGN_OR_RETURN(const bool exists, PrepareDirectory(*file_system_, options_.path));
  if (exists) DAYBOOK_RETURN_IF_ERROR(CheckFamilies());
  rocksdb::DBOptions options = CommonOptions();
  options.allow_concurrent_memtable_write = false;  // there is one writer
  options.max_total_wal_size = kLogBytesMax;
  options.create_if_missing = !exists;
  options.create_missing_column_families = true;
  options.listeners.push_back(std::make_shared<PoisonListener>(poison_));
  options.listeners.push_back(std::make_shared<IndexDamageListener>(index_damage_));
  const FamilySettings settings = {rocksdb::NewLRUCache(options_.block_cache_bytes), options_.outcome_retention,
                                   options_.clock, ingested_, page_rewrites_};
  const std::vector<rocksdb::ColumnFamilyDescriptor> families = EventStoreFamilies(settings);
  std::shared_ptr<rocksdb::FileSystem> files = file_system_;
  if (is_synced()) {
    const auto spares = std::make_shared<SpareLogs>(file_system_, options_.path);
    DAYBOOK_RETURN_IF_ERROR(spares->Find());
    files = spares;
  }
  written_logs_ = std::make_shared<WrittenLogs>(files);
  // The marker is not started: the latest sequence number may be an ingest's, and in no log.
  DAYBOOK_ASSIGN_OR_RETURN(opened_,
                           OpenWithoutDamagedIndex(options, written_logs_, options_.path, families, index_damage_));
  return absl::OkStatus();
}

absl::Status RocksEventStore::CheckFamilies() {
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(file_system_);
  rocksdb::DBOptions options;
  options.env = env.get();
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> names, ListFamilies(options, options_.path));
  const auto recent = kFamilyNames.begin() + static_cast<std::size_t>(Family::kRecent);
  const bool is_format_1 = std::find(names.begin(), names.end(), *recent) == names.end();
  const auto known = is_format_1 ? recent : kFamilyNames.end();
  for (const std::string& name : names) {
    if (std::find(kFamilyNames.begin(), known, name) != known) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        options_.path, ": holds the table \"", name,
        "\", which this version of the event store does not know: open it with the version that wrote it"));
  }
  return absl::OkStatus();
}

absl::Status RocksEventStore::Recover() {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> format, Get(Family::kMeta, kMetaFormat));
  const std::unique_ptr<rocksdb::Iterator> log(opened_.db->NewIterator(Reading(), family(Family::kEvents)));
  log->SeekToLast();
  if (!log->Valid() && !log->status().ok()) return FromRocks(log->status(), "the end of the log");
  const bool has_events = log->Valid();
  {
    absl::MutexLock lock(&write_mu_);
    if (has_events && log->key().size() != 8) return absl::DataLossError("the log's last key is not valid");
    if (has_events) log_end_ = Position(ReadBigEndian64(log->key().data()));
    DAYBOOK_ASSIGN_OR_RETURN(CommittedMark mark, CommittedMark::Open(file_system_, options_.path));
    mark_.emplace(std::move(mark));
  }
  // A directory without a format row is new, or its creation was interrupted; with events in it, it is neither.
  if (!format && has_events) return absl::DataLossError("the row \"format\" is missing");
  if (!format) DAYBOOK_RETURN_IF_ERROR(WriteFirstRows());
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint32_t stored, CheckIdentity());
  DAYBOOK_RETURN_IF_ERROR(CheckLogEnd(stored));
  if (stored < kNewestFormat) DAYBOOK_RETURN_IF_ERROR(ChangeFrom1());
  DAYBOOK_RETURN_IF_ERROR(StartMemoryIndex());
  directory_loader_ = LoadDirectory(*opened_.db, family(Family::kIndex), directory_, first_damage_);
  absl::MutexLock lock(&write_mu_);
  watermark_ = std::make_shared<internal::DurableWatermark>(log_end_);
  return absl::OkStatus();
}

absl::Status RocksEventStore::WriteFirstRows() {
  absl::MutexLock lock(&write_mu_);
  DAYBOOK_RETURN_IF_ERROR(BeginBatch());
  DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kMeta, kMetaFormat, NumberValue(kMetaFormat, kNewestFormat)));
  DAYBOOK_RETURN_IF_ERROR(
      StagePut(Family::kMeta, kMetaPartition, NumberValue(kMetaPartition, options_.partition.value())));
  DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kMeta, kMetaEpoch, NumberValue(kMetaEpoch, 0)));
  return WriteStaged("writing the first rows");
}

absl::Status RocksEventStore::WriteStaged(std::string_view purpose) {
  rocksdb::WriteOptions synced;
  synced.sync = true;
  DAYBOOK_RETURN_IF_ERROR(FromRocks(opened_.db->Write(synced, &rows_), purpose));
  marker_.Synced(rows_);
  return absl::OkStatus();
}

absl::Status RocksEventStore::SyncLog() {
  absl::MutexLock turn(&log_mu_);
  if (log_failed_) return absl::UnavailableError("a write to the write-ahead log has failed");
  return FromRocks(opened_.db->SyncWAL(), absl::StrCat(options_.path, ": syncing the write-ahead log"));
}

absl::StatusOr<std::uint32_t> RocksEventStore::CheckIdentity() {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::uint64_t> format, GetNumber(kMetaFormat));
  if (!format || *format < kOldestFormat || *format > kNewestFormat) {
    return absl::FailedPreconditionError(absl::StrCat("format version ", format.value_or(0),
                                                      ", but this program knows versions up to ", kNewestFormat,
                                                      " only: open it with the version that wrote it"));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::uint64_t> partition, GetNumber(kMetaPartition));
  if (!partition) return absl::DataLossError("the row \"partition\" is missing");
  if (*partition != options_.partition.value()) {
    return absl::FailedPreconditionError(
        absl::StrCat("this is partition ", *partition, ", not ", options_.partition.value(), ": check the directory"));
  }
  return static_cast<std::uint32_t>(*format);
}

absl::StatusOr<CommitRow> RocksEventStore::ReadIndexMark() const {
  const absl::StatusOr<std::optional<std::string>> row = Get(Family::kIndex, kIndexMark);
  if (!row.ok()) return index_damage_.Explain(row.status());
  if (!*row) return CommitRow{};
  const std::optional<CommitRow> mark = ParseCommitValue(**row, kIndexMark);
  if (!mark) return index_damage_.Explain(DamagedRow("index", kIndexMark));
  return *mark;
}

absl::StatusOr<CommitRow> RocksEventStore::ReadCommit(std::uint32_t format) const {
  if (format == 1) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> row, Get(Family::kMeta, kMetaCommit));
    if (!row) return absl::DataLossError("the row \"commit\" is missing");
    const std::optional<CommitRow> commit = ParseCommitValue(*row);
    if (!commit) return DamagedRow("meta", kMetaCommit);
    return *commit;
  }
  DAYBOOK_ASSIGN_OR_RETURN(const CommitRow mark, ReadIndexMark());
  return LastBatch(*opened_.db, family(Family::kRecent), mark);
}

// The places that know where the log ends agree, or something acknowledged is missing.
absl::Status RocksEventStore::CheckLogEnd(std::uint32_t format) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::uint64_t> epoch, GetNumber(kMetaEpoch));
  if (!epoch) return absl::DataLossError("the row \"epoch\" is missing");
  DAYBOOK_ASSIGN_OR_RETURN(const CommitRow commit, ReadCommit(format));
  absl::MutexLock lock(&write_mu_);
  epoch_ = WriterEpoch(*epoch);
  commit_ = commit;
  if (daybook::internal::SeededBug("log_damage_skipped")) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(internal::CheckLogEnd(commit_, log_end_, mark_->number()));
  mark_->Set(commit_.number);
  return absl::OkStatus();
}

absl::Status RocksEventStore::FlushAll() {
  DAYBOOK_RETURN_IF_ERROR(IngestAll());
  rocksdb::FlushOptions options;
  options.allow_write_stall = true;
  return FromRocks(opened_.db->Flush(options, opened_.families), "flush");
}

absl::Status RocksEventStore::CompactAll() {
  DAYBOOK_RETURN_IF_ERROR(FlushAll());
  rocksdb::CompactRangeOptions options;
  options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
  for (rocksdb::ColumnFamilyHandle* handle : opened_.families) {
    DAYBOOK_RETURN_IF_ERROR(FromRocks(opened_.db->CompactRange(options, handle, nullptr, nullptr), "compaction"));
  }
  return absl::OkStatus();
}

}  // namespace internal

absl::StatusOr<std::unique_ptr<EventStore>> OpenRocksEventStore(const RocksEventStoreOptions& options) {
  return OpenRocksEventStoreOn(rocksdb::FileSystem::Default(), options);
}

absl::StatusOr<std::unique_ptr<EventStore>> OpenRocksEventStoreOn(std::shared_ptr<rocksdb::FileSystem> file_system,
                                                                  const RocksEventStoreOptions& options) {
  return internal::RocksEventStore::Open(options, std::move(file_system));
}

}  // namespace daybook::store
