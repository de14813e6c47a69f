// Every difference between the RocksDB versions that Daybook builds with. No other file tests RocksDB's version.
// cmake/DaybookRocksDB.cmake lists the versions that have passed the crash and erasure tests.
#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_ROCKSDB_VERSIONS_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_ROCKSDB_VERSIONS_H_

#include <rocksdb/cache.h>
#include <rocksdb/db.h>
#include <rocksdb/file_system.h>
#include <rocksdb/memtablerep.h>
#include <rocksdb/options.h>
#include <rocksdb/version.h>

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#define DAYBOOK_ROCKSDB_SINCE(major, minor) (ROCKSDB_MAJOR * 100 + ROCKSDB_MINOR >= (major) * 100 + (minor))

#if DAYBOOK_ROCKSDB_SINCE(8, 0)
#include <rocksdb/advanced_cache.h>  // cache.h only declares rocksdb::Cache
#endif

namespace rocksdb {

// memtablerep.h declares and calls this function, but some builds of the library do not export it. It decodes a varint
// length and the bytes that follow.
inline Slice GetLengthPrefixedSlice(const char* data) {
  std::size_t size = 0;
  for (unsigned shift = 0;; shift += 7) {
    const auto byte = static_cast<unsigned char>(*data++);
    size |= std::size_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return {data, size};
  }
}

}  // namespace rocksdb

namespace daybook::store::internal {

// Whether RocksDB can be told to continue when it cannot write its OPTIONS file.
inline constexpr bool kOptionsFileIsOptional = !DAYBOOK_ROCKSDB_SINCE(10, 0);

// Sets the options that only some versions have.
inline void SetVersionedOptions([[maybe_unused]] rocksdb::DBOptions& options) {
#if !DAYBOOK_ROCKSDB_SINCE(10, 0)
  // Nothing reads the OPTIONS file. If its errors counted, creating or dropping a table could report a failure after it
  // has taken effect.
  options.fail_if_options_file_error = false;
#endif
#if DAYBOOK_ROCKSDB_SINCE(9, 11)
  options.track_and_verify_wals = false;  // it adds a record type that the log's parser does not know
#endif
#if DAYBOOK_ROCKSDB_SINCE(10, 9)
  options.max_manifest_space_amp_pct = 0;  // a purge replaces the MANIFEST by exceeding a fixed size limit
#endif
#if DAYBOOK_ROCKSDB_SINCE(11, 3)
  options.reuse_manifest_on_open = false;  // appending to an old MANIFEST would bypass its journal
  options.async_wal_precreate = false;     // recovery expects the newest write-ahead log to be the one in use
#endif
}

// Releases one hold of DisableFileDeletions, and leaves the other holds in place.
inline rocksdb::Status ReleaseFileHold(rocksdb::DB& db) {
#if DAYBOOK_ROCKSDB_SINCE(9, 0)
  return db.EnableFileDeletions();
#else
  return db.EnableFileDeletions(/*force=*/false);
#endif
}

// Whether DB::Open failed because a table has data beyond the point where recovery stopped. Only the text tells.
inline bool SaysTableIsAheadOfLog(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return text.find("SST file is ahead of WALs") != std::string::npos ||                            // 7.8 and 9.10
         text.find("SST file contains data beyond the point of corruption") != std::string::npos;  // 11.8
}

// Passes a unique_ptr as the result of DB::Open or DB::OpenForReadOnly, which older versions return as a raw pointer.
// The database is stored at the end of the full expression:
//
//   const rocksdb::Status status = rocksdb::DB::Open(options, path, OpenInto(db).pointer());
class OpenInto {
 public:
  explicit OpenInto(std::unique_ptr<rocksdb::DB>& db) : db_(db) {}
  OpenInto(const OpenInto&) = delete;
  OpenInto& operator=(const OpenInto&) = delete;
  ~OpenInto() { db_ = std::unique_ptr<rocksdb::DB>(std::move(opened_)); }  // NOLINT(performance-move-const-arg)

  auto* pointer() { return &opened_; }

 private:
  std::unique_ptr<rocksdb::DB>& db_;
#if DAYBOOK_ROCKSDB_SINCE(10, 0)
  std::unique_ptr<rocksdb::DB> opened_;
#else
  rocksdb::DB* opened_ = nullptr;
#endif
};

// A wrapper whose own writable files see every sync. Newer versions would pass SyncFile straight to the target.
class SyncObservingFileSystem : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;

#if DAYBOOK_ROCKSDB_SINCE(11, 5)
  rocksdb::IOStatus SyncFile(const std::string& file, const rocksdb::FileOptions& file_options,
                             const rocksdb::IOOptions& options, bool use_fsync,
                             rocksdb::IODebugContext* debug) override {
    return FileSystem::SyncFile(file, file_options, options, use_fsync, debug);  // calls ReopenWritableFile
  }
#endif
};

}  // namespace daybook::store::internal

#undef DAYBOOK_ROCKSDB_SINCE

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_ROCKSDB_VERSIONS_H_
