#ifndef DAYBOOK_TOOL_BACKUP_H_
#define DAYBOOK_TOOL_BACKUP_H_

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/data_source.h"

namespace daybook::tool {

struct Backup {
  FoundBackup backup;
  std::uint64_t copied_bytes = 0;  // the rest is shared with an earlier backup or the service
  std::size_t removed = 0;
  std::vector<FoundBackup> others;  // earlier backups that it does not continue, and that are kept
  std::string warning;              // about an open conflict
  std::string note;                 // about --supersede
};

struct BackupOptions {
  std::optional<std::uint64_t> keep = std::nullopt;
  std::string supersede = {};  // a backup or a conflict, to be settled in favour of this source
  IfInconsistent if_inconsistent = IfInconsistent::kRefuse;
  std::string accept_timeline = {};  // a timeline that may follow the newest backup's
};

// Makes a backup of `source` as a new folder in `to`, named after its time. Tables that the last backup there has, too,
// become hard links to them. So do tables of the service if `to` is on the same file system. `name` is how the caller
// named the source. With `keep`, it then removes the oldest backups that the new one continues, until that many are
// left, including the new one. The last consistent backup is kept in addition.
// None is removed while a conflict is open. A failed backup removes none, and leaves at most the record of a conflict.
//   kFailedPrecondition   `to` is inside the source, or another backup is being written there; or the logs lack events
//                         that the source's read models, its history file or the newest backup have; or as
//                         CheckIsConsistent and CheckTimelineIsAccepted
//   kUnavailable          as CheckHasBegunTimeline
//   kDataLoss             a store cannot be opened, or a table that no earlier backup has is damaged
absl::StatusOr<Backup> MakeBackup(DataSource& source, const std::string& name, const std::filesystem::path& to,
                                  const BackupOptions& options);

// Copies a backup to `into`, which is empty, missing, or holds an unfinished restore. The whole backup is read first,
// and nothing is copied unless it is sound. After an error, only the mark of RestoreFolder is left. `erasure_register`
// is the named file of RestoreRegister.
//   kDataLoss             names each damaged file
//   kFailedPrecondition   `into` holds something
absl::Status RestoreBackup(const FoundBackup& backup, const std::filesystem::path& into,
                           const std::string& erasure_register = "");

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_BACKUP_H_
