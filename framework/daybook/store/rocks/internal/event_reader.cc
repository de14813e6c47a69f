// Reading an event store that is not in use.
#include <rocksdb/env.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/core/uuid.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/canonical_locks.h"
#include "daybook/store/rocks/internal/cursors.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/log_end.h"
#include "daybook/store/rocks/internal/memory_index.h"
#include "daybook/store/rocks/internal/open.h"
#include "daybook/store/rocks/internal/rebuild.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::store {

using internal::Family;

namespace {

constexpr std::uint64_t kRevisionsStepped = 16;  // in a longer stream, a seek is quicker than so many steps

}  // namespace

struct RocksEventReader::Impl {
  explicit Impl(const std::string& directory) : path(directory) {}
  ~Impl() { opened.Close(); }

  absl::Status Open(std::vector<absl::Status>* faults);
  absl::Status ReadRest(const internal::StoredEnd& found);
  absl::Status Located(const absl::Status& error) const;
  absl::StatusOr<std::string> Row(Family family, std::string_view key) const;
  absl::StatusOr<std::uint64_t> Number(std::string_view key) const;
  absl::StatusOr<std::optional<std::string>> SealedMetaRow(const std::string& key, const char* what) const;
  absl::StatusOr<StreamHead> StoredHead(std::string_view stream) const;
  std::unique_ptr<rocksdb::Iterator> Rows(Family family) const;
  // Calls `add` with each stream's name and number of events.
  absl::Status ForEachStream(absl::FunctionRef<void(std::string_view stream, Revision events)> add) const;

  rocksdb::ColumnFamilyHandle* family(Family which) const { return opened.families[static_cast<std::size_t>(which)]; }
  internal::LogFamilies log() const { return {opened.db.get(), family(Family::kEvents), family(Family::kIndex)}; }

  const std::string path;
  internal::OpenDatabase opened;
  std::uint32_t format = 0;
  PartitionId partition;
  WriterEpoch epoch;
  Position end;
  std::shared_ptr<internal::MemoryRun> run;  // null in format 1
  std::unique_ptr<internal::MemoryIndex> memory;
};

absl::Status RocksEventReader::Impl::Open(std::vector<absl::Status>* faults) {
  const std::shared_ptr<rocksdb::FileSystem> files = rocksdb::FileSystem::Default();
  DAYBOOK_ASSIGN_OR_RETURN(const bool exists, internal::HasDatabase(*files, path));
  if (!exists) return absl::NotFoundError(absl::StrCat(path, ": no event store is there"));
  DAYBOOK_ASSIGN_OR_RETURN(opened, internal::OpenToRead(files, path, faults));
  internal::StoredEnd found;
  absl::Status whole = internal::ReadLogEnd(opened, path, found);
  format = found.format;
  end = found.end;
  if (whole.ok() || faults != nullptr) whole.Update(ReadRest(found));
  if (whole.ok() || faults == nullptr || format == 0 || absl::IsFailedPrecondition(whole)) return whole;
  faults->push_back(Located(whole));
  return absl::OkStatus();
}

absl::Status RocksEventReader::Impl::ReadRest(const internal::StoredEnd& found) {
  if (format > 1) {  // what was in the service's memory
    run = std::make_shared<internal::MemoryRun>();
    memory = std::make_unique<internal::MemoryIndex>(run);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t id, Number(internal::kMetaPartition));
  partition = PartitionId(static_cast<std::uint32_t>(id));
  DAYBOOK_ASSIGN_OR_RETURN(const std::uint64_t newest, Number(internal::kMetaEpoch));
  epoch = WriterEpoch(newest);
  if (format == 1) return absl::OkStatus();
  return internal::Rebuild({opened.db.get(), family(Family::kEvents), family(Family::kRecent)}, found.mark, found.last,
                           *run);
}

absl::Status RocksEventReader::Impl::Located(const absl::Status& error) const {
  return absl::StrContains(error.message(), path) ? error : Annotate(error, path);
}

absl::StatusOr<std::string> RocksEventReader::Impl::Row(Family which, std::string_view key) const {
  std::string value;
  const rocksdb::Status read = opened.db->Get(internal::Reading(), family(which), internal::ToSlice(key), &value);
  if (!read.ok()) return internal::FromRocks(read, internal::kFamilyNames[static_cast<std::size_t>(which)]);
  return value;
}

