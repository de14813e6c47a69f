#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_LOG_FOLDER_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_LOG_FOLDER_H_

#include <memory>
#include <string>

#include "absl/status/status.h"

namespace rocksdb {
class FileSystem;
}  // namespace rocksdb

namespace daybook::store::internal {

// Moves a log that lies directly in the folder "events" of a data directory to "events/0". It does nothing if there is
// none. Call it before anything else reads the directory, because it also finishes a move that was interrupted.
//
// kFailedPrecondition: the log is open or in a backup, or "events/0" has another one.
// Thread safety: free functions. They hold the store's lock.
absl::Status MoveLogIntoPartitionFolder(const std::string& data_dir);
absl::Status MoveLogIntoPartitionFolder(const std::string& data_dir,
                                        const std::shared_ptr<rocksdb::FileSystem>& file_system);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_LOG_FOLDER_H_
