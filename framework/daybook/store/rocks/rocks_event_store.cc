#include "daybook/store/rocks/rocks_event_store.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <limits>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/internal/prefetch.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/internal/batch_checks.h"
#include "daybook/store/rocks/internal/log_tail.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"

namespace daybook::store::internal {
namespace {

using daybook::internal::Prefetch;
using daybook::internal::SeededBug;

constexpr Revision kLastRevision(std::numeric_limits<std::uint64_t>::max());

rocksdb::Status Put(rocksdb::WriteBatch& rows, rocksdb::ColumnFamilyHandle* family, std::string_view key,
                    std::string_view value) {
  return rows.Put(family, ToSlice(key), ToSlice(value));
}

// Another thread has just written the batch.
void PrefetchBatch(const Batch& batch) {
  for (const StreamAppend& append : batch.appends) {
    Prefetch(append.stream.text());
    Prefetch(append.events.data(), append.events.size() * sizeof(EventData));
  }
  for (const OutcomeRow& row : batch.outcomes) Prefetch(row.value);
}

void PrefetchEvent(const EventData& event) {
  Prefetch(event.type);
  Prefetch(event.envelope);
  Prefetch(event.data);
}

}  // namespace

// --- Appending -------------------------------------------------------------------------------------------------------

absl::StatusOr<Appended> RocksEventStore::Append(const Batch& batch) {
  PrefetchBatch(batch);
  DAYBOOK_RETURN_IF_ERROR(CheckBatch(batch));
  absl::MutexLock lock(&write_mu_);
  ingester_->AwaitRoom();
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  DAYBOOK_RETURN_IF_ERROR(CheckEpoch(batch.epoch, epoch_));
  DAYBOOK_RETURN_IF_ERROR(CheckFirstPosition(batch.first_position, log_end_.Next()));
  DAYBOOK_RETURN_IF_ERROR(BeginBatch());
  Appended appended;
  absl::Status staged = StageAppends(batch, appended);
  if (staged.ok()) staged = StageRows(batch);
  if (!staged.ok()) {
    page_.Clear();
    if (SeededBug("position_kept_on_abort")) log_end_ = appended.last;
    return staged;
  }
  if (batch.snapshots.empty()) {
    DAYBOOK_RETURN_IF_ERROR(Commit(batch, appended));
  } else {
    absl::MutexLock snapshots(&snapshot_mu_);
    DAYBOOK_RETURN_IF_ERROR(StageSnapshots(batch.snapshots, appended.last, rows_));
    DAYBOOK_RETURN_IF_ERROR(Commit(batch, appended));
  }
  ingester_->AfterBatch();
  LowerDeadlineFloor(batch.deadlines_set);
  return appended;
}

absl::Status RocksEventStore::BeginBatch() {
  new_heads_.clear();
  rows_.Clear();
  return is_synced() ? marker_.Stage(rows_) : marker_.StageUnsynced(rows_);
}

absl::Status RocksEventStore::StageAppends(const Batch& batch, Appended& appended) {
  FindHeads(batch);
  absl::flat_hash_map<Bits128, Revision> staged(batch.appends.size());
  Position next = log_end_.Next();
  if (!batch.appends.empty()) appended.first = next;
  appended.last_revisions.reserve(batch.appends.size());
  appended.last = log_end_;
  for (std::size_t i = 0; i < batch.appends.size(); ++i) {
    const StreamAppend& append = batch.appends[i];
    if (i + kLookUpsAhead < batch.appends.size()) PrefetchEvent(batch.appends[i + kLookUpsAhead].events.front());
    Revision& revision = staged[keys_[i]];
    if (revision == Revision() && !known_heads_[i]) {
      DAYBOOK_ASSIGN_OR_RETURN(known_heads_[i], HeadOf(append.stream.text()));
    }
    const Revision before = revision == Revision() ? known_heads_[i]->revision : revision;
    DAYBOOK_RETURN_IF_ERROR(CheckExpected(append, before));
    DAYBOOK_RETURN_IF_ERROR(StageEvents(append, before, next));
    next = next.Plus(append.events.size());
    const StreamHead head = {before.Plus(append.events.size()), Position(next.value() - 1)};
    revision = head.revision;
    new_heads_.push_back({keys_[i], head});
    appended.last_revisions.push_back(head.revision);
    appended.last = head.position;
  }
  return page_.empty() ? absl::OkStatus() : StagePage(appended.last);
}

absl::Status RocksEventStore::StageEvents(const StreamAppend& append, Revision before, Position next) {
  const auto count = static_cast<std::uint32_t>(append.events.size());
  for (std::uint32_t i = 0; i < count; ++i) {
    const Revision revision = before.Plus(i + 1);
    const Position position = next.Plus(i);
    page_.Add(append.stream, revision, i, count, append.events[i], position);
    if (page_.full()) DAYBOOK_RETURN_IF_ERROR(StagePage(position));
  }
  return absl::OkStatus();
}

// All of them before anything else is done: the processor then waits for several at a time.
void RocksEventStore::FindHeads(const Batch& batch) {
  keys_.clear();
  for (const StreamAppend& append : batch.appends) keys_.push_back(directory_.KeyOf(append.stream.text()));
  directory_.FindAll(keys_, known_heads_);
}

absl::Status RocksEventStore::StagePage(Position last) {
  SetPositionBytes(last, key_);
  return StagePut(Family::kEvents, key_, page_.Finish());
}

absl::Status RocksEventStore::StagePut(Family family, std::string_view key, std::string_view value) {
  return FromRocks(Put(rows_, this->family(family), key, value), "staging a row");
}

absl::Status RocksEventStore::StageRows(const Batch& batch) {
  // The outcomes are in the row of `recent`.
  DAYBOOK_RETURN_IF_ERROR(StageDeadlines(batch));
  for (const InputPosition& input : batch.inputs) {
    const std::string key = MetaInputKey(input.source);
    std::string value = input.value;
    AppendSeal(key, value);
    DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kMeta, key, value));
  }
  return absl::OkStatus();
}