absl::StatusOr<std::uint64_t> RocksEventReader::Impl::Number(std::string_view key) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::string value, Row(Family::kMeta, key));
  const std::optional<std::uint64_t> number = internal::ParseNumberValue(key, value);
  if (!number) return absl::DataLossError(absl::StrCat("the row \"", ToAbsl(key), "\" is damaged"));
  return *number;
}

absl::StatusOr<std::optional<std::string>> RocksEventReader::Impl::SealedMetaRow(const std::string& key,
                                                                                 const char* what) const {
  const absl::StatusOr<std::string> value = Row(Family::kMeta, key);
  if (absl::IsNotFound(value.status())) return std::optional<std::string>();
  if (!value.ok()) return Located(value.status());
  const std::optional<std::string_view> content = internal::OpenSeal(key, *value);
  if (!content) return absl::DataLossError(absl::StrCat(path, ": ", what, " is damaged"));
  return std::optional<std::string>(*content);
}

absl::StatusOr<StreamHead> RocksEventReader::Impl::StoredHead(std::string_view stream) const {
  std::string key;
  internal::SetIndexKey(stream, Revision(), key);
  const absl::StatusOr<std::string> value = Row(Family::kIndex, key);
  if (absl::IsNotFound(value.status())) return StreamHead{};
  if (!value.ok()) return Annotate(value.status(), path);
  const std::optional<StreamHead> head = internal::ParseHeadValue(key, *value);
  if (!head) return absl::DataLossError(absl::StrCat(path, ": the head of ", ToAbsl(stream), " is damaged"));
  return *head;
}

std::unique_ptr<rocksdb::Iterator> RocksEventReader::Impl::Rows(Family which) const {
  rocksdb::ReadOptions options = internal::Reading();
  options.total_order_seek = true;
  options.fill_cache = false;
  return std::unique_ptr<rocksdb::Iterator>(opened.db->NewIterator(options, family(which)));
}

absl::Status RocksEventReader::Impl::ForEachStream(
    absl::FunctionRef<void(std::string_view stream, Revision events)> add) const {
  const std::unique_ptr<rocksdb::Iterator> rows = Rows(Family::kIndex);
  std::string last;  // key of a stream's last possible row
  for (rows->SeekToFirst(); rows->Valid();) {
    const std::string_view key = internal::ToView(rows->key());
    if (key.size() <= internal::kRevisionSize || internal::RevisionOfIndexKey(key) != Revision()) {
      rows->Next();
      continue;
    }
    const std::string stream(key.substr(0, key.size() - internal::kRevisionSize));
    const std::optional<StreamHead> head = internal::ParseHeadValue(key, internal::ToView(rows->value()));
    if (!head) return absl::DataLossError(absl::StrCat(path, ": the head of ", stream, " is damaged"));
    if (run == nullptr || run->FindStream(stream) == nullptr) add(stream, head->revision);
    internal::SetIndexKey(stream, head->revision, last);
    if (head->revision.value() > kRevisionsStepped) {
      rows->Seek(internal::ToSlice(last));
    } else {
      rows->Next();
    }
  }
  if (run != nullptr) {
    for (const auto& [stream, recent] : run->streams()) add(stream, recent.head().revision);
  }
  return internal::FromRocks(rows->status(), absl::StrCat(path, ": index"));
}

