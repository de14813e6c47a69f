#ifndef DAYBOOK_TOOL_REPOSITORY_RESTORE_H_
#define DAYBOOK_TOOL_REPOSITORY_RESTORE_H_

#include <filesystem>
#include <optional>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/repository/repository.h"

namespace daybook::tool {

struct RestoreOptions {
  std::optional<Timestamp> before = std::nullopt;
  std::string erasure_register = {};   // see RestoreRegister; required if the service keeps a second copy
  std::set<std::string> skipped = {};  // objects to ignore; "erasures" accepts an incomplete register
  std::string span = {};               // the operator's choice
  IfInconsistent if_inconsistent = IfInconsistent::kRefuse;
};

struct Restored {
  FoundBackup backup;             // the base, with the positions that the logs have reached
  Timestamp until;                // every write that was acknowledged before is restored
  bool is_time_doubtful = false;  // `until` is from a clock that another one contradicts
};

// Makes a data directory in `into`, which is empty or holds an unfinished restore. Until this has succeeded, no service
// starts on it. Errors as PlanRestore. Thread safety: a free function.
absl::StatusOr<Restored> RestoreFromRepository(const Repository& repository, const RestoreOptions& options,
                                               const std::filesystem::path& into);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_REPOSITORY_RESTORE_H_