absl::Status RocksEventStore::StageDeadlines(const Batch& batch) {
  for (const DeadlineRow& row : batch.deadlines_set) {
    const std::string key = DeadlineKey(row);
    DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kDeadlines, key, DeadlineValue(key, row.payload)));
  }
  for (const DeadlineRow& row : batch.deadlines_cleared) {
    DAYBOOK_RETURN_IF_ERROR(
        FromRocks(rows_.Delete(family(Family::kDeadlines), ToSlice(DeadlineKey(row))), "staging a row"));
  }
  return absl::OkStatus();
}

// Only once they can be read: a scan that began before must not raise the floor above them afterwards.
void RocksEventStore::LowerDeadlineFloor(const std::vector<DeadlineRow>& set) {
  for (const DeadlineRow& row : set) {
    absl::MutexLock lock(&deadline_mu_);
    ++deadlines_set_;
    deadline_floor_ = std::min(deadline_floor_, DeadlineKey(row));
  }
}

absl::Status RocksEventStore::StageCommit(const CommitRow& commit, const Batch& batch) {
  if (batch.epoch > epoch_) {
    DAYBOOK_RETURN_IF_ERROR(StagePut(Family::kMeta, kMetaEpoch, NumberValue(kMetaEpoch, batch.epoch.value())));
  }
  SetRecentRow(commit, batch.outcomes, TagsOf(batch, log_end_.Next()), recent_key_, recent_value_);
  return StagePut(Family::kRecent, recent_key_, recent_value_);
}

absl::Status RocksEventStore::AddToMemory(const CommitRow& commit, const Batch& batch, const Appended& appended) {
  const std::string_view sealed = recent_value_;
  const RecentRow row(commit, sealed.substr(0, sealed.size() - kSealSize).substr(8));
  const absl::Status added = memory_->Add(batch, appended, row);
  if (!added.ok()) poison_.Set(added);
  return added;
}

absl::Status RocksEventStore::Commit(const Batch& batch, const Appended& appended) {
  DAYBOOK_CHECK(log_end_ == watermark_->Get() || SeededBug("position_kept_on_abort"),
                "a batch continues the log at its durable end, without a gap");
  const CommitRow commit = {commit_.number + 1, appended.last};
  DAYBOOK_RETURN_IF_ERROR(StageCommit(commit, batch));
  rocksdb::WriteOptions options;
  options.sync = is_synced() && !SeededBug("sync_skipped");
  const rocksdb::Status written = Write(options, rows_);
  if (!written.ok() && !SeededBug("store_sync_failure_swallowed")) {
    const absl::Status error =
        FromRocks(written, absl::StrCat(options_.path, ": batch ", commit.number,
                                        " failed. Whether it is stored is known only after the store is opened again"));
    poison_.Set(error);
    return first_damage_.Report(error);
  }
  marker_.Synced(rows_);
  // The batch is buffered before anything can read it, so a cause precedes its effects in other partitions.
  const bool buffers_late = commit_buffer_ != nullptr && SeededBug("buffered_after_visible");
  if (commit_buffer_ != nullptr && !buffers_late) commit_buffer_->Add(options_.partition, batch, appended);
  DAYBOOK_RETURN_IF_ERROR(AddToMemory(commit, batch, appended));
  directory_.Update(new_heads_);
  commit_ = commit;
  epoch_ = batch.epoch;
  log_end_ = appended.last;
  if (is_synced()) mark_->Set(commit.number);
  watermark_->Advance(appended.last);
  if (buffers_late) commit_buffer_->Add(options_.partition, batch, appended);
  return absl::OkStatus();
}

