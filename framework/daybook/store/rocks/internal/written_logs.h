#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_WRITTEN_LOGS_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_WRITTEN_LOGS_H_

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace daybook::store::internal {

// Counts the bytes written to each write-ahead log and MANIFEST of one database. The files themselves cannot tell a
// damaged or truncated end from one that is being written. RocksDB starts new files when it opens, so these are all
// that it needs.
//
// Thread safety: as rocksdb::FileSystem.
class WrittenLogs : public rocksdb::FileSystemWrapper {
 public:
  using Sizes = std::map<std::string, std::uint64_t>;  // by file name, without the directory
  using FileSystemWrapper::FileSystemWrapper;

  // A MANIFEST's size always ends a record, and a write-ahead log's size does so between batches. A file leaves the
  // list before it is deleted or recycled.
  Sizes sizes() const;

  const char* Name() const override { return "daybook.WrittenLogs"; }
  rocksdb::IOStatus NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& file, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  mutable absl::Mutex mu_;
  std::map<std::string, std::shared_ptr<const std::atomic<std::uint64_t>>> sizes_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_WRITTEN_LOGS_H_
