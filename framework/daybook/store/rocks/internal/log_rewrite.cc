#include "daybook/store/rocks/internal/log_rewrite.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/page_rewrites.h"
#include "daybook/store/rocks/internal/purge.h"
#include "daybook/store/rocks/internal/rocks_event_store_impl.h"
#include "daybook/store/rocks/internal/rocks_key_value_impl.h"

namespace daybook::store::internal {
namespace {

absl::StatusOr<RocksEventStore*> OnDisk(EventStore& log) {
  auto* const store = dynamic_cast<RocksEventStore*>(&log);
  if (store == nullptr) return absl::UnimplementedError("only a log on disk can be rewritten");
  return store;
}

}  // namespace

absl::Status RocksEventStore::CommitWithoutEvents(absl::FunctionRef<absl::Status(rocksdb::WriteBatch&)> stage) {
  DAYBOOK_RETURN_IF_ERROR(poison_.Check());
  DAYBOOK_RETURN_IF_ERROR(BeginBatch());
  DAYBOOK_RETURN_IF_ERROR(stage(rows_));
  Batch batch;
  batch.epoch = epoch_;
  Appended appended;
  appended.last = log_end_;
  return Commit(batch, appended);
}

absl::Status RocksEventStore::WriteRows(absl::FunctionRef<absl::Status(rocksdb::WriteBatch&)> stage) {
  {
    const absl::MutexLock lock(&write_mu_);
    const absl::MutexLock snapshots(&snapshot_mu_);
    DAYBOOK_RETURN_IF_ERROR(CommitWithoutEvents(stage));
  }
  return is_synced() ? absl::OkStatus() : SyncLog();
}

// The last ingested batch keeps its row in `recent`, with its tags and outcomes. So that batch is an empty one.
absl::Status RocksEventStore::IngestEarlierBatches() {
  ingester_->AwaitIdle();
  {
    const absl::MutexLock lock(&write_mu_);
    DAYBOOK_RETURN_IF_ERROR(CommitWithoutEvents([](rocksdb::WriteBatch& /*rows*/) { return absl::OkStatus(); }));
    ingester_->Seal();
  }
  ingester_->AwaitIdle();
  return poison_.Check();
}

absl::Status RocksEventStore::DeleteTags(const TagPositions& tags) {
  DAYBOOK_RETURN_IF_ERROR(IngestEarlierBatches());  // moves the erased events' tags from memory to files
  const absl::MutexLock lock(&write_mu_);
  TagPositions deleted;
  for (const auto& [tag, position] : tags) {
    DAYBOOK_ASSIGN_OR_RETURN(const Position last, FindTag(tag));
    if (last != Position() && last <= position) deleted.emplace_hint(deleted.end(), tag, Position());
  }
  return IngestTags(deleted);
}

absl::Status RocksEventStore::DeleteSnapshots(StreamRevisions streams) {
  {
    const absl::MutexLock lock(&snapshot_mu_);
    snapshot_floors_ = streams;
  }
  std::vector<std::string> stored;
  for (const auto& [stream, revision] : streams) {
    DAYBOOK_ASSIGN_OR_RETURN(const std::optional<std::string> value, Get(Family::kSnapshots, stream));
    if (value) stored.push_back(stream);
  }
  if (stored.empty()) return absl::OkStatus();
  return WriteRows([&](rocksdb::WriteBatch& rows) {
    for (const std::string& stream : stored) {
      DAYBOOK_RETURN_IF_ERROR(FromRocks(rows.Delete(family(Family::kSnapshots), stream), "staging a row"));
    }
    return absl::OkStatus();
  });
}

absl::Status RocksKeyValue::Purge(const std::stop_token& stop) {
  std::vector<std::shared_ptr<const KeyValueTable>> tables;  // keeps their handles
  {
    const absl::ReaderMutexLock lock(&mu_);
    for (const auto& [id, table] : tables_) tables.push_back(table);
  }
  PurgePlan plan;
  for (const auto& table : tables) plan.compacted.push_back(table->family);
  plan.families = plan.compacted;
  plan.families.push_back(opened_.db->DefaultColumnFamily());
  plan.delete_key = [this](const std::string& key) {
    const absl::MutexLock alone(&order_mu_);
    DAYBOOK_RETURN_IF_ERROR(poison_.Check());
    DAYBOOK_RETURN_IF_ERROR(EndBypass());
    rocksdb::WriteBatch rows;
    DAYBOOK_RETURN_IF_ERROR(marker_.Stage(rows));
    DAYBOOK_RETURN_IF_ERROR(FromRocks(rows.Delete(key), "staging a row"));
    return WriteStaged(rows, Durability::kSynced);
  };
  return PurgeDatabase(*opened_.db, plan, stop);
}

absl::Status DeleteTags(EventStore& log, const TagPositions& tags) {
  DAYBOOK_ASSIGN_OR_RETURN(RocksEventStore* const store, OnDisk(log));
  return tags.empty() ? absl::OkStatus() : store->DeleteTags(tags);
}

absl::Status DeleteSnapshots(EventStore& log, const StreamRevisions& streams) {
  DAYBOOK_ASSIGN_OR_RETURN(RocksEventStore* const store, OnDisk(log));
  return store->DeleteSnapshots(streams);
}

absl::Status ReplaceEvents(EventStore& log, EventReplacements events, const std::stop_token& stop) {
  DAYBOOK_ASSIGN_OR_RETURN(RocksEventStore* const store, OnDisk(log));
  if (events.empty()) return absl::OkStatus();
  return store->page_rewrites().Apply(store->database(), store->family(Family::kEvents), std::move(events), stop);
}

absl::Status Purge(EventStore& log, const std::stop_token& stop) {
  DAYBOOK_ASSIGN_OR_RETURN(RocksEventStore* const store, OnDisk(log));
  DAYBOOK_RETURN_IF_ERROR(store->IngestEarlierBatches());
  PurgePlan plan;
  for (std::size_t i = 0; i < kFamilyCount; ++i) plan.families.push_back(store->family(static_cast<Family>(i)));
  for (const Family family : {Family::kRecent, Family::kTags, Family::kSnapshots, Family::kDeadlines}) {
    plan.compacted.push_back(store->family(family));
  }
  plan.delete_key = [store](const std::string& key) {
    return store->WriteRows([&](rocksdb::WriteBatch& rows) { return FromRocks(rows.Delete(key), "staging a row"); });
  };
  return PurgeDatabase(store->database(), plan, stop);
}

absl::Status Purge(KeyValue& rows, const std::stop_token& stop) {
  auto* const store = dynamic_cast<RocksKeyValue*>(&rows);
  return store == nullptr ? absl::UnimplementedError("only a store on disk can be purged") : store->Purge(stop);
}

absl::Status WriteNotes(EventStore& log, const NoteChanges& notes) {
  DAYBOOK_ASSIGN_OR_RETURN(RocksEventStore* const store, OnDisk(log));
  return store->WriteRows([&](rocksdb::WriteBatch& rows) {
    for (const auto& [name, note] : notes) {
      const std::string key = MetaNoteKey(name);
      std::string value = note.value_or("");
      AppendSeal(key, value);
      DAYBOOK_RETURN_IF_ERROR(FromRocks(note ? rows.Put(key, value) : rows.Delete(key), "staging a note"));
    }
    return absl::OkStatus();
  });
}

absl::Status ReadNotes(EventStore& log, std::string_view prefix, absl::FunctionRef<bool(std::string_view)> visit) {
  DAYBOOK_ASSIGN_OR_RETURN(RocksEventStore* const store, OnDisk(log));
  const std::string& path = store->database().GetName();
  const std::string first = MetaNoteKey(prefix);
  const std::unique_ptr<rocksdb::Iterator> rows(store->database().NewIterator(Reading()));
  for (rows->Seek(first); rows->Valid() && rows->key().starts_with(first); rows->Next()) {
    const std::optional<std::string_view> value = OpenSeal(ToView(rows->key()), ToView(rows->value()));
    if (!value) {
      return store->first_damage().Report(
          absl::DataLossError(absl::StrCat(path, ": the row ", rows->key().ToString(), " is damaged")));
    }
    if (!visit(*value)) break;
  }
  return store->first_damage().Report(FromRocks(rows->status(), absl::StrCat(path, ": notes")));
}

}  // namespace daybook::store::internal
