#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_EVENT_STORE_IMPL_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_EVENT_STORE_IMPL_H_

#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/write_batch.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/synchronization/mutex.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/store/internal/durable_watermark.h"
#include "daybook/store/rocks/internal/committed_mark.h"
#include "daybook/store/rocks/internal/cursors.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/first_damage.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/index_damage.h"
#include "daybook/store/rocks/internal/ingester.h"
#include "daybook/store/rocks/internal/memory_index.h"
#include "daybook/store/rocks/internal/open.h"
#include "daybook/store/rocks/internal/page_rewrites.h"
#include "daybook/store/rocks/internal/rebuild.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/run_files.h"
#include "daybook/store/rocks/internal/stream_directory.h"
#include "daybook/store/rocks/internal/synced_marker.h"
#include "daybook/store/rocks/internal/written_logs.h"
#include "daybook/store/rocks/rocks_event_store.h"

namespace daybook::store::internal {

class RocksEventStore : public EventStore {
 public:
  // As OpenRocksEventStore, on any file system.
  static absl::StatusOr<std::unique_ptr<RocksEventStore>> Open(const RocksEventStoreOptions& options,
                                                               std::shared_ptr<rocksdb::FileSystem> file_system,
                                                               const RunLimits& limits = {});
  ~RocksEventStore() override;

  absl::StatusOr<Appended> Append(const Batch& batch) override;
  absl::Status WriteSnapshots(const std::vector<SnapshotRow>& snapshots) override;
  absl::StatusOr<WriterEpoch> ClaimEpoch() override;
  std::unique_ptr<EventCursor> ReadStream(const StreamId& stream, Revision from, Direction direction) override;
  std::unique_ptr<EventCursor> ReadAll(Position from) override;
  std::unique_ptr<Subscription> Subscribe(Position from) override;
  absl::StatusOr<StreamHead> Head(const StreamId& stream) override;
  absl::StatusOr<std::optional<OutcomeRow>> FindOutcome(CommandId id, Timestamp not_before) override;
  absl::StatusOr<std::vector<std::optional<OutcomeRow>>> FindOutcomes(const std::vector<CommandId>& ids,
                                                                      Timestamp not_before) override;
  absl::StatusOr<std::optional<SnapshotRow>> FindSnapshot(const StreamId& stream) override;
  absl::StatusOr<std::vector<DeadlineRow>> DueDeadlines(Timestamp until, std::size_t limit) override;
  absl::StatusOr<std::optional<std::string>> FindInputPosition(std::string_view source) override;
  absl::StatusOr<Position> FindTag(std::string_view tag) override;
  absl::Status AddTags(const TagPositions& tags) override;
  absl::Status CheckTags() const override { return absl::OkStatus(); }
  Position DurableWatermark() const override { return watermark_->Get(); }
  absl::Status health() const override { return poison_.Check(); }

  // Calls `look` with the last batch while nothing is written. kUnavailable, without a call, if the store is poisoned.
  absl::Status BetweenBatches(absl::FunctionRef<absl::Status(const CommitRow& last)> look);

  // For commit_tap.h.
  void SetCommitBuffer(std::shared_ptr<CommitBuffer> buffer);
  // Returns null if there is none. Precondition: called inside BetweenBatches.
  CommitBuffer* commit_buffer() const ABSL_NO_THREAD_SAFETY_ANALYSIS { return commit_buffer_.get(); }

  // For tag_table.h.
  TagPositions ReadRecentTags() const { return memory_->Tags(); }
  absl::StatusOr<TagPositions> ReadStoredTags(std::string_view after, std::size_t limit) const;
  absl::Status ReplaceTags(const TagPositions& tags, Position end);

  // For log_rewrite.h.
  absl::Status DeleteTags(const TagPositions& tags);
  absl::Status DeleteSnapshots(StreamRevisions streams);
  // Durably commits the rows that `stage` adds, as a batch without events.
  absl::Status WriteRows(absl::FunctionRef<absl::Status(rocksdb::WriteBatch&)> stage);
  // Like IngestAll, but writers continue meanwhile.
  absl::Status IngestEarlierBatches();
  PageRewrites& page_rewrites() { return *page_rewrites_; }

  // For scrub.h. Every read passes its error through FirstDamage::Report.
  FirstDamage& first_damage() { return first_damage_; }
  const WrittenLogs& written_logs() const { return *written_logs_; }
  absl::Status ExplainIndexError(const absl::Status& error) const { return index_damage_.Explain(error); }

