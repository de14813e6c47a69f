#ifndef DAYBOOK_TOOL_RESTORED_REGISTER_H_
#define DAYBOOK_TOOL_RESTORED_REGISTER_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/restore_folder.h"

// Gives restored data every erasure that a restore can learn of, whichever time it restores.
// Thread safety: free functions.
namespace daybook::tool {

// Returns the erasures of the backup, and of all others in its folder. kDataLoss: a register is damaged or missing.
absl::StatusOr<std::vector<store::internal::RegisterEntry>> ErasuresOfFolder(const FoundBackup& backup);

// Writes the register of target.data(), which has all its other files. Besides `known`, it gets the erasures of the
// same log's data directories beside the target, such as one that was moved aside, and those in the file `named`.
// Unless that is "", it gets all erasures too.
absl::Status RestoreRegister(std::vector<store::internal::RegisterEntry> known, const std::string& named,
                             const RestoreFolder& target);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_RESTORED_REGISTER_H_
