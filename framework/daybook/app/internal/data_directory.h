#ifndef DAYBOOK_APP_INTERNAL_DATA_DIRECTORY_H_
#define DAYBOOK_APP_INTERNAL_DATA_DIRECTORY_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/observe/metrics.h"

namespace daybook::app {

// What a process found in its --data_dir when it started.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const DataDirectory directory,
//                            OpenDataDirectory("/var/lib/beneficiary", {"events/0"}, NewDirectory::kRefuse));
//
// Thread safety: a value type.
struct DataDirectory {
  std::string path;     // absolute
  bool is_new = false;  // it held no store, or a log without events
};

// What becomes of a directory without a store. The refusals differ in their advice.
enum class NewDirectory {
  kCreate,
  kRefuse,     // because of --must_exist
  kNeedsInit,  // a log, which only --init creates
};

// kFailedPrecondition if `path` is a backup or inside one. The stores and OpenDataDirectory check this themselves; call
// it before writing any other file to a data directory.
absl::Status CheckIsNoBackup(const std::string& path);

// Looks for the stores in `path`, and creates the directories above them. Call it before they are opened. kNotFound:
// there is none, and `if_new` is not kCreate; kUnavailable: the directory cannot be read or created;
// kFailedPrecondition: it is a backup, a folder of backups, or the target of an unfinished copy.
absl::StatusOr<DataDirectory> OpenDataDirectory(const std::string& path, const std::vector<std::string>& stores,
                                                NewDirectory if_new);

// Where in a data directory the logs are: "events/0", or "events/0-of-4" to "events/3-of-4".
// kFailedPrecondition: the directory has data of another number of partitions; the message says what to do.
absl::StatusOr<std::vector<std::string>> EventLogsIn(const std::string& data_dir, std::size_t partitions);
// Whether the log at this place, relative to the directory, has been created.
bool HasLog(const DataDirectory& directory, const std::string& log);
// How many partitions the directory has data of; 0 = it has none.
std::size_t PartitionsIn(const std::string& data_dir);

// As data_dir_new. The directory outlives the metrics.
void ExposeDataDirectory(const DataDirectory& directory, observe::Metrics& metrics);

// {"path":"/var/lib/beneficiary","new":false}, for /status.
std::string ToJson(const DataDirectory& directory);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_DATA_DIRECTORY_H_