absl::StatusOr<StoredRows> RocksEventReader::CountRows() const {
  StoredRows stored;
  std::map<std::string, StreamCount, std::less<>> categories;
  DAYBOOK_RETURN_IF_ERROR(impl_->ForEachStream([&](std::string_view stream, Revision events) {
    const std::string_view category = stream.substr(0, stream.find('/'));
    auto found = categories.find(category);
    if (found == categories.end()) found = categories.emplace(category, StreamCount{std::string(category)}).first;
    ++found->second.streams;
    found->second.events += events.value();
  }));
  for (auto& [category, count] : categories) stored.streams.push_back(std::move(count));
  const std::string prefix = internal::MetaInputKey("");
  const std::unique_ptr<rocksdb::Iterator> inputs = impl_->Rows(Family::kMeta);
  for (inputs->Seek(prefix); inputs->Valid() && inputs->key().starts_with(prefix); inputs->Next()) {
    const std::string_view key = internal::ToView(inputs->key());
    const std::optional<std::string_view> value = internal::OpenSeal(key, internal::ToView(inputs->value()));
    if (!value) return absl::DataLossError(absl::StrCat(impl_->path, ": an input's position is damaged"));
    stored.inputs.push_back({std::string(key.substr(prefix.size())), std::string(*value)});
  }
  DAYBOOK_RETURN_IF_ERROR(internal::FromRocks(inputs->status(), absl::StrCat(impl_->path, ": inputs")));
  const std::unique_ptr<rocksdb::Iterator> deadlines = impl_->Rows(Family::kDeadlines);
  for (deadlines->SeekToFirst(); deadlines->Valid(); deadlines->Next()) {
    if (stored.deadlines++ > 0) continue;
    const std::optional<DeadlineRow> first =
        internal::ParseDeadline(internal::ToView(deadlines->key()), internal::ToView(deadlines->value()));
    if (!first) return absl::DataLossError(absl::StrCat(impl_->path, ": a deadline is damaged"));
    stored.next_deadline = first->due;
  }
  DAYBOOK_RETURN_IF_ERROR(internal::FromRocks(deadlines->status(), absl::StrCat(impl_->path, ": deadlines")));
  return stored;
}

absl::Status RocksEventReader::ForEachOutcome(absl::FunctionRef<absl::Status(const OutcomeRow& row)> each) const {
  const auto take = [&](std::string_view id, std::string_view value) {
    const std::optional<OutcomeRow> row = internal::ParseOutcome(id, value);
    return row ? each(*row) : absl::DataLossError(absl::StrCat(impl_->path, ": an outcome is damaged"));
  };
  const std::unique_ptr<rocksdb::Iterator> rows = impl_->Rows(Family::kOutcomes);
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    const std::string_view id = internal::ToView(rows->key());
    const std::optional<Uuid> parsed = Uuid::FromBytes(id);
    if (impl_->run != nullptr && parsed && impl_->run->FindOutcome(*parsed)) continue;  // a newer one
    DAYBOOK_RETURN_IF_ERROR(take(id, internal::ToView(rows->value())));
  }
  DAYBOOK_RETURN_IF_ERROR(internal::FromRocks(rows->status(), absl::StrCat(impl_->path, ": outcomes")));
  if (impl_->run == nullptr) return absl::OkStatus();
  for (const auto& one : impl_->run->SortedOutcomes()) DAYBOOK_RETURN_IF_ERROR(take(one.id.raw(), one.value));
  return absl::OkStatus();
}

absl::Status RocksEventReader::ForEachDeadline(absl::FunctionRef<absl::Status(const DeadlineRow& row)> each) const {
  const std::unique_ptr<rocksdb::Iterator> rows = impl_->Rows(Family::kDeadlines);
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    const std::optional<DeadlineRow> row =
        internal::ParseDeadline(internal::ToView(rows->key()), internal::ToView(rows->value()));
    if (!row) return absl::DataLossError(absl::StrCat(impl_->path, ": a deadline is damaged"));
    DAYBOOK_RETURN_IF_ERROR(each(*row));
  }
  return internal::FromRocks(rows->status(), absl::StrCat(impl_->path, ": deadlines"));
}

absl::Status RocksEventReader::ForEachTag(
    absl::FunctionRef<absl::Status(std::string_view tag, Position last)> each) const {
  if (impl_->run == nullptr) return absl::OkStatus();  // format 1 has no tags
  const internal::MemoryRun& run = *impl_->run;
  const std::unique_ptr<rocksdb::Iterator> rows = impl_->Rows(Family::kTags);
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    const std::string_view tag = internal::ToView(rows->key());
    const std::optional<std::uint64_t> position = internal::ParseNumberValue(tag, internal::ToView(rows->value()));
    if (!position) return absl::DataLossError(absl::StrCat(impl_->path, ": a row of the table \"tags\" is damaged"));
    DAYBOOK_RETURN_IF_ERROR(each(tag, std::max(Position(*position), run.FindTag(tag))));
  }
  DAYBOOK_RETURN_IF_ERROR(internal::FromRocks(rows->status(), absl::StrCat(impl_->path, ": tags")));
  for (const auto& [tag, position] : run.tags()) {
    const absl::StatusOr<std::string> stored = impl_->Row(Family::kTags, tag);
    if (stored.ok()) continue;  // it was among the rows
    if (!absl::IsNotFound(stored.status())) return stored.status();
    DAYBOOK_RETURN_IF_ERROR(each(tag, position));
  }
  return absl::OkStatus();
}

