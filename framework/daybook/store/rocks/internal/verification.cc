// Reading all that a store has on disk.
#include <rocksdb/env.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/log_check.h"
#include "daybook/store/rocks/internal/log_end.h"
#include "daybook/store/rocks/internal/open.h"
#include "daybook/store/rocks/internal/rocks_status.h"
#include "daybook/store/rocks/internal/rocks_verification.h"
#include "daybook/store/rocks/internal/table_footers.h"

namespace daybook::store {
namespace internal {
namespace {

namespace fs = std::filesystem;
using Part = StoreFault::Part;

Part PartOf(std::string_view family) {
  if (family == kFamilyNames[static_cast<std::size_t>(Family::kIndex)]) return Part::kIndex;
  if (family == kFamilyNames[static_cast<std::size_t>(Family::kSnapshots)]) return Part::kSnapshots;
  return Part::kLog;
}

void CheckTable(const std::string& file, Part part, Verification& verification) {
  const absl::Status read = CheckTableFile(file);
  if (!read.ok()) verification.on_fault({part, std::string(read.message())});
  std::error_code error;
  const std::uintmax_t bytes = fs::file_size(file, error);
  if (verification.on_read && !error) verification.on_read(bytes);
}

// Every table file that the database has, by its checksums.
void CheckTables(rocksdb::DB& db, const std::function<Part(std::string_view family)>& part_of,
                 Verification& verification) {
  std::vector<rocksdb::LiveFileMetaData> files;
  db.GetLiveFilesMetaData(&files);
  for (const rocksdb::LiveFileMetaData& file : files) {
    CheckTable(absl::StrCat(file.directory, "/", file.relative_filename), part_of(file.column_family_name),
               verification);
  }
}

// The same for a database that cannot be opened.
void CheckTablesIn(const std::string& path, Part part, Verification& verification) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(path, error)) {
    if (entry.path().extension() == ".sst") CheckTable(entry.path().string(), part, verification);
  }
}

// The rows of a table whose values all end with a seal.
void CheckSeals(const OpenDatabase& opened, std::size_t family, Verification& verification) {
  const std::string_view name = kFamilyNames[family];
  rocksdb::ReadOptions options = Reading();
  options.total_order_seek = true;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> rows(opened.db->NewIterator(options, opened.families[family]));
  for (rows->SeekToFirst(); rows->Valid(); rows->Next()) {
    ++verification.rows;
    if (OpenSeal(ToView(rows->key()), ToView(rows->value()))) continue;
    // A tag may be personal data.
    const std::string key = family == static_cast<std::size_t>(Family::kTags)
                                ? ""
                                : absl::StrCat(" \"", absl::CHexEscape(rows->key().ToString()), "\"");
    verification.on_fault({PartOf(name), absl::StrCat("the row", key, " of the table ", ToAbsl(name),
                                                      " is damaged: its checksum does not match its bytes")});
  }
  if (rows->status().ok()) return;
  verification.on_fault({PartOf(name), absl::StrCat("the table ", ToAbsl(name),
                                                    " cannot be read completely: ", rows->status().ToString())});
}

// The last position that the index has.
Position IndexedTo(const OpenDatabase& opened) {
  if (opened.families.size() <= kFamilyCountOfFormat1) return Position(~std::uint64_t{0});
  std::string value;
  const rocksdb::Status read =
      opened.db->Get(Reading(), opened.families[static_cast<std::size_t>(Family::kIndex)], ToSlice(kIndexMark), &value);
  const std::optional<CommitRow> mark = read.ok() ? ParseCommitValue(value, kIndexMark) : std::nullopt;
  return mark ? mark->last : Position();
}

}  // namespace
}  // namespace internal

void VerifyEventStore(const std::string& path, Verification& verification) {
  using internal::Family;
  std::vector<absl::Status> faults;
  absl::StatusOr<internal::OpenDatabase> opened = internal::OpenToRead(rocksdb::FileSystem::Default(), path, &faults);
  for (const absl::Status& fault : faults) {
    verification.on_fault({StoreFault::Part::kLog, std::string(fault.message())});
  }
  if (!opened.ok()) {
    verification.on_fault({StoreFault::Part::kLog, std::string(opened.status().message())});
    return internal::CheckTablesIn(path, StoreFault::Part::kLog, verification);
  }
  internal::CheckTables(*opened->db, &internal::PartOf, verification);
  internal::LogCheck log(*opened, internal::IndexedTo(*opened), verification);
  log.CheckLog();
  log.CheckIndex();
  if (faults.empty() && log.has_whole_log()) {  // but perhaps its end is missing
    internal::StoredEnd end;
    const absl::Status fits = internal::ReadLogEnd(*opened, path, end);
    if (!fits.ok()) verification.on_fault({StoreFault::Part::kLog, std::string(fits.message())});
  }
  for (std::size_t family = 0; family < opened->families.size(); ++family) {
    if (family == static_cast<std::size_t>(Family::kEvents) || family == static_cast<std::size_t>(Family::kIndex))
      continue;
    internal::CheckSeals(*opened, family, verification);
  }
  opened->Close();
}

absl::Status CheckTableFile(const std::string& file) {
  const std::unique_ptr<rocksdb::Env> env = internal::NewFooterCheckingEnv(rocksdb::FileSystem::Default());
  rocksdb::Options options;
  options.env = env.get();
  rocksdb::SstFileReader reader(options);
  rocksdb::Status read = reader.Open(file);
  if (read.ok()) read = reader.VerifyChecksum();
  return read.ok() ? absl::OkStatus()
                   : absl::DataLossError(absl::StrCat("the file ", file, " is damaged: ", read.ToString()));
}

void VerifyKeyValue(const std::string& path, Verification& verification) {
  std::vector<absl::Status> faults;
  absl::StatusOr<internal::OpenDatabase> opened =
      internal::OpenTablesToRead(rocksdb::FileSystem::Default(), path, &faults);
  for (const absl::Status& fault : faults) {
    verification.on_fault({StoreFault::Part::kTables, std::string(fault.message())});
  }
  if (!opened.ok()) {
    verification.on_fault({StoreFault::Part::kTables, std::string(opened.status().message())});
    return internal::CheckTablesIn(path, StoreFault::Part::kTables, verification);
  }
  internal::CheckTables(*opened->db, [](std::string_view) { return StoreFault::Part::kTables; }, verification);
  opened->Close();
}

}  // namespace daybook::store