rocksdb::Status RocksEventStore::Write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch& rows) {
  const absl::MutexLockMaybe turn(is_synced() ? nullptr : &log_mu_);
  rocksdb::Status written = opened_.db->Write(options, &rows);
  if (!written.ok()) log_failed_ = true;
  return written;
}

absl::StatusOr<WriterEpoch> RocksEventStore::ClaimEpoch() {
  absl::MutexLock lock(&write_mu_);
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  DAYBOOK_RETURN_IF_ERROR(BeginBatch());
  Batch batch;
  batch.epoch = epoch_.Next();
  Appended appended;
  appended.last = log_end_;
  DAYBOOK_RETURN_IF_ERROR(Commit(batch, appended));
  return epoch_;
}

// --- Snapshots -------------------------------------------------------------------------------------------------------

absl::Status RocksEventStore::WriteSnapshots(const std::vector<SnapshotRow>& snapshots) {
  for (const SnapshotRow& row : snapshots) DAYBOOK_RETURN_IF_ERROR(CheckSnapshot(row));
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  // Without syncs, a marker that an append has overtaken would hide that the append is missing.
  const absl::MutexLockMaybe alone(is_synced() ? nullptr : &write_mu_);
  absl::MutexLock lock(&snapshot_mu_);
  rocksdb::WriteBatch rows;
  DAYBOOK_RETURN_IF_ERROR(marker_.StageUnsynced(rows));
  DAYBOOK_RETURN_IF_ERROR(StageSnapshots(snapshots, watermark_->Get(), rows));
  if (rows.Count() == 0) return absl::OkStatus();
  const absl::Status written =
      FromRocks(Write(rocksdb::WriteOptions(), rows), absl::StrCat(options_.path, ": snapshots"));
  if (!written.ok()) poison_.Set(written);
  return first_damage_.Report(written);
}

absl::Status RocksEventStore::StageSnapshots(const std::vector<SnapshotRow>& snapshots, Position watermark,
                                             rocksdb::WriteBatch& rows) {
  std::string value;
  for (const SnapshotRow& row : snapshots) {
    const auto floor = snapshot_floors_.find(row.stream.text());
    if (floor != snapshot_floors_.end() && row.revision < floor->second) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<SnapshotRow> stored, FindSnapshot(row.stream));
    if (!TakesSnapshot(row, stored ? stored->revision : Revision(), watermark)) continue;
    SetSnapshotValue(row, value);
    const rocksdb::Status put = Put(rows, family(Family::kSnapshots), row.stream.text(), value);
    if (!put.ok()) return FromRocks(put, "staging a snapshot");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::optional<SnapshotRow>> RocksEventStore::FindSnapshot(const StreamId& stream) {
  const absl::StatusOr<std::optional<std::string>> value = Get(Family::kSnapshots, stream.text());
  if (!value.ok() && !absl::IsDataLoss(value.status())) return first_damage_.Report(value.status());
  if (value.ok() && !value->has_value()) return std::optional<SnapshotRow>();
  std::optional<SnapshotRow> row;
  if (value.ok()) row = ParseSnapshot(stream, **value);
  if (value.ok() && !row && SeededBug("snapshot_seal_unchecked")) row = ParseSnapshotUnchecked(stream, **value);
  if (!row) Log(LogLevel::kWarning, "a damaged snapshot is ignored", {{"stream", stream.text()}});
  return row;
}

// --- Reading ---------------------------------------------------------------------------------------------------------

absl::StatusOr<std::optional<std::string>> RocksEventStore::Get(Family family, std::string_view key) const {
  std::string value;
  const rocksdb::Status status = opened_.db->Get(Reading(), this->family(family), ToSlice(key), &value);
  if (status.IsNotFound()) return std::optional<std::string>();
  if (!status.ok()) return ReadError(status, family, key);
  return std::optional<std::string>(std::move(value));
}

absl::Status RocksEventStore::ReadError(const rocksdb::Status& status, Family family, std::string_view key) const {
  return FromRocks(status, absl::StrCat(options_.path, ": ", kFamilyNames[static_cast<std::size_t>(family)], " row \"",
                                        absl::CHexEscape(ToAbsl(key)), "\""));
}

absl::StatusOr<std::vector<std::optional<std::string>>> RocksEventStore::GetMany(
    Family family, const std::vector<std::string_view>& keys) const {
  std::vector<rocksdb::Slice> wanted;
  wanted.reserve(keys.size());
  for (const std::string_view key : keys) wanted.push_back(ToSlice(key));
  std::vector<rocksdb::PinnableSlice> values(keys.size());
  std::vector<rocksdb::Status> statuses(keys.size());
  opened_.db->MultiGet(Reading(), this->family(family), wanted.size(), wanted.data(), values.data(), statuses.data());
  std::vector<std::optional<std::string>> rows(keys.size());
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (statuses[i].IsNotFound()) continue;
    if (!statuses[i].ok()) return first_damage_.Report(ReadError(statuses[i], family, keys[i]));
    rows[i].emplace(values[i].data(), values[i].size());
  }
  return rows;
}