RocksEventReader::RocksEventReader(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
RocksEventReader::~RocksEventReader() = default;

absl::StatusOr<std::unique_ptr<RocksEventReader>> RocksEventReader::Open(const std::string& path,
                                                                         std::vector<absl::Status>* faults) {
  auto impl = std::make_unique<Impl>(path);
  const absl::Status opened = impl->Open(faults);
  if (absl::IsNotFound(opened) && impl->opened.db != nullptr) {
    return absl::DataLossError(absl::StrCat(path, ": a row is missing: ", opened.message()));
  }
  if (!opened.ok()) return impl->Located(opened);
  return std::unique_ptr<RocksEventReader>(new RocksEventReader(std::move(impl)));
}

std::uint32_t RocksEventReader::format() const { return impl_->format; }
PartitionId RocksEventReader::partition() const { return impl_->partition; }
WriterEpoch RocksEventReader::epoch() const { return impl_->epoch; }
Position RocksEventReader::end() const { return impl_->end; }

absl::StatusOr<std::optional<std::string>> RocksEventReader::FindNote(std::string_view key) const {
  return impl_->SealedMetaRow(internal::MetaNoteKey(key), "a note");
}

absl::StatusOr<std::optional<std::string>> RocksEventReader::FindInputPosition(std::string_view source) const {
  return impl_->SealedMetaRow(internal::MetaInputKey(source), "an input's position");
}

std::unique_ptr<EventCursor> RocksEventReader::ReadAll(Position from) const {
  return internal::NewLogCursor(impl_->log(), std::max(from, Position(1)), impl_->end);
}

std::unique_ptr<EventCursor> RocksEventReader::ReadStream(const StreamId& stream, Revision from,
                                                          Direction direction) const {
  if (!stream.IsValid()) return internal::NewEmptyCursor(absl::OkStatus());
  const bool forwards = direction == Direction::kForwards;
  const Revision first = forwards ? std::max(from, Revision(1)) : Revision(1);
  const Revision last = forwards || from == Revision() ? Revision(std::numeric_limits<std::uint64_t>::max()) : from;
  internal::StreamTail tail;
  if (impl_->memory != nullptr) tail = impl_->memory->Tail(stream.text(), first, last);
  if (tail.head.revision == Revision()) {
    const absl::StatusOr<StreamHead> head = impl_->StoredHead(stream.text());
    if (!head.ok()) return internal::NewEmptyCursor(head.status());
    tail.head = *head;
  }
  const Revision to = std::min(last, tail.head.revision);
  return internal::NewStreamCursor(impl_->log(), stream, first, to, direction, std::move(tail));
}

absl::StatusOr<std::shared_ptr<void>> LockStore(const std::string& path) {
  if (internal::IsInBackup(path)) return std::shared_ptr<void>();
  const auto files = std::make_shared<internal::CanonicalLocks>(rocksdb::FileSystem::Default());
  rocksdb::FileLock* lock = nullptr;
  const rocksdb::IOStatus locked = files->LockFile(absl::StrCat(path, "/LOCK"), rocksdb::IOOptions(), &lock, nullptr);
  if (!locked.ok()) {
    // A snapshot of a disk, say: no process can change anything there.
    if (access(path.c_str(), W_OK) != 0 && errno == EROFS) return std::shared_ptr<void>();
    return absl::FailedPreconditionError(
        absl::StrCat(path, ": a process has the store open, or its file LOCK cannot be written. ", locked.ToString()));
  }
  return std::shared_ptr<void>(lock, [files](void* held) {
    // Fails only for a file that is not locked.
    [[maybe_unused]] const rocksdb::IOStatus unlocked =
        files->UnlockFile(static_cast<rocksdb::FileLock*>(held), rocksdb::IOOptions(), nullptr);
  });
}

}  // namespace daybook::store
