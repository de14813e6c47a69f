#include "floors/bare_index.h"

#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/store/rocks/internal/recent_row.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::bench {
namespace {

namespace layout = store::internal;

// The same limits as in the event store.
constexpr std::size_t kRunEvents = 64 * 1024;      // a run of this size goes to files
constexpr std::size_t kRunEventsMax = 256 * 1024;  // the writer waits for the run before it

void Check(const rocksdb::Status& status) { DAYBOOK_CHECK(status.ok(), status.ToString()); }

rocksdb::IngestExternalFileArg Argument(rocksdb::ColumnFamilyHandle* family, const std::string& path) {
  rocksdb::IngestExternalFileArg argument;
  argument.column_family = family;
  argument.external_files = {path};
  argument.options.move_files = true;
  argument.options.write_global_seqno = false;
  argument.options.allow_blocking_flush = false;
  return argument;
}

}  // namespace

BareIndex::BareIndex(Tables tables, const std::vector<StreamId>& streams)
    : tables_(std::move(tables)), streams_(streams) {}

void BareIndex::Add(int stream, Revision revision, Position position) {
  run_->heads.insert_or_assign(stream, run_->events.size());
  run_->events.push_back({stream, revision, position});
}

void BareIndex::EndBatch(const layout::CommitRow& batch, std::string_view recent) {
  run_->end = batch;
  const absl::StatusOr<layout::RecentRow> parsed =
      layout::ParseRecentRow(layout::RecentKey(batch.number), run_->recent.emplace_back(recent));
  DAYBOOK_CHECK(parsed.ok(), parsed.status().ToString());
  layout::RecentRow row = *parsed;
  std::string_view id, value;
  while (*row.NextOutcome(id, value)) run_->outcomes.insert_or_assign(*Uuid::FromBytes(id), value);

  const std::size_t size = run_->events.size();
  if (size < kRunEvents || (ingesting_ && size < kRunEventsMax)) return;
  ingest_ = {};  // joins
  ingesting_ = true;
  auto next = std::make_unique<Run>();
  next->events.reserve(size);
  next->heads.reserve(run_->heads.size());
  next->outcomes.reserve(run_->outcomes.size());
  ingest_ = std::jthread([this, run = std::exchange(run_, std::move(next))] {
    Ingest(*run);
    ingesting_ = false;
  });
}

void BareIndex::Ingest(const Run& run) {
  const std::string path = absl::StrCat(tables_.db->GetName(), "/", run.end.number);
  WriteIndex(run, path + ".index");
  WriteOutcomes(run, path + ".outcomes");
  Check(tables_.db->IngestExternalFiles(
      {Argument(tables_.index, path + ".index"), Argument(tables_.outcomes, path + ".outcomes")}));
  *tables_.ingested = run.end.number;
}

void BareIndex::WriteIndex(const Run& run, const std::string& path) const {
  rocksdb::SstFileWriter file(rocksdb::EnvOptions(), tables_.db->GetOptions(tables_.index), tables_.index);
  Check(file.Open(path));
  std::string key, value;
  layout::SetCommitValue(run.end, value, layout::kIndexMark);
  Check(file.Put(layout::ToSlice(layout::kIndexMark), value));
  std::vector<Event> events = run.events;
  std::sort(events.begin(), events.end());
  int stream = -1;
  for (const Event& event : events) {
    const std::string_view text = streams_[event.stream].text();
    if (event.stream != stream) {
      stream = event.stream;
      const Event& last = run.events[run.heads.at(stream)];
      layout::SetIndexKey(text, Revision(), key);
      layout::SetHeadValue(key, {last.revision, last.position}, value);
      Check(file.Put(key, value));
    }
    layout::SetIndexKey(text, event.revision, key);
    layout::SetPositionBytes(event.position, value);
    Check(file.Put(key, value));
  }
  Check(file.Finish());
}

void BareIndex::WriteOutcomes(const Run& run, const std::string& path) const {
  rocksdb::SstFileWriter file(rocksdb::EnvOptions(), tables_.db->GetOptions(tables_.outcomes), tables_.outcomes);
  Check(file.Open(path));
  std::vector<std::pair<Uuid, std::string_view>> outcomes(run.outcomes.begin(), run.outcomes.end());
  std::sort(outcomes.begin(), outcomes.end());
  for (const auto& [id, value] : outcomes) Check(file.Put(layout::ToSlice(id.raw()), layout::ToSlice(value)));
  Check(file.Finish());
}

}  // namespace daybook::bench
