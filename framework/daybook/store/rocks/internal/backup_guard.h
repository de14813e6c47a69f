#ifndef DAYBOOK_STORE_ROCKS_INTERNAL_BACKUP_GUARD_H_
#define DAYBOOK_STORE_ROCKS_INTERNAL_BACKUP_GUARD_H_

#include <string>

#include "absl/status/status.h"

// Opening a store for writing changes its files, and a backup with changed files cannot be restored.
// Thread safety: free functions.
namespace daybook::store::internal {

// The file that lists the files of a backup. docs/internals/formats/backup.md describes it.
inline constexpr char kBackupList[] = "backup.json";

// Whether `path` is a backup or inside one. It need not exist. Earlier releases could start on a plain copy of a
// backup; a directory that they have used in this way is a data directory.
bool IsInBackup(const std::string& path);

// kFailedPrecondition if it is. The message names `daybook restore`.
absl::Status CheckIsNoBackup(const std::string& path);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_ROCKS_INTERNAL_BACKUP_GUARD_H_
