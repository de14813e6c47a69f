#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_SPARE_LOGS_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_SPARE_LOGS_H_

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/strings.h"

namespace daybook::store::internal {

// Keeps write-ahead logs that RocksDB deletes, and gives them to it as new ones. A sync is much quicker if the file has
// its blocks already: nothing but the data has to reach the disk. Many disks are also slow to free blocks.
//
// A spare log holds zeros only, and RocksDB overwrites it from the beginning. A log therefore ends with zeros, which
// every reader takes for its end.
//
//   auto spares = std::make_shared<SpareLogs>(file_system, path);
//   DAYBOOK_RETURN_IF_ERROR(spares->Find());
//
// Thread safety: as rocksdb::FileSystem.
class SpareLogs : public rocksdb::FileSystemWrapper {
 public:
  // For the database in the directory `path`.
  SpareLogs(const std::shared_ptr<rocksdb::FileSystem>& file_system, std::string path)
      : FileSystemWrapper(file_system), path_(std::move(path)) {}

  const char* Name() const override { return "daybook.SpareLogs"; }
  // Takes over the spare logs of an earlier process. Call it once, before the database is opened.
  absl::Status Find();

  rocksdb::IOStatus NewWritableFile(const std::string& file, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override;
  rocksdb::IOStatus DeleteFile(const std::string& file, const rocksdb::IOOptions& options,
                               rocksdb::IODebugContext* debug) override;

 private:
  class ReusedLog;

  bool CanBeKept(const std::string& log);
  // Fills the first `written` bytes of a log with zeros, or all of it if that is not known, and keeps it.
  rocksdb::IOStatus Keep(const std::string& log, std::optional<std::uint64_t> written);
  // How much was written to a log that is deleted now; nullopt: not known.
  std::optional<std::uint64_t> TakeWritten(const std::string& log);
  rocksdb::IOStatus SyncDirectory();

  const std::string path_;
  absl::Mutex mu_;
  std::vector<std::string> spares_ ABSL_GUARDED_BY(mu_);
  int being_cleared_ ABSL_GUARDED_BY(mu_) = 0;
  StringMap<std::uint64_t> written_ ABSL_GUARDED_BY(mu_);  // bytes in each log that was a spare one
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_SPARE_LOGS_H_
