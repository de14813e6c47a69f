#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_PURGE_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_PURGE_H_

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"

// Removes the traces of deleted and overwritten rows from the directory of an open database.
// Thread safety: for each database, one thread at a time.
namespace daybook::store::internal {

struct PurgePlan {
  std::vector<rocksdb::ColumnFamilyHandle*> families;   // all are flushed, which releases the write-ahead logs
  std::vector<rocksdb::ColumnFamilyHandle*> compacted;  // the ones that may hold such rows
  // Durably deletes a key of the default family, in the way in which the store writes.
  std::function<absl::Status(const std::string& key)> delete_key;
};

// Errors: as Purge in log_rewrite.h.
absl::Status PurgeDatabase(rocksdb::DB& db, const PurgePlan& plan, const std::stop_token& stop);

absl::Status FlushFamily(rocksdb::DB& db, rocksdb::ColumnFamilyHandle* family);

// kResourceExhausted: the disk may fill up while so many bytes are compacted, which would stop all writes.
absl::Status CheckRoomToCompact(const rocksdb::DB& db, std::uint64_t bytes);

// Calls `attempt` until it fails or returns "". Any other text names an obstacle, and becomes kUnavailable after about
// ten seconds of pauses.
absl::Status RetryForAWhile(const std::stop_token& stop, absl::FunctionRef<absl::StatusOr<std::string>()> attempt);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_PURGE_H_