  // Moves the rows of `index` and `outcomes` that are in memory to files.
  absl::Status IngestAll();
  // For tests: writes everything in memory to files, and compacts every file.
  absl::Status FlushAll();
  absl::Status CompactAll();
  // For tests: waits until the stream directory has read the index.
  void AwaitDirectory() {
    if (directory_loader_.joinable()) directory_loader_.join();
  }
  // For tests that damage rows.
  rocksdb::DB& database() { return *opened_.db; }
  // The index was rebuilt when the store was opened.
  bool index_was_damaged() const { return index_was_damaged_; }
  rocksdb::ColumnFamilyHandle* family(Family family) const {
    return opened_.families[static_cast<std::size_t>(family)];
  }

 private:
  // As Open. If it fails because it finds the index damaged, a second call rebuilds it.
  static absl::StatusOr<std::unique_ptr<RocksEventStore>> OpenOnce(
      const RocksEventStoreOptions& options, const std::shared_ptr<rocksdb::FileSystem>& file_system,
      const RunLimits& limits);
  RocksEventStore(const RocksEventStoreOptions& options, std::shared_ptr<rocksdb::FileSystem> file_system,
                  const RunLimits& limits);

  // Opening.
  absl::Status OpenDatabaseFiles();
  // Refuses an existing directory that has unknown tables.
  absl::Status CheckFamilies();
  absl::Status Recover();
  absl::Status WriteFirstRows();
  // Writes what is staged, synced.
  absl::Status WriteStaged(std::string_view purpose) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // The format that the directory says it has, which is one that this release knows.
  absl::StatusOr<std::uint32_t> CheckIdentity();
  absl::Status CheckLogEnd(std::uint32_t format);
  // The last batch, as `format` stores it.
  absl::StatusOr<CommitRow> ReadCommit(std::uint32_t format) const;
  absl::StatusOr<CommitRow> ReadIndexMark() const;
  absl::Status ChangeFrom1();
  absl::Status CheckUnused(Family family) const;
  absl::Status StartMemoryIndex();
  // The highest id in the table `outcomes`.
  Uuid LastStoredOutcome() const;
  absl::Status RebuildIndex(const LogTables& tables, RunFiles& files) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Removes the tags from a run for which the table already has a later event.
  absl::Status EraseOutdatedTags(MemoryRun& run) const;
  // The last event with this tag that the table knows; 0 = it knows none.
  absl::StatusOr<Position> FindStoredTag(std::string_view tag) const;
  absl::Status CheckTagRead(const rocksdb::Status& read) const;
  absl::StatusOr<Position> ParseTagRow(std::string_view tag, std::string_view value) const;
  // Writes rows of the table `tags`. Position 0 deletes one.
  absl::Status IngestTags(const TagPositions& tags) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // Reads a row; nullopt if there is none.
  absl::StatusOr<std::optional<std::string>> Get(Family family, std::string_view key) const;
  // The same for many rows. Their keys outlive the call.
  absl::StatusOr<std::vector<std::optional<std::string>>> GetMany(Family family,
                                                                  const std::vector<std::string_view>& keys) const;
  // The outcome in `value`; nullopt if there is none, or an older one.
  absl::StatusOr<std::optional<OutcomeRow>> OutcomeIn(const std::optional<std::string>& value, std::string_view key,
                                                      Timestamp not_before) const;
  absl::Status ReadError(const rocksdb::Status& status, Family family, std::string_view key) const;
  absl::StatusOr<std::optional<std::uint64_t>> GetNumber(std::string_view key) const;
  // The head of a stream, in the memory index or in the table; {0, 0} if it has no events.
  absl::StatusOr<StreamHead> HeadOf(std::string_view stream) const;
  absl::StatusOr<StreamHead> StoredHead(std::string_view stream) const;
  absl::StatusOr<StreamHead> ReadHead(std::string_view stream) const;
  // Waits until `head` is durable for every reader: the database shows a batch a moment earlier.
  void AwaitVisible(const StreamHead& head) const;
  absl::Status DamagedRow(std::string_view table, std::string_view key) const;
  LogFamilies log_families() const {
    return {opened_.db.get(), family(Family::kEvents), family(Family::kIndex), &index_damage_, &first_damage_};
  }

