#include "daybook/store/rocks/internal/run_files.h"

#include <rocksdb/env.h>
#include <rocksdb/snapshot.h>
#include <rocksdb/sst_file_writer.h>

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/prefetch.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

// One sorted file for a table, with the table's own options: they say how filters are built, and where files are.
class SortedFile {
 public:
  SortedFile(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family, std::string name)
      : name_(std::move(name)),
        writer_(rocksdb::EnvOptions(db.GetDBOptions()), OptionsOf(db, family), family, kKeepInPageCache) {}

  absl::Status Open() { return FromRocks(writer_.Open(name_), name_); }
  absl::Status Put(std::string_view key, std::string_view value) {
    const rocksdb::Status put = writer_.Put(ToSlice(key), ToSlice(value));
    return put.ok() ? absl::OkStatus() : FromRocks(put, name_);
  }
  absl::Status Delete(std::string_view key) { return FromRocks(writer_.Delete(ToSlice(key)), name_); }
  // Syncs it, too.
  absl::Status Finish() { return FromRocks(writer_.Finish(), name_); }

 private:
  static constexpr bool kKeepInPageCache = false;  // as a value of `invalidate_page_cache`

  // A writer takes the compression of the lowest level, where few runs go.
  static rocksdb::Options OptionsOf(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family) {
    rocksdb::Options options = db.GetOptions(family);
    options.bottommost_compression = rocksdb::kDisableCompressionOption;
    return options;
  }

  const std::string name_;
  rocksdb::SstFileWriter writer_;
};

rocksdb::IngestExternalFileArg Argument(rocksdb::ColumnFamilyHandle* family, const std::string& file) {
  rocksdb::IngestExternalFileArg argument;
  argument.column_family = family;
  argument.external_files = {file};
  argument.options.move_files = true;
  argument.options.write_global_seqno = false;  // the file stays as it was synced
  // These tables are written in no other way. If one holds rows in memory all the same, that is an error.
  argument.options.allow_blocking_flush = false;
  return argument;
}

template <class Map>
auto SortedByKey(const Map& rows) {
  std::vector<std::pair<typename Map::key_type, const typename Map::mapped_type*>> sorted;
  sorted.reserve(rows.size());
  for (const auto& [key, value] : rows) sorted.emplace_back(key, &value);
  std::sort(sorted.begin(), sorted.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  return sorted;
}

}  // namespace

RunFiles::RunFiles(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* index, rocksdb::ColumnFamilyHandle* outcomes,
                   rocksdb::ColumnFamilyHandle* tags)
    : db_(db), index_(index), outcomes_(outcomes), tags_(tags), folder_(absl::StrCat(db.GetName(), "/", kFolder)) {}

absl::Status RunFiles::Ingest(const MemoryRun& run) {
  DAYBOOK_RETURN_IF_ERROR(FromRocks(db_.GetEnv()->CreateDirIfMissing(folder_), folder_));
  // No name is used twice: after the ingest it may still belong to a file of the database, which would be overwritten.
  const std::string name = absl::StrCat(folder_, "/", ++last_name_);
  std::vector<rocksdb::IngestExternalFileArg> files = {Argument(index_, name + ".index")};
  DAYBOOK_RETURN_IF_ERROR(WriteIndex(run, name + ".index"));
  if (const std::vector<MemoryRun::Outcome> outcomes = run.SortedOutcomes(); !outcomes.empty()) {
    DAYBOOK_RETURN_IF_ERROR(WriteOutcomes(outcomes, name + ".outcomes"));
    files.push_back(Argument(outcomes_, name + ".outcomes"));
  }
  if (!run.tags().empty()) {
    DAYBOOK_RETURN_IF_ERROR(WriteTags(run, name + ".tags"));
    files.push_back(Argument(tags_, name + ".tags"));
  }
  // While a snapshot exists, RocksDB gives ingested rows a new sequence number. Otherwise it may borrow that of a
  // level, which can be lower than that of an older row if an earlier release has merged the table level by level.
  const rocksdb::ManagedSnapshot newest(&db_);
  return FromRocks(db_.IngestExternalFiles(files), absl::StrCat(name, ": ingest"));
}

