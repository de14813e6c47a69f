#include "daybook/store/rocks/internal/manifest_journal.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/seeded_bugs.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/store/rocks/internal/format.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::string_view kManifestPrefix = "MANIFEST-";
constexpr std::string_view kSealKey = "manifest";

std::string_view BaseName(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// One write to a MANIFEST. As bytes: their number 8, prefixed name, offset 8, what is written, seal.
struct ManifestWrite {
  std::string manifest;
  std::uint64_t offset = 0;
  std::string bytes;
};

std::string Encode(const ManifestWrite& write) {
  std::string value;
  AppendLengthPrefixed(value, write.manifest);
  AppendBigEndian64(value, write.offset);
  value.append(write.bytes);
  AppendSeal(kSealKey, value);
  std::string encoded;
  AppendBigEndian64(encoded, value.size());
  return encoded.append(value);
}

std::optional<ManifestWrite> Decode(std::string_view encoded) {
  if (encoded.size() < 8) return std::nullopt;
  const std::uint64_t size = ReadBigEndian64(encoded.data());
  encoded.remove_prefix(8);
  if (size > encoded.size()) return std::nullopt;
  const std::optional<std::string_view> value = OpenSeal(kSealKey, encoded.substr(0, size));
  if (!value) return std::nullopt;
  std::string_view rest = *value;
  std::string_view name;
  if (!ConsumeLengthPrefixed(rest, name) || rest.size() < 8) return std::nullopt;
  return ManifestWrite{std::string(name), ReadBigEndian64(rest.data()), std::string(rest.substr(8))};
}

// Opens a file to be written in place, and creates it if it is missing.
IOStatus OpenInPlace(rocksdb::FileSystem& file_system, const std::string& path,
                     std::unique_ptr<rocksdb::FSRandomRWFile>& file) {
  if (!file_system.FileExists(path, IOOptions(), nullptr).ok()) {
    std::unique_ptr<rocksdb::FSWritableFile> created;
    IOStatus status = file_system.NewWritableFile(path, rocksdb::FileOptions(), &created, nullptr);
    if (status.ok()) status = created->Close(IOOptions(), nullptr);
    if (!status.ok()) return status;
  }
  return file_system.NewRandomRWFile(path, rocksdb::FileOptions(), &file, nullptr);
}

IOStatus WriteInPlace(rocksdb::FileSystem& file_system, const std::string& path, std::uint64_t offset,
                      std::string_view bytes) {
  std::unique_ptr<rocksdb::FSRandomRWFile> file;
  IOStatus status = OpenInPlace(file_system, path, file);
  if (status.ok()) status = file->Write(offset, ToSlice(bytes), IOOptions(), nullptr);
  if (status.ok()) status = file->Sync(IOOptions(), nullptr);
  if (status.ok()) status = file->Close(IOOptions(), nullptr);
  return status;
}

absl::StatusOr<std::string> ReadAll(rocksdb::FileSystem& file_system, const std::string& path) {
  std::string content;
  const rocksdb::IOStatus status = rocksdb::ReadFileToString(&file_system, path, &content);
  if (!status.ok()) return FromRocks(status, path);
  return content;
}

// Holds back what is appended until it is synced, and journals it then. The first sync of a new MANIFEST needs no
// journal: the database refers to the file only afterwards.
class JournaledManifest : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  // `failed` becomes true with the first write that fails.
  JournaledManifest(std::unique_ptr<rocksdb::FSWritableFile> file, std::shared_ptr<rocksdb::FileSystem> file_system,
                    std::string directory, std::string_view name, std::shared_ptr<std::atomic<bool>> failed)
      : FSWritableFileOwnerWrapper(std::move(file)),
        file_system_(std::move(file_system)),
        journal_(absl::StrCat(directory, "/", ManifestJournal::kFileName)),
        name_(name),
        failed_(std::move(failed)) {}

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    if (in_use_) {
      held_back_.append(data.data(), data.size());
      return IOStatus::OK();
    }
    const IOStatus status = Noted(FSWritableFileOwnerWrapper::Append(data, options, debug));
    if (status.ok()) written_ += data.size();
    return status;
  }
  IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    in_use_ = true;
    const std::string bytes = std::exchange(held_back_, {});
    IOStatus status;
    if (!bytes.empty()) status = Journal(Encode({name_, written_, bytes}));
    if (status.ok() && !bytes.empty()) status = FSWritableFileOwnerWrapper::Append(bytes, options, debug);
    if (!status.ok()) return Noted(status);
    written_ += bytes.size();
    return Noted(FSWritableFileOwnerWrapper::Sync(options, debug));
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override { return Sync(options, debug); }
  std::uint64_t GetFileSize(const IOOptions&, IODebugContext*) override { return written_ + held_back_.size(); }

 private:
  // Overwrites the rest of the previous change with zeros, because its keys may be personal data.
  IOStatus Journal(std::string change) {
    if (journaled_ == 0) file_system_->GetFileSize(journal_, IOOptions(), &journaled_, nullptr).PermitUncheckedError();
    const std::uint64_t previous = std::exchange(journaled_, change.size());
    change.resize(std::max(previous, journaled_));
    return WriteInPlace(*file_system_, journal_, 0, change);
  }

  IOStatus Noted(IOStatus status) {
    if (!status.ok()) failed_->store(true, std::memory_order_release);
    return status;
  }

  const std::shared_ptr<rocksdb::FileSystem> file_system_;
  const std::string journal_;
  const std::string name_;
  const std::shared_ptr<std::atomic<bool>> failed_;
  bool in_use_ = false;
  std::uint64_t written_ = 0;
  std::uint64_t journaled_ = 0;  // the length of the last change in the journal
  std::string held_back_;        // dropped if it is never synced: RocksDB syncs whatever it relies on
};

