// The conversion of format 1, and the index in memory, whose rows are ingested later.
#include <rocksdb/write_buffer_manager.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/rocks/internal/rebuild.h"
#include "daybook/store/rocks/internal/recent_row.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/internal/run_files.h"

namespace daybook::store::internal {

// One batch, so that a crash leaves one format or the other.
absl::Status RocksEventStore::ChangeFrom1() {
  absl::MutexLock lock(&write_mu_);
  DAYBOOK_RETURN_IF_ERROR(BeginBatch());
  SetCommitValue(commit_, value_, kIndexMark);
  DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kIndex, kIndexMark, value_));
  SetRecentRow(commit_, {}, {}, recent_key_, recent_value_);
  DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kRecent, recent_key_, recent_value_));
  DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kMeta, kMetaFormat, NumberValue(kMetaFormat, kNewestFormat)));
  DAYBOOK_RETURN_IF_ERROR(FromRocks(rows_.Delete(family(Family::kMeta), ToSlice(kMetaCommit)), "staging a row"));
  DAYBOOK_RETURN_IF_ERROR(WriteStaged("changing the format"));
  // No ingest may meet rows of these tables in memory.
  DAYBOOK_RETURN_IF_ERROR(FromRocks(opened_.db->Flush(rocksdb::FlushOptions(), family(Family::kIndex)), "flush"));
  Log(LogLevel::kInfo, "the event store was converted to a newer format",
      {{"store", options_.path}, {"format", std::int64_t{kNewestFormat}}});
  return absl::OkStatus();
}

// These tables are there for later versions. Where they are in use, this version would write beside them.
absl::Status RocksEventStore::CheckUnused(Family family) const {
  const std::unique_ptr<rocksdb::Iterator> rows(opened_.db->NewIterator(Reading(), this->family(family)));
  rows->SeekToFirst();
  if (!rows->Valid()) return FromRocks(rows->status(), kFamilyNames[static_cast<std::size_t>(family)]);
  return absl::FailedPreconditionError(
      absl::StrCat("the table \"", kFamilyNames[static_cast<std::size_t>(family)],
                   "\" is in use, which this version of the event store does not know: open it with the version that "
                   "wrote it"));
}

Uuid RocksEventStore::LastStoredOutcome() const {
  rocksdb::ReadOptions options = Reading();
  options.total_order_seek = true;
  const std::unique_ptr<rocksdb::Iterator> rows(opened_.db->NewIterator(options, family(Family::kOutcomes)));
  rows->SeekToLast();
  if (!rows->status().ok()) return MemoryIndex::kHighestUuid;  // whoever looks for an outcome is told what is wrong
  if (!rows->Valid()) return Uuid();
  return Uuid::FromBytes(ToView(rows->key())).value_or(MemoryIndex::kHighestUuid);
}

absl::Status RocksEventStore::StartMemoryIndex() {
  DAYBOOK_RETURN_IF_ERROR(CheckUnused(Family::kProcesses));
  DAYBOOK_RETURN_IF_ERROR(RunFiles::RemoveLeftOver(*file_system_, options_.path));
  const LogTables tables = {opened_.db.get(), family(Family::kEvents), family(Family::kRecent)};
  auto files =
      std::make_shared<RunFiles>(*opened_.db, family(Family::kIndex), family(Family::kOutcomes), family(Family::kTags));
  absl::MutexLock lock(&write_mu_);
  if (index_damage_.known()) DAYBOOK_RETURN_IF_ERROR(RebuildIndex(tables, *files));
  DAYBOOK_ASSIGN_OR_RETURN(const CommitRow mark, ReadIndexMark());
  auto run = std::make_shared<MemoryRun>();
  const absl::Status rebuilt = Rebuild(tables, mark, commit_, *run);
  if (!rebuilt.ok() && !daybook::internal::SeededBug("log_damage_skipped")) return rebuilt;
  ingested_->store(mark.number, std::memory_order_release);
  for (const auto& [stream, rows] : run->streams()) directory_.Update({{directory_.KeyOf(stream), rows.head()}});
  memory_ = std::make_unique<MemoryIndex>(std::move(run), LastStoredOutcome());
  const auto ingest = [this, files, ingested = ingested_](const MemoryRun& finished) {
    // The index must not know batches that a crash takes from the log.
    if (!is_synced() && !daybook::internal::SeededBug("index_ahead_of_log")) DAYBOOK_RETURN_IF_ERROR(SyncLog());
    const absl::Status status = files->Ingest(finished);
    if (status.ok()) ingested->store(finished.end().number, std::memory_order_release);
    return status;
  };
  const std::size_t memtable_bytes = opened_.db->GetDBOptions().write_buffer_manager->buffer_size();
  ingester_ = std::make_unique<Ingester>(*memory_, poison_, limits_.Within(memtable_bytes), ingest);
  return absl::OkStatus();
}

// Precondition: the index is empty. OpenDatabaseFiles has removed the damaged one.
absl::Status RocksEventStore::RebuildIndex(const LogTables& tables, RunFiles& files) {
  Log(LogLevel::kWarning, "the index is damaged, and is rebuilt from the log",
      {{"store", options_.path}, {"events", static_cast<std::int64_t>(log_end_.value())}});
  const auto ingest = [&](MemoryRun& run) {
    DAYBOOK_RETURN_IF_ERROR(EraseOutdatedTags(run));
    return files.Ingest(run);
  };
  DAYBOOK_RETURN_IF_ERROR(RebuildAll(tables, commit_, limits_.writers_wait, ingest));
  Log(LogLevel::kInfo, "the index was rebuilt", {{"store", options_.path}});
  index_was_damaged_ = true;
  return index_damage_.Forget();
}

absl::Status RocksEventStore::IngestAll() {
  absl::MutexLock lock(&write_mu_);
  return ingester_->IngestAll();
}

}  // namespace daybook::store::internal