absl::StatusOr<std::optional<std::uint64_t>> RocksEventStore::GetNumber(std::string_view key) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> value, Get(Family::kMeta, key));
  if (!value) return std::optional<std::uint64_t>();
  const std::optional<std::uint64_t> number = ParseNumberValue(key, *value);
  if (!number) return DamagedRow("meta", key);
  return number;
}

absl::Status RocksEventStore::DamagedRow(std::string_view table, std::string_view key) const {
  return absl::DataLossError(absl::StrCat(options_.path, ": ", ToAbsl(table), " row \"", absl::CHexEscape(ToAbsl(key)),
                                          "\": its checksum does not match its bytes"));
}

absl::StatusOr<StreamHead> RocksEventStore::HeadOf(std::string_view stream) const {
  const StreamHead recent = memory_->Head(stream);
  if (recent.revision != Revision()) return recent;
  return StoredHead(stream);
}

absl::StatusOr<StreamHead> RocksEventStore::StoredHead(std::string_view stream) const {
  absl::StatusOr<StreamHead> head = ReadHead(stream);
  if (!head.ok()) return first_damage_.Report(ExplainIndexError(head.status()));
  return head;
}

absl::StatusOr<StreamHead> RocksEventStore::ReadHead(std::string_view stream) const {
  std::string key;
  SetIndexKey(stream, Revision(), key);
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> value, Get(Family::kIndex, key));
  if (!value) return StreamHead{};
  const std::optional<StreamHead> head = ParseHeadValue(key, *value);
  if (!head) return DamagedRow("index", key);
  return *head;
}

absl::StatusOr<StreamHead> RocksEventStore::Head(const StreamId& stream) {
  if (!stream.IsValid()) return StreamHead{};
  std::optional<StreamHead> head = directory_.Find(directory_.KeyOf(stream.text()));
  if (!head) {
    DAYBOOK_ASSIGN_OR_RETURN(head, HeadOf(stream.text()));
  }
  AwaitVisible(*head);
  return *head;
}

void RocksEventStore::AwaitVisible(const StreamHead& head) const {
  static const std::atomic<bool> never{false};
  if (head.position <= watermark_->Get()) return;
  watermark_->WaitBeyond(Position(head.position.value() - 1), absl::InfiniteDuration(), never);
}

std::unique_ptr<EventCursor> RocksEventStore::ReadStream(const StreamId& stream, Revision from, Direction direction) {
  if (!stream.IsValid()) return NewEmptyCursor(absl::OkStatus());
  const bool forwards = direction == Direction::kForwards;
  const Revision first = forwards ? std::max(from, Revision(1)) : Revision(1);
  const Revision last = forwards || from == Revision() ? kLastRevision : from;
  // The directory is asked first: whatever `tail` then lacks of this head's stream is in the table.
  const std::optional<StreamHead> known = directory_.Find(directory_.KeyOf(stream.text()));
  StreamTail tail = memory_->Tail(stream.text(), first, last);
  if (tail.head.revision == Revision()) {
    // Not HeadOf, which might find in memory now what `tail` does not have.
    const absl::StatusOr<StreamHead> head = known ? *known : StoredHead(stream.text());
    if (!head.ok()) return NewEmptyCursor(head.status());
    tail = {*head, head->revision, {head->position}};
  }
  AwaitVisible(tail.head);
  return NewStreamCursor(log_families(), stream, first, std::min(last, tail.head.revision), direction, std::move(tail));
}

std::unique_ptr<EventCursor> RocksEventStore::ReadAll(Position from) {
  return NewLogCursor(log_families(), std::max(from, Position(1)), watermark_->Get());
}