struct TornManifest {
  std::string file;
  std::string content;
  ManifestWrite last;  // what is not whole in `content`
};

absl::StatusOr<std::optional<TornManifest>> FindTornManifest(rocksdb::FileSystem& file_system,
                                                             const std::string& path) {
  const std::string journal = absl::StrCat(path, "/", ManifestJournal::kFileName);
  std::optional<TornManifest> none;
  if (!file_system.FileExists(journal, IOOptions(), nullptr).ok()) return none;  // of release 0.1.0, or new
  DAYBOOK_ASSIGN_OR_RETURN(const std::string encoded, ReadAll(file_system, journal));
  std::optional<ManifestWrite> last = Decode(encoded);
  if (!last) return none;  // torn itself: the MANIFEST has not been touched
  DAYBOOK_ASSIGN_OR_RETURN(const std::string current, ReadAll(file_system, absl::StrCat(path, "/CURRENT")));
  if (current != absl::StrCat(last->manifest, "\n")) return none;  // of an earlier MANIFEST
  TornManifest torn = {absl::StrCat(path, "/", last->manifest), "", *std::move(last)};
  if (file_system.FileExists(torn.file, IOOptions(), nullptr).IsNotFound()) return none;  // RocksDB reports the damage
  DAYBOOK_ASSIGN_OR_RETURN(torn.content, ReadAll(file_system, torn.file));
  const ManifestWrite& write = torn.last;
  if (torn.content.size() < write.offset || torn.content.compare(write.offset, write.bytes.size(), write.bytes) == 0) {
    return none;
  }
  return std::optional<TornManifest>(std::move(torn));
}

class BytesAsFile : public rocksdb::FSSequentialFile {
 public:
  explicit BytesAsFile(std::string_view bytes) : left_(bytes) {}

  IOStatus Read(std::size_t size, const IOOptions&, Slice* result, char* scratch, IODebugContext*) override {
    const std::size_t copied = left_.copy(scratch, size);
    left_.remove_prefix(copied);
    *result = Slice(scratch, copied);
    return IOStatus::OK();
  }
  IOStatus Skip(std::uint64_t size) override {
    left_.remove_prefix(std::min<std::size_t>(size, left_.size()));
    return IOStatus::OK();
  }

 private:
  std::string_view left_;
};

// Shows other bytes for one file.
class WithOtherBytes : public rocksdb::FileSystemWrapper {
 public:
  WithOtherBytes(const std::shared_ptr<rocksdb::FileSystem>& file_system, std::string file, std::string bytes)
      : FileSystemWrapper(file_system), file_(std::move(file)), bytes_(std::move(bytes)) {}

  const char* Name() const override { return "daybook.WithOtherBytes"; }
  IOStatus NewSequentialFile(const std::string& file, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* result, IODebugContext* debug) override {
    if (BaseName(file) != BaseName(file_)) return target()->NewSequentialFile(file, options, result, debug);
    *result = std::make_unique<BytesAsFile>(bytes_);
    return IOStatus::OK();
  }

 private:
  const std::string file_;
  const std::string bytes_;
};

}  // namespace

IOStatus ManifestJournal::NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                          std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* debug) {
  const IOStatus status = target()->NewWritableFile(file, options, result, debug);
  if (status.ok() && BaseName(file).starts_with(kManifestPrefix)) {
    *result = std::make_unique<JournaledManifest>(std::move(*result), target_, path_, BaseName(file), failed_);
  }
  return status;
}

IOStatus ManifestJournal::DeleteFile(const std::string& file, const IOOptions& options, IODebugContext* debug) {
  if (file.ends_with(".sst") && failed_->load(std::memory_order_acquire) &&
      !daybook::internal::SeededBug("tables_deleted_after_failed_manifest")) {
    return IOStatus::IOError(file, "is kept: a write to the MANIFEST has failed, and the MANIFEST may name the file");
  }
  return target()->DeleteFile(file, options, debug);
}

absl::Status RestoreManifest(rocksdb::FileSystem& file_system, const std::string& path) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::optional<TornManifest> torn, FindTornManifest(file_system, path));
  if (!torn) return absl::OkStatus();
  Log(LogLevel::kWarning, "the last write to the MANIFEST was incomplete, and is completed now",
      {{"file", torn->file}});
  return FromRocks(WriteInPlace(file_system, torn->file, torn->last.offset, torn->last.bytes), torn->file);
}

std::shared_ptr<rocksdb::FileSystem> WithWholeManifest(const std::shared_ptr<rocksdb::FileSystem>& file_system,
                                                       const std::string& path) {
  absl::StatusOr<std::optional<TornManifest>> torn = FindTornManifest(*file_system, path);
  if (!torn.ok() || !*torn) return file_system;  // RocksDB says what is wrong with a file that cannot be read
  std::string whole = std::move((*torn)->content);
  const ManifestWrite& last = (*torn)->last;
  whole.replace(last.offset, last.bytes.size(), last.bytes);
  return std::make_shared<WithOtherBytes>(file_system, (*torn)->file, std::move(whole));
}

}  // namespace daybook::store::internal
