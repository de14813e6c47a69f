#include "daybook/store/rocks/internal/written_logs.h"

#include <utility>

namespace daybook::store::internal {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

std::string FileNameOf(const std::string& path) { return path.substr(path.rfind('/') + 1); }
bool IsManifest(const std::string& name) { return name.starts_with("MANIFEST-"); }

class CountedFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  CountedFile(std::unique_ptr<rocksdb::FSWritableFile> file, const std::string& name,
              std::shared_ptr<std::atomic<std::uint64_t>> size)
      : FSWritableFileOwnerWrapper(std::move(file)), counts_at_sync_(IsManifest(name)), size_(std::move(size)) {}

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = FSWritableFileOwnerWrapper::Append(data, options, debug);
    if (status.ok()) appended_ += data.size();
    if (!counts_at_sync_) size_->store(appended_, std::memory_order_release);
    return status;
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, const rocksdb::DataVerificationInfo& /*info*/,
                  IODebugContext* debug) override {
    return Append(data, options, debug);
  }
  IOStatus Sync(const IOOptions& options, IODebugContext* debug) override {
    IOStatus status = FSWritableFileOwnerWrapper::Sync(options, debug);
    if (status.ok() && counts_at_sync_) size_->store(appended_, std::memory_order_release);
    return status;
  }

 private:
  const bool counts_at_sync_;
  const std::shared_ptr<std::atomic<std::uint64_t>> size_;
  std::uint64_t appended_ = 0;
};

}  // namespace

WrittenLogs::Sizes WrittenLogs::sizes() const {
  const absl::MutexLock lock(&mu_);
  Sizes all;
  for (const auto& [name, size] : sizes_) all.emplace(name, size->load(std::memory_order_acquire));
  return all;
}

IOStatus WrittenLogs::NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                      std::unique_ptr<rocksdb::FSWritableFile>* result, IODebugContext* debug) {
  IOStatus status = target()->NewWritableFile(file, options, result, debug);
  const std::string name = FileNameOf(file);
  if (!status.ok() || (!name.ends_with(".log") && !IsManifest(name))) return status;
  const auto size = std::make_shared<std::atomic<std::uint64_t>>(0);
  *result = std::make_unique<CountedFile>(std::move(*result), name, size);
  const absl::MutexLock lock(&mu_);
  sizes_.insert_or_assign(name, size);
  return status;
}

IOStatus WrittenLogs::DeleteFile(const std::string& file, const IOOptions& options, IODebugContext* debug) {
  {
    const absl::MutexLock lock(&mu_);
    sizes_.erase(FileNameOf(file));
  }
  return target()->DeleteFile(file, options, debug);
}

}  // namespace daybook::store::internal