std::unique_ptr<Subscription> RocksEventStore::Subscribe(Position from) {
  return std::make_unique<LogSubscription>(watermark_, NewLogReader(log_families()), from);
}

absl::StatusOr<std::optional<OutcomeRow>> RocksEventStore::FindOutcome(CommandId id, Timestamp not_before) {
  const std::string_view key = id.uuid().raw();
  std::optional<std::string> value = memory_->FindOutcome(id);
  if (!value && id.uuid() <= memory_->last_stored_outcome()) {
    absl::StatusOr<std::optional<std::string>> stored = Get(Family::kOutcomes, key);
    if (!stored.ok()) return first_damage_.Report(stored.status());
    value = *std::move(stored);
  }
  return OutcomeIn(value, key, not_before);
}

absl::StatusOr<std::optional<OutcomeRow>> RocksEventStore::OutcomeIn(const std::optional<std::string>& value,
                                                                     std::string_view key, Timestamp not_before) const {
  if (!value) return std::optional<OutcomeRow>();
  std::optional<OutcomeRow> row = ParseOutcome(key, *value);
  if (!row) return first_damage_.Report(DamagedRow("outcomes", key));
  if (row->decided_at < not_before) return std::optional<OutcomeRow>();
  return row;
}

absl::StatusOr<std::vector<std::optional<OutcomeRow>>> RocksEventStore::FindOutcomes(const std::vector<CommandId>& ids,
                                                                                     Timestamp not_before) {
  std::vector<std::optional<OutcomeRow>> rows(ids.size());
  std::vector<std::string_view> keys;  // of those that are not in memory
  std::vector<std::size_t> places;     // of the same in `ids`
  keys.reserve(ids.size());
  places.reserve(ids.size());
  const std::vector<std::optional<std::string>> recent = memory_->FindOutcomes(ids);
  const Uuid last_stored = memory_->last_stored_outcome();
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const std::string_view key = ids[i].uuid().raw();
    if (recent[i]) {
      DAYBOOK_ASSIGN_OR_RETURN(rows[i], OutcomeIn(recent[i], key, not_before));
    } else if (ids[i].uuid() <= last_stored) {
      keys.push_back(key);
      places.push_back(i);
    }
  }
  if (keys.empty()) return rows;
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::optional<std::string>> values, GetMany(Family::kOutcomes, keys));
  for (std::size_t i = 0; i < keys.size(); ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(rows[places[i]], OutcomeIn(values[i], keys[i], not_before));
  }
  return rows;
}

absl::StatusOr<std::vector<DeadlineRow>> RocksEventStore::DueDeadlines(Timestamp until, std::size_t limit) {
  const std::string end = DeadlineKeyAfter(until);
  const rocksdb::Slice bound = ToSlice(end);
  rocksdb::ReadOptions options = Reading();
  if (!end.empty()) options.iterate_upper_bound = &bound;
  std::string floor;
  std::uint64_t set = 0;
  {
    absl::MutexLock lock(&deadline_mu_);
    floor = deadline_floor_;
    set = deadlines_set_;
  }
  const std::unique_ptr<rocksdb::Iterator> rows(opened_.db->NewIterator(options, family(Family::kDeadlines)));
  std::vector<DeadlineRow> due;
  rows->Seek(floor);
  floor = rows->Valid() ? rows->key().ToString() : std::max(floor, end);
  for (; rows->Valid() && due.size() < limit; rows->Next()) {
    std::optional<DeadlineRow> row = ParseDeadline(ToView(rows->key()), ToView(rows->value()));
    if (!row) return first_damage_.Report(DamagedRow("deadlines", ToView(rows->key())));
    due.push_back(*std::move(row));
  }
  if (!rows->status().ok()) return first_damage_.Report(FromRocks(rows->status(), options_.path + ": deadlines"));
  absl::MutexLock lock(&deadline_mu_);
  if (set == deadlines_set_) deadline_floor_ = std::max(deadline_floor_, floor);
  return due;
}

absl::StatusOr<std::optional<std::string>> RocksEventStore::FindInputPosition(std::string_view source) {
  const std::string key = MetaInputKey(source);
  const absl::StatusOr<std::optional<std::string>> value = Get(Family::kMeta, key);
  if (!value.ok()) return first_damage_.Report(value.status());
  if (!*value) return std::optional<std::string>();
  const std::optional<std::string_view> position = OpenSeal(key, **value);
  if (!position) return first_damage_.Report(DamagedRow("meta", key));
  return std::optional<std::string>(*position);
}

}  // namespace daybook::store::internal
