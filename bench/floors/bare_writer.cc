#include "floors/bare_writer.h"

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <stop_token>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/recent_row.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/rocksdb_versions.h"
#include "floors/bare_index.h"

namespace daybook::bench {
namespace {

namespace layout = store::internal;

struct Waiting {
  int stream;
  Uuid command_id;
  std::string event;
  std::function<void(bool)> done;
};

}  // namespace

struct BareWriter::Impl {
  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> families;
  absl::Mutex mu;
  std::vector<Waiting> waiting;
  bool stopping = false;
  std::vector<StreamId> streams;
  std::vector<Revision> revisions;
  layout::CommitRow commit;  // the last batch
  std::optional<BareIndex> index;
  std::jthread writer;
  // Of the batch that is written.
  rocksdb::WriteBatch rows;
  layout::PageBuilder page;
  store::EventData data;
  std::vector<store::OutcomeRow> outcomes;
  std::string key, recent;

  rocksdb::ColumnFamilyHandle* family(layout::Family f) { return families[static_cast<std::size_t>(f)]; }
  bool Ready() const { return stopping || !waiting.empty(); }

  void Open(const std::string& path) {
    rocksdb::DBOptions options = layout::CommonOptions();
    options.create_if_missing = true;
    options.create_missing_column_families = true;
    const auto ingested = std::make_shared<std::atomic<std::uint64_t>>(0);
    const auto descriptors =
        layout::EventStoreFamilies({rocksdb::NewLRUCache(64 << 20), absl::Hours(168), &Clock::System(), ingested});
    const rocksdb::Status status =
        rocksdb::DB::Open(options, path, descriptors, &families, layout::OpenInto(db).pointer());
    DAYBOOK_CHECK(status.ok(), status.ToString());
    index.emplace(
        BareIndex::Tables{db.get(), family(layout::Family::kIndex), family(layout::Family::kOutcomes), ingested},
        streams);
  }

  void Run() {
    std::vector<Waiting> batch;
    while (true) {
      {
        absl::MutexLock lock(&mu);
        mu.Await(absl::Condition(this, &Impl::Ready));
        if (waiting.empty()) return;
        batch.clear();
        std::swap(batch, waiting);
      }
      const bool ok = Write(batch);
      for (Waiting& one : batch) one.done(ok);
    }
  }

  void FinishPage() {
    layout::SetPositionBytes(commit.last, key);
    rows.Put(family(layout::Family::kEvents), key, layout::ToSlice(page.Finish()));
  }

  bool Write(std::vector<Waiting>& batch) {
    ++commit.number;
    rows.Clear();
    outcomes.resize(batch.size(), {CommandId(), Timestamp(), std::string(40, 'o')});
    const Timestamp now = Clock::System().Now();
    for (std::size_t i = 0; i < batch.size(); ++i) {
      Waiting& one = batch[i];
      Revision& revision = revisions[one.stream];
      revision = revision.Next();
      commit.last = commit.last.Next();
      data.data = std::move(one.event);
      page.Add(streams[one.stream], revision, 0, 1, data, commit.last);
      if (page.full()) FinishPage();
      index->Add(one.stream, revision, commit.last);
      outcomes[i].command_id = CommandId(one.command_id);
      outcomes[i].decided_at = now;
    }
    if (!page.empty()) FinishPage();
    layout::SetRecentRow(commit, outcomes, {}, key, recent);
    rows.Put(family(layout::Family::kRecent), key, recent);
    rocksdb::WriteOptions synced;
    synced.sync = true;
    if (!db->Write(synced, &rows).ok()) return false;
    index->EndBatch(commit, recent);
    return true;
  }
};

BareWriter::BareWriter(const std::string& path, int streams) : impl_(std::make_unique<Impl>()) {
  for (int i = 0; i < streams; ++i) impl_->streams.emplace_back("notes", absl::StrCat("aggregate-", i));
  std::sort(impl_->streams.begin(), impl_->streams.end());
  impl_->revisions.resize(streams);
  impl_->data.type = "daybook_bench.v1.NoteAdded";
  impl_->Open(path);
  impl_->writer = std::jthread([impl = impl_.get()] { impl->Run(); });
}

BareWriter::~BareWriter() {
  {
    absl::MutexLock lock(&impl_->mu);
    impl_->stopping = true;
  }
  impl_->writer.join();
  impl_->index.reset();  // its last ingest needs the database
  for (auto* family : impl_->families) DAYBOOK_CHECK(impl_->db->DestroyColumnFamilyHandle(family).ok(), "close");
}

void BareWriter::Append(int stream, const Uuid& command_id, std::string_view event, std::function<void(bool ok)> done) {
  Waiting one = {stream, command_id, std::string(event), std::move(done)};
  absl::MutexLock lock(&impl_->mu);
  impl_->waiting.push_back(std::move(one));
}

void BareWriter::Fill(std::uint64_t count, std::string_view event) {
  std::vector<Waiting> batch;
  for (std::uint64_t i = 0; i < count; ++i) {
    std::string number;
    AppendBigEndian64(number, i);
    batch.push_back({static_cast<int>(i % impl_->streams.size()), Uuid(Hash128(number)), std::string(event), {}});
    if (batch.size() < 1000 && i + 1 < count) continue;
    DAYBOOK_CHECK(impl_->Write(batch), "the bare writer failed");
    batch.clear();
  }
}

std::uint64_t BareWriter::ScanLog() {
  std::uint64_t bytes = 0;
  std::uint64_t touched = 0;
  std::unique_ptr<rocksdb::Iterator> pages(
      impl_->db->NewIterator(rocksdb::ReadOptions(), impl_->family(layout::Family::kEvents)));
  for (pages->SeekToFirst(); pages->Valid(); pages->Next()) {
    const rocksdb::Slice page = pages->value();
    for (std::size_t i = 0; i < page.size(); i += 64) touched += static_cast<unsigned char>(page[i]);
    bytes += page.size();
  }
  DAYBOOK_CHECK(pages->status().ok() && touched > 0, pages->status().ToString());
  return bytes;
}

}  // namespace daybook::bench
