#ifndef DAYBOOK_STORE_INTERNAL_DATA_LAYOUT_H_
#define DAYBOOK_STORE_INTERNAL_DATA_LAYOUT_H_

#include <cstddef>
#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/status.h"

// The names in a data directory or a backup, and what they reveal without opening a store.
// Thread safety: a value type and free functions.
namespace daybook::store::internal {

inline constexpr char kEventsFolder[] = "events";
inline constexpr char kReadModelsFolder[] = "read-models";
inline constexpr char kSupersededFolder[] = "superseded";  // what `daybook promote` has moved aside
inline constexpr char kRelocatingFolder[] = "relocating";  // the logs, until --relocate_from has finished
inline constexpr char kImportingFolder[] = "importing";    // exists until --cluster_import has finished
inline constexpr char kRestoringFolder[] = "restoring";    // exists until a restore has finished
inline constexpr char kFoldsFile[] = "folds";
inline constexpr char kHistoryFile[] = "history";
inline constexpr char kObsoleteModelsFile[] = "obsolete-models";
inline constexpr char kQuerySourceFile[] = "query-source";
inline constexpr char kRowSampleFile[] = "row-sample.binpb";
inline constexpr char kTopicRolesFile[] = "topic-roles";
inline constexpr char kBackupList[] = "backup.json";                  // see docs/internals/formats/backup.md
inline constexpr char kRepositoryFile[] = "daybook-repository.json";  // marks a backup repository

// Where the logs are: in "events/0", or in "events/0-of-4" to "events/3-of-4". An old backup may have its log in
// "events", and so may a directory until a service starts on it (log_folder.h).
struct DataLayout {
  static DataLayout Read(const std::filesystem::path& directory);
  static DataLayout ForNew(std::size_t partitions);

  std::vector<std::string> logs;  // by partition, including missing ones; empty if no folder is named like a log
  bool has_log = false;           // at least one of these folders holds a store
};

// Whether a store has been created in this folder.
bool HasStore(const std::filesystem::path& folder);

// Whether this is the folder that a file system keeps at the root of a volume. It is no part of the data, and usually
// only root can read it.
bool IsLostAndFound(const std::filesystem::path& entry);
// Keeps a walk out of that folder, and returns whether it is the current entry.
bool SkipLostAndFound(std::filesystem::recursive_directory_iterator& entry);

// Creates a folder and its missing parents with mode 0700. Existing folders keep their modes.
void CreatePrivateFolders(const std::filesystem::path& folder, std::error_code& error);

// Whether `path` is a backup or inside one. It need not exist. Earlier releases could start on a plain copy of a
// backup; a directory that they have used in this way is a data directory.
bool IsInBackup(const std::string& path);

// kFailedPrecondition if it is, or if it is a repository or an unfinished restore. Opening a store for writing changes
// its files, which ruins a backup.
absl::Status CheckIsNoBackup(const std::string& path);

// kFailedPrecondition if `path` is a repository or an unfinished restore. Neither can even be read as a data directory.
absl::Status CheckIsRestored(const std::string& path);

// kFailedPrecondition if --relocate_from or --cluster_import has begun to fill `path`, and has not finished.
absl::Status CheckCopyIsFinished(const std::string& path);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_DATA_LAYOUT_H_
