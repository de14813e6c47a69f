#include "daybook/tool/source_check.h"

#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/model_marks.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/rocks_key_value.h"

namespace daybook::tool {

absl::StatusOr<std::vector<store::internal::ModelMark>> ModelMarksIn(const std::filesystem::path& directory) {
  const std::filesystem::path folder = directory / store::internal::kReadModelsFolder;
  std::error_code error;
  if (!std::filesystem::exists(folder, error)) return absl::NotFoundError(folder.string() + " does not exist");
  DAYBOOK_ASSIGN_OR_RETURN(const auto models, store::ReadRocksKeyValue(folder.string()));
  return projection::internal::ReadModelMarks(*models);
}

absl::StatusOr<store::internal::DirectoryCheck> CompareLogs(const std::filesystem::path& directory) {
  return CheckDirectory(store::internal::StoredLogs::Open(directory), &projection::internal::ReadModelMarks);
}

absl::Status RefuseConflicts(const store::internal::DirectoryCheck& check, std::string_view result) {
  if (check.conflicts.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(check.conflicts.front(), ". ", ToAbsl(result), ". ", check.advice));
}

}  // namespace daybook::tool