absl::Status RunFiles::IngestTags(const TagPositions& tags, std::string_view name) {
  DAYBOOK_RETURN_IF_ERROR(FromRocks(db_.GetEnv()->CreateDirIfMissing(folder_), folder_));
  const std::string path = absl::StrCat(folder_, "/", ToAbsl(name), ".tags");
  SortedFile file(db_, tags_, path);
  DAYBOOK_RETURN_IF_ERROR(file.Open());
  for (const auto& [tag, position] : tags) {
    const bool is_deleted = position == Position();
    DAYBOOK_RETURN_IF_ERROR(is_deleted ? file.Delete(tag) : file.Put(tag, NumberValue(tag, position.value())));
  }
  DAYBOOK_RETURN_IF_ERROR(file.Finish());
  const rocksdb::ManagedSnapshot newest(&db_);  // as in Ingest
  return FromRocks(db_.IngestExternalFiles({Argument(tags_, path)}), absl::StrCat(path, ": ingest"));
}

absl::Status RunFiles::WriteIndex(const MemoryRun& run, const std::string& name) const {
  SortedFile file(db_, index_, name);
  DAYBOOK_RETURN_IF_ERROR(file.Open());
  std::string key;
  std::string value;
  SetCommitValue(run.end(), value, kIndexMark);
  DAYBOOK_RETURN_IF_ERROR(file.Put(kIndexMark, value));
  const auto sorted = SortedByKey(run.streams());
  for (std::size_t i = 0; i < sorted.size(); ++i) {
    if (i + 2 < sorted.size()) {
      daybook::internal::Prefetch(sorted[i + 2].second, sizeof(MemoryRun::Stream));
      daybook::internal::Prefetch(sorted[i + 1].second->positions.data(), daybook::internal::kCacheLineBytes);
    }
    const auto& [stream, rows] = sorted[i];
    SetIndexKey(stream, Revision(), key);
    SetHeadValue(key, rows->head(), value);
    DAYBOOK_RETURN_IF_ERROR(file.Put(key, value));
    Revision revision = rows->first;
    for (const Position position : rows->positions) {
      SetIndexKey(stream, revision, key);
      SetPositionBytes(position, value);
      DAYBOOK_RETURN_IF_ERROR(file.Put(key, value));
      revision = revision.Next();
    }
  }
  return file.Finish();
}

absl::Status RunFiles::WriteOutcomes(const std::vector<MemoryRun::Outcome>& outcomes, const std::string& name) const {
  SortedFile file(db_, outcomes_, name);
  DAYBOOK_RETURN_IF_ERROR(file.Open());
  for (std::size_t i = 0; i < outcomes.size(); ++i) {
    if (i + kLookUpsAhead < outcomes.size()) daybook::internal::Prefetch(outcomes[i + kLookUpsAhead].value);
    DAYBOOK_RETURN_IF_ERROR(file.Put(outcomes[i].id.raw(), outcomes[i].value));
  }
  return file.Finish();
}

absl::Status RunFiles::WriteTags(const MemoryRun& run, const std::string& name) const {
  SortedFile file(db_, tags_, name);
  DAYBOOK_RETURN_IF_ERROR(file.Open());
  for (const auto& [tag, position] : SortedByKey(run.tags())) {
    DAYBOOK_RETURN_IF_ERROR(file.Put(tag, NumberValue(tag, position->value())));
  }
  return file.Finish();
}

absl::Status RunFiles::RemoveLeftOver(rocksdb::FileSystem& file_system, const std::string& path) {
  const std::string folder = absl::StrCat(path, "/", kFolder);
  if (!file_system.FileExists(folder, rocksdb::IOOptions(), nullptr).ok()) return absl::OkStatus();
  std::vector<std::string> names;
  DAYBOOK_RETURN_IF_ERROR(FromRocks(file_system.GetChildren(folder, rocksdb::IOOptions(), &names, nullptr), folder));
  for (const std::string& name : names) {
    if (name == "." || name == "..") continue;
    const std::string file = absl::StrCat(folder, "/", name);
    DAYBOOK_RETURN_IF_ERROR(FromRocks(file_system.DeleteFile(file, rocksdb::IOOptions(), nullptr), file));
  }
  return absl::OkStatus();
}

}  // namespace daybook::store::internal
