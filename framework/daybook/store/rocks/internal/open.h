#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_OPEN_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_OPEN_H_

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>
#include <rocksdb/wal_filter.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/rocks/internal/families.h"
#include "daybook/store/rocks/internal/log_tail.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {

// The database behind a store, with what it needs to live. Members go in reverse order: the database first.
struct OpenDatabase {
  std::unique_ptr<rocksdb::Env> env;
  std::unique_ptr<rocksdb::WalFilter> recovery;
  std::shared_ptr<RocksLogger> logger;
  std::unique_ptr<rocksdb::DB> db;
  std::vector<rocksdb::ColumnFamilyHandle*> families;  // owned by whoever closes the database

  // Gives back `families` and closes. Nobody reads any more.
  void Close();
};

// Of an event store whose column families are in the order of Family.
inline rocksdb::ColumnFamilyHandle* FamilyOf(const OpenDatabase& opened, Family family) {
  return opened.families[static_cast<std::size_t>(family)];
}

// Creates the directory if it is missing. True if a database is in it already; a torn change of its MANIFEST has then
// been completed. Every open for writing begins here.
//   kFailedPrecondition   the path is in a backup
//   kDataLoss             files of a database are there, but not the file that names them
//   kUnavailable          the path cannot be used
absl::StatusOr<bool> PrepareDirectory(rocksdb::FileSystem& file_system, const std::string& path);

// Whether a database is in the directory. kDataLoss as above.
absl::StatusOr<bool> HasDatabase(rocksdb::FileSystem& file_system, const std::string& path);

// The column families of the database at `path`.
absl::StatusOr<std::vector<std::string>> ListFamilies(const rocksdb::DBOptions& options, const std::string& path);

// Opens these column families of the database at `path` for a moment, to read. It may leave out others. Returns the
// number before which RocksDB needs no write-ahead log; nullopt if they do not open.
std::optional<std::uint64_t> FindOldestLogToKeep(const rocksdb::DBOptions& options, const std::string& path,
                                                 const std::vector<std::string>& names);

// Opens an event store, of any format, for reading, with all its tables in the order of Family. Nothing in the
// directory changes: what is only in the write-ahead log is read into memory. Errors as OpenRocksEventStore. With
// `faults`, damage that leaves something to read is added there instead.
absl::StatusOr<OpenDatabase> OpenToRead(const std::shared_ptr<rocksdb::FileSystem>& files, const std::string& path,
                                        std::vector<absl::Status>* faults = nullptr);
// The same for a key-value store.
absl::StatusOr<OpenDatabase> OpenTablesToRead(const std::shared_ptr<rocksdb::FileSystem>& files,
                                              const std::string& path, std::vector<absl::Status>* faults = nullptr);

// Opens the database with exactly `families`, and recovers every batch from its write-ahead log up to the first that
// was torn. Errors as OpenRocksEventStore.
absl::StatusOr<OpenDatabase> OpenFamilies(const rocksdb::DBOptions& options,
                                          std::shared_ptr<rocksdb::FileSystem> file_system, const std::string& path,
                                          const std::vector<rocksdb::ColumnFamilyDescriptor>& families,
                                          LogNumbers numbers = LogNumbers::kDense);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_OPEN_H_
