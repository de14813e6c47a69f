#ifndef DAYBOOK_TOOL_SOURCE_CHECK_H_
#define DAYBOOK_TOOL_SOURCE_CHECK_H_

#include <filesystem>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/rocks/internal/directory_check.h"

// Thread safety: free functions.
namespace daybook::tool {

// The marks of the read models in a data directory or a backup. kNotFound: it has none; kDataLoss: they are damaged.
absl::StatusOr<std::vector<store::internal::ModelMark>> ModelMarksIn(const std::filesystem::path& directory);

// Compares the logs with what the read models and the history file recorded.
absl::StatusOr<store::internal::DirectoryCheck> CompareLogs(const std::filesystem::path& directory);

// kFailedPrecondition if there are conflicts. `result` says what the command did instead: "No backup was made".
absl::Status RefuseConflicts(const store::internal::DirectoryCheck& check, std::string_view result);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_SOURCE_CHECK_H_
