#ifndef DAYBOOK_TOOL_FOLDER_CONFLICTS_H_
#define DAYBOOK_TOOL_FOLDER_CONFLICTS_H_

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/tool/backup.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/conflicts.h"

// Applies conflicts.h to a folder of backups. Lists of backups are sorted as by BackupsIn.
// Thread safety: free functions. Those that write need the folder's lock.
namespace daybook::tool {

// Like CheckMayAdd, but it records the conflict that a refusal reveals, and obeys the operator's choices of a timeline
// and of what to supersede. For an accepted backup, it sets BackupList::supersedes. `split` has all backups of the
// folder.
absl::StatusOr<Ruling> AdmitToFolder(FoundBackup& next, SourceKind kind, const std::filesystem::path& folder,
                                     const EarlierBackups& split, const BackupOptions& options);

absl::Status StoreConflictRecords(const std::filesystem::path& folder, const ConflictRecords& records);

std::vector<FoundBackup> WithoutSuperseded(std::vector<FoundBackup> backups);

// kFailedPrecondition if an open conflict disputes this backup of the folder. The error names the choices.
absl::Status CheckIsUndisputed(const std::filesystem::path& folder, const FoundBackup& backup);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_FOLDER_CONFLICTS_H_
