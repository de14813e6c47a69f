#include "daybook/store/rocks/internal/spare_logs.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

constexpr std::string_view kLog = ".log";
constexpr std::string_view kSpare = ".spare";
constexpr std::string_view kBeingCleared = ".clearing";

// One is in use while the next is cleared.
constexpr std::size_t kSparesMax = 2;
constexpr std::uint64_t kBytesMax = 64 * 1024 * 1024;
// Synced one after the other, so that a commit does not wait for long.
constexpr std::uint64_t kFillPieceBytes = 256 * 1024;

std::string WithEnding(std::string_view file, std::string_view ending) {
  return absl::StrCat(ToAbsl(file.substr(0, file.rfind('.'))), ToAbsl(ending));
}

IOStatus FillWithZeros(rocksdb::FileSystem& file_system, const std::string& path, std::uint64_t size) {
  std::unique_ptr<rocksdb::FSRandomRWFile> file;
  IOStatus status = file_system.NewRandomRWFile(path, rocksdb::FileOptions(), &file, nullptr);
  const std::string zeros(std::min(size, kFillPieceBytes), '\0');
  for (std::uint64_t at = 0; status.ok() && at < size; at += zeros.size()) {
    const std::size_t piece = std::min<std::uint64_t>(zeros.size(), size - at);
    status = file->Write(at, rocksdb::Slice(zeros.data(), piece), IOOptions(), nullptr);
    if (status.ok()) status = file->Sync(IOOptions(), nullptr);
  }
  if (status.ok()) status = file->Close(IOOptions(), nullptr);
  return status;
}

absl::StatusOr<std::vector<std::string>> List(rocksdb::FileSystem& file_system, const std::string& path) {
  std::vector<std::string> names;
  const IOStatus status = file_system.GetChildren(path, IOOptions(), &names, nullptr);
  if (!status.ok()) return FromRocks(status, path);
  return names;
}

}  // namespace

// A log that has its blocks already. RocksDB would allocate more of them, and free the unused ones at the end.
class SpareLogs::ReusedLog : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  ReusedLog(std::unique_ptr<rocksdb::FSWritableFile> file, std::string path, SpareLogs& logs)
      : FSWritableFileOwnerWrapper(std::move(file)), path_(std::move(path)), logs_(logs) {}

  void PrepareWrite(std::size_t, std::size_t, const IOOptions&, IODebugContext*) override {}
  IOStatus Allocate(std::uint64_t, std::uint64_t, const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    written_ += data.size();
    return FSWritableFileOwnerWrapper::Append(data, options, debug);
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo& checksum,
                  IODebugContext* debug) override {
    written_ += data.size();
    return FSWritableFileOwnerWrapper::Append(data, options, checksum, debug);
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    {
      absl::MutexLock lock(&logs_.mu_);
      logs_.written_.insert_or_assign(path_, written_);
    }
    return FSWritableFileOwnerWrapper::Close(options, debug);
  }

 private:
  const std::string path_;
  SpareLogs& logs_;
  std::uint64_t written_ = 0;
};

absl::Status SpareLogs::Find() {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> names, List(*target(), path_));
  absl::MutexLock lock(&mu_);
  for (const std::string& name : names) {
    const std::string file = absl::StrCat(path_, "/", name);
    if (name.ends_with(kSpare)) spares_.push_back(file);
    if (!name.ends_with(kBeingCleared)) continue;
    DAYBOOK_RETURN_IF_ERROR(FromRocks(target()->DeleteFile(file, IOOptions(), nullptr), file));
  }
  return absl::OkStatus();
}

IOStatus SpareLogs::NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* debug) {
  std::string spare;
  if (file.ends_with(kLog)) {
    absl::MutexLock lock(&mu_);
    if (!spares_.empty()) {
      spare = std::move(spares_.back());
      spares_.pop_back();
    }
  }
  if (spare.empty()) return target()->NewWritableFile(file, options, result, debug);
  IOStatus status = target()->ReuseWritableFile(file, spare, options, result, debug);
  // Before anything is written: a file that is called spare after a power cut has nothing but zeros.
  if (status.ok()) status = SyncDirectory();
  if (status.ok()) *result = std::make_unique<ReusedLog>(std::move(*result), file, *this);
  return status;
}

IOStatus SpareLogs::DeleteFile(const std::string& file, const IOOptions& options, IODebugContext* debug) {
  if (!file.ends_with(kLog)) return target()->DeleteFile(file, options, debug);
  const std::optional<std::uint64_t> written = TakeWritten(file);
  if (!CanBeKept(file)) return target()->DeleteFile(file, options, debug);
  {
    absl::MutexLock lock(&mu_);
    if (spares_.size() + being_cleared_ >= kSparesMax) return target()->DeleteFile(file, options, debug);
    ++being_cleared_;
  }
  const IOStatus kept = Keep(file, written);
  absl::MutexLock lock(&mu_);
  --being_cleared_;
  if (kept.ok()) spares_.push_back(WithEnding(file, kSpare));
  return kept;
}

// Not a file that a backup has under another name, nor one that takes long to clear.
bool SpareLogs::CanBeKept(const std::string& log) {
  std::uint64_t names = 0;
  std::uint64_t size = 0;
  return target()->NumFileLinks(log, IOOptions(), &names, nullptr).ok() && names == 1 &&
         target()->GetFileSize(log, IOOptions(), &size, nullptr).ok() && size <= kBytesMax;
}

IOStatus SpareLogs::Keep(const std::string& log, std::optional<std::uint64_t> written) {
  const std::string clearing = WithEnding(log, kBeingCleared);
  std::uint64_t used = written.value_or(0);
  IOStatus status = written ? IOStatus::OK() : target()->GetFileSize(log, IOOptions(), &used, nullptr);
  if (status.ok()) status = target()->RenameFile(log, clearing, IOOptions(), nullptr);
  if (status.ok()) status = FillWithZeros(*target(), clearing, used);
  if (status.ok()) status = target()->RenameFile(clearing, WithEnding(log, kSpare), IOOptions(), nullptr);
  // RocksDB knows nothing of the new name, and would never delete it.
  if (!status.ok()) target()->DeleteFile(clearing, IOOptions(), nullptr).PermitUncheckedError();
  return status;
}

std::optional<std::uint64_t> SpareLogs::TakeWritten(const std::string& log) {
  absl::MutexLock lock(&mu_);
  const auto found = written_.find(log);
  if (found == written_.end()) return std::nullopt;
  const std::uint64_t written = found->second;
  written_.erase(found);
  return written;
}

IOStatus SpareLogs::SyncDirectory() {
  std::unique_ptr<rocksdb::FSDirectory> directory;
  const IOStatus status = target()->NewDirectory(path_, IOOptions(), &directory, nullptr);
  return status.ok() ? directory->Fsync(IOOptions(), nullptr) : status;
}

}  // namespace daybook::store::internal
