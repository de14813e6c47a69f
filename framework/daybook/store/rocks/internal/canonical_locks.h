#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_CANONICAL_LOCKS_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_CANONICAL_LOCKS_H_

#include <rocksdb/file_system.h>

#include <filesystem>
#include <string>
#include <system_error>

namespace daybook::store::internal {

// Locks each file under its canonical path. A POSIX lock excludes only other processes, and within a process RocksDB
// compares paths as text. It would let "data/0" and "data//0" be open at once, which destroys the database.
//
// Thread safety: as rocksdb::FileSystem.
class CanonicalLocks final : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

  const char* Name() const override { return "daybook.CanonicalLocks"; }
  rocksdb::IOStatus LockFile(const std::string& file, const rocksdb::IOOptions& options, rocksdb::FileLock** lock,
                             rocksdb::IODebugContext* debug) override {
    std::error_code error;
    const std::string canonical = std::filesystem::weakly_canonical(file, error);
    // A relative path can be usable although a parent directory is not searchable.
    return target()->LockFile(error ? file : canonical, options, lock, debug);
  }
};

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_CANONICAL_LOCKS_H_