  // Appending, under write_mu_.
  absl::Status BeginBatch() ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Fills keys_ and known_heads_.
  void FindHeads(const Batch& batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status StageAppends(const Batch& batch, Appended& appended) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // The events of `append`, on a stream that is at `before`, from position `next`.
  absl::Status StageEvents(const StreamAppend& append, Revision before, Position next)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status StageRows(const Batch& batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status StageDeadlines(const Batch& batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  void LowerDeadlineFloor(const std::vector<DeadlineRow>& set) ABSL_LOCKS_EXCLUDED(deadline_mu_);
  absl::Status StagePage(Position last) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status StagePut(Family family, std::string_view key, std::string_view value)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  // Makes what is staged durable, with the row that counts batches and the epoch.
  absl::Status Commit(const Batch& batch, const Appended& appended) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status CommitWithoutEvents(absl::FunctionRef<absl::Status(rocksdb::WriteBatch&)> stage)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  absl::Status StageCommit(const CommitRow& commit, const Batch& batch) ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);
  bool is_synced() const { return options_.durability == Durability::kSynced; }
  // Makes durable what was written without a sync.
  absl::Status SyncLog();
  // RocksDB's Write. In an unsynced store it takes turns with SyncLog: RocksDB ends the process if a log is synced
  // after a write to it has failed.
  rocksdb::Status Write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch& rows) ABSL_LOCKS_EXCLUDED(log_mu_);
  // What was written becomes visible in memory.
  absl::Status AddToMemory(const CommitRow& commit, const Batch& batch, const Appended& appended)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(write_mu_);

  // Adds to `rows` those snapshots that are newer than what is stored.
  absl::Status StageSnapshots(const std::vector<SnapshotRow>& snapshots, Position watermark, rocksdb::WriteBatch& rows)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(snapshot_mu_);

  const RocksEventStoreOptions options_;
  const std::shared_ptr<rocksdb::FileSystem> file_system_;
  const RunLimits limits_;
  bool index_was_damaged_ = false;  // constant once the store is open
  mutable FirstDamage first_damage_;
  Poison poison_;
  const IndexDamage index_damage_;
  std::shared_ptr<WrittenLogs> written_logs_;
  OpenDatabase opened_;
  SyncedMarker marker_;
  std::shared_ptr<internal::DurableWatermark> watermark_;

  const std::shared_ptr<std::atomic<std::uint64_t>> ingested_ = std::make_shared<std::atomic<std::uint64_t>>(0);
  std::unique_ptr<MemoryIndex> memory_;
  std::unique_ptr<Ingester> ingester_;
  const std::shared_ptr<PageRewrites> page_rewrites_ = std::make_shared<PageRewrites>();

  // Updated after memory_, and before the watermark.
  StreamDirectory directory_;
  std::jthread directory_loader_;

  absl::Mutex snapshot_mu_ ABSL_ACQUIRED_AFTER(write_mu_);
  StreamRevisions snapshot_floors_ ABSL_GUARDED_BY(snapshot_mu_);  // from the last DeleteSnapshots

  // No deadline lies before the floor, so that a scan need not walk over all that were cleared.
  absl::Mutex deadline_mu_ ABSL_ACQUIRED_AFTER(write_mu_);
  std::string deadline_floor_ ABSL_GUARDED_BY(deadline_mu_);
  std::uint64_t deadlines_set_ ABSL_GUARDED_BY(deadline_mu_) = 0;

  absl::Mutex write_mu_;
  absl::Mutex log_mu_;
  std::atomic<bool> log_failed_ = false;  // a write to the log, in an unsynced store
  std::optional<CommittedMark> mark_ ABSL_GUARDED_BY(write_mu_);
  std::shared_ptr<CommitBuffer> commit_buffer_ ABSL_GUARDED_BY(write_mu_);
  CommitRow commit_ ABSL_GUARDED_BY(write_mu_);
  WriterEpoch epoch_ ABSL_GUARDED_BY(write_mu_);
  Position log_end_ ABSL_GUARDED_BY(write_mu_);
  // Of the batch's appends, in their order: the stream, its head before the batch, and its head after the append.
  std::vector<Bits128> keys_ ABSL_GUARDED_BY(write_mu_);
  std::vector<std::optional<StreamHead>> known_heads_ ABSL_GUARDED_BY(write_mu_);
  std::vector<StreamDirectory::Entry> new_heads_ ABSL_GUARDED_BY(write_mu_);
  // Reused from batch to batch, so that staging an event allocates nothing.
  rocksdb::WriteBatch rows_ ABSL_GUARDED_BY(write_mu_);
  PageBuilder page_ ABSL_GUARDED_BY(write_mu_);
  std::string key_ ABSL_GUARDED_BY(write_mu_);
  std::string value_ ABSL_GUARDED_BY(write_mu_);
  std::string recent_key_ ABSL_GUARDED_BY(write_mu_);
  std::string recent_value_ ABSL_GUARDED_BY(write_mu_);
  std::uint64_t tag_files_ ABSL_GUARDED_BY(write_mu_) = 0;  // that IngestTags has written
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_ROCKS_EVENT_STORE_IMPL_H_
