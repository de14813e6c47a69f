#include "daybook/testing/fault_file_system.h"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <utility>
#include <vector>

#include "daybook/store/rocks/internal/rocksdb_versions.h"
#include "daybook/testing/internal/fault_disk.h"

namespace daybook::testing {
namespace {

using rocksdb::FileOptions;
using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::uint64_t kInFirstBlock = 5;

void FlipByte(const std::string& path, std::uint64_t offset) {
  std::string content = internal::ReadWholeFile(path);
  if (content.size() <= offset) return;
  content[offset] = static_cast<char>(~content[offset]);
  internal::WriteWholeFile(path, content);
}

}  // namespace

// A file that is written from the beginning to the end. It may replace what was there.
class FaultFileSystem::SyncedFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  enum class Content { kNew, kOverwritten };

  SyncedFile(std::unique_ptr<rocksdb::FSWritableFile> file, std::shared_ptr<internal::FaultDisk> disk, std::string path,
             std::uint64_t size, Content content = Content::kNew)
      : FSWritableFileOwnerWrapper(std::move(file)),
        disk_(std::move(disk)),
        path_(std::move(path)),
        content_(content),
        size_(size) {}

  IOStatus Append(const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    std::uint64_t granted = 0;
    const IOStatus room = disk_->Write(data.size(), granted);
    if (granted == 0 && !room.ok()) return room;
    // As write(2) does on a full disk: what fits is written.
    const IOStatus written = FSWritableFileOwnerWrapper::Append(Slice(data.data(), granted), options, debug);
    if (written.ok()) size_ += granted;
    return room.ok() ? written : room;
  }
  IOStatus Append(const Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo&,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Truncate(std::uint64_t size, const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = disk_->Operate();
    if (status.ok()) status = FSWritableFileOwnerWrapper::Truncate(size, options, debug);
    if (status.ok()) size_ = size;
    return status;
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    const std::uint64_t size = size_;
    IOStatus status = disk_->BeforeSync(path_);
    if (status.ok()) status = Flush(options, debug);
    if (!status.ok()) return status;
    if (content_ == Content::kOverwritten) {
      disk_->SyncedInPlace(path_);
    } else {
      disk_->Synced(path_, size);
    }
    return status;
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override { return Sync(options, debug); }
  IOStatus RangeSync(std::uint64_t, std::uint64_t, const IOOptions&, IODebugContext*) override {
    return IOStatus::OK();  // a hint, which makes nothing durable
  }

 private:
  const std::shared_ptr<internal::FaultDisk> disk_;
  const std::string path_;
  const Content content_;
  std::atomic<std::uint64_t> size_;  // a log is written while another thread syncs it
};

// A file that is overwritten in place.
class FaultFileSystem::SyncedRandomFile : public rocksdb::FSRandomRWFileOwnerWrapper {
 public:
  SyncedRandomFile(std::unique_ptr<rocksdb::FSRandomRWFile> file, std::shared_ptr<internal::FaultDisk> disk,
                   std::string path)
      : FSRandomRWFileOwnerWrapper(std::move(file)), disk_(std::move(disk)), path_(std::move(path)) {}

  IOStatus Write(std::uint64_t offset, const Slice& data, const IOOptions& options, IODebugContext* debug) override {
    std::uint64_t granted = 0;
    const IOStatus status = disk_->Write(data.size(), granted);
    return status.ok() ? FSRandomRWFileOwnerWrapper::Write(offset, data, options, debug) : status;
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = disk_->BeforeSync(path_);
    if (status.ok()) status = Flush(options, debug);
    if (status.ok()) disk_->SyncedInPlace(path_);
    return status;
  }
  IOStatus Fsync(const IOOptions& options, IODebugContext* debug) override { return Sync(options, debug); }

 private:
  const std::shared_ptr<internal::FaultDisk> disk_;
  const std::string path_;
};

// Changes of a directory count as durable at once, so that there is nothing to do.
class FaultFileSystem::SyncedDirectory : public rocksdb::FSDirectory {
 public:
  IOStatus Fsync(const IOOptions&, IODebugContext*) override { return IOStatus::OK(); }
};

class FaultFileSystem::System : public store::internal::SyncObservingFileSystem {
 public:
  explicit System(std::shared_ptr<internal::FaultDisk> disk)
      : SyncObservingFileSystem(rocksdb::FileSystem::Default()), disk_(std::move(disk)) {}

  static const char* kClassName() { return "daybook.FaultFileSystem"; }
  const char* Name() const override { return kClassName(); }

  IOStatus NewWritableFile(const std::string& path, const FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* debug) override {
    std::unique_ptr<rocksdb::FSWritableFile> file;
    IOStatus status = disk_->Operate();
    if (status.ok()) status = target()->NewWritableFile(path, options, &file, debug);
    if (!status.ok()) return status;
    disk_->Create(path);
    *result = std::make_unique<SyncedFile>(std::move(file), disk_, path, 0);
    return status;
  }
  IOStatus ReopenWritableFile(const std::string& path, const FileOptions& options,
                              std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* debug) override {
    std::unique_ptr<rocksdb::FSWritableFile> file;
    IOStatus status = disk_->Operate();
    if (status.ok()) status = target()->ReopenWritableFile(path, options, &file, debug);
    if (!status.ok()) return status;
    disk_->Open(path);
    const std::uint64_t size = file->GetFileSize(IOOptions(), debug);
    *result = std::make_unique<SyncedFile>(std::move(file), disk_, path, size);
    return status;
  }
  IOStatus ReuseWritableFile(const std::string& path, const std::string& old_path, const FileOptions& options,
                             std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* debug) override {
    std::unique_ptr<rocksdb::FSWritableFile> file;
    IOStatus status = disk_->Operate();
    if (status.ok()) status = target()->ReuseWritableFile(path, old_path, options, &file, debug);
    if (!status.ok()) return status;
    disk_->Rename(old_path, path);
    disk_->OpenInPlace(path);
    *result = std::make_unique<SyncedFile>(std::move(file), disk_, path, 0, SyncedFile::Content::kOverwritten);
    return status;
  }
  IOStatus NewRandomRWFile(const std::string& path, const FileOptions& options,
                           std::unique_ptr<rocksdb::FSRandomRWFile>* result, IODebugContext* debug) override {
    std::unique_ptr<rocksdb::FSRandomRWFile> file;
    IOStatus status = disk_->Operate();
    if (status.ok()) status = target()->NewRandomRWFile(path, options, &file, debug);
    if (!status.ok()) return status;
    disk_->OpenInPlace(path);
    *result = std::make_unique<SyncedRandomFile>(std::move(file), disk_, path);
    return status;
  }
  IOStatus NewDirectory(const std::string&, const IOOptions&, std::unique_ptr<rocksdb::FSDirectory>* result,
                        IODebugContext*) override {
    *result = std::make_unique<SyncedDirectory>();
    return IOStatus::OK();
  }
  IOStatus RenameFile(const std::string& from, const std::string& to, const IOOptions& options,
                      IODebugContext* debug) override {
    IOStatus status = disk_->Operate();
    if (status.ok()) status = target()->RenameFile(from, to, options, debug);
    if (status.ok()) disk_->Rename(from, to);
    return status;
  }
  IOStatus LinkFile(const std::string& from, const std::string& to, const IOOptions& options,
                    IODebugContext* debug) override {
    IOStatus status = disk_->Operate();
    if (status.ok()) status = target()->LinkFile(from, to, options, debug);
    if (status.ok()) disk_->Link(from, to);
    return status;
  }
  IOStatus DeleteFile(const std::string& path, const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = disk_->Operate();
    if (status.ok()) status = target()->DeleteFile(path, options, debug);
    if (status.ok()) disk_->Remove(path);
    return status;
  }
  IOStatus Truncate(const std::string& path, std::size_t size, const IOOptions& options,
                    IODebugContext* debug) override {
    const IOStatus status = disk_->Operate();
    return status.ok() ? target()->Truncate(path, size, options, debug) : status;
  }
  IOStatus GetFreeSpace(const std::string& path, const IOOptions& options, std::uint64_t* free,
                        IODebugContext* debug) override {
    const std::optional<std::uint64_t> left = disk_->space_left();
    if (!left) return target()->GetFreeSpace(path, options, free, debug);
    *free = *left;
    return IOStatus::OK();
  }

 private:
  const std::shared_ptr<internal::FaultDisk> disk_;
};

FaultFileSystem::FaultFileSystem()
    : disk_(std::make_shared<internal::FaultDisk>()), system_(std::make_shared<System>(disk_)) {}
FaultFileSystem::~FaultFileSystem() = default;

std::shared_ptr<rocksdb::FileSystem> FaultFileSystem::file_system() const { return system_; }
void FaultFileSystem::PowerOff() { disk_->PowerOff(); }
void FaultFileSystem::PowerOffAfter(std::uint64_t operations) { disk_->PowerOffAfter(operations); }
void FaultFileSystem::PowerOn(Unsynced unsynced, std::uint64_t seed) { disk_->PowerOn(unsynced, seed); }
void FaultFileSystem::FailSync(int nth, std::string_view suffix) { disk_->FailSync(nth, suffix); }
void FaultFileSystem::ObserveSyncs(std::function<void()> observer) { disk_->ObserveSyncs(std::move(observer)); }
void FaultFileSystem::SetSpaceLeft(std::optional<std::uint64_t> bytes) { disk_->SetSpaceLeft(bytes); }
std::uint64_t FaultFileSystem::syncs(std::string_view suffix) const { return disk_->syncs(suffix); }
std::uint64_t FaultFileSystem::operations() const { return disk_->operations(); }
bool FaultFileSystem::is_off() const { return disk_->is_off(); }

bool FaultFileSystem::DamageBeginning(const std::string& directory, std::size_t nth, std::string_view suffix) {
  Heal();
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    if (entry.path().string().ends_with(suffix)) files.push_back(entry.path().string());
  }
  std::sort(files.begin(), files.end());
  if (nth >= files.size()) return false;
  damaged_ = files[nth];
  FlipByte(damaged_, kInFirstBlock);
  return true;
}

void FaultFileSystem::Heal() {
  if (!damaged_.empty() && std::filesystem::exists(damaged_)) FlipByte(damaged_, kInFirstBlock);
  damaged_.clear();
}

}  // namespace daybook::testing
