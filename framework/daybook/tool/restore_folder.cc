#include "daybook/tool/restore_folder.h"

#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/tool/files.h"

namespace daybook::tool {

namespace fs = std::filesystem;

absl::StatusOr<std::unique_ptr<RestoreFolder>> RestoreFolder::Begin(const fs::path& into) {
  std::error_code error;
  const fs::path directory = fs::weakly_canonical(fs::absolute(into, error), error);
  if (error) return absl::UnavailableError(absl::StrCat(into.string(), ": ", error.message()));
  const fs::path work = directory / store::internal::kRestoringFolder;
  if (!fs::exists(work, error)) {
    DAYBOOK_RETURN_IF_ERROR(store::internal::CheckIsNoBackup(directory));
    DAYBOOK_RETURN_IF_ERROR(CheckIsEmpty(directory));
    DAYBOOK_RETURN_IF_ERROR(CreateFolders(work));
    DAYBOOK_RETURN_IF_ERROR(SyncFolder(directory));
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::shared_ptr<void> lock, LockFolder(work, Sharing::kExclusive));
  if (lock == nullptr) return absl::FailedPreconditionError("another restore is writing to " + directory.string());
  for (const auto& entry : fs::directory_iterator(directory)) {
    if (entry.path() == work || store::internal::IsLostAndFound(entry.path())) continue;
    return absl::FailedPreconditionError(absl::StrCat(directory.string(), " holds an unfinished restore, and also ",
                                                      entry.path().filename().string(), ". Name a new folder"));
  }
  for (const auto& entry : fs::directory_iterator(work)) fs::remove_all(entry.path());
  return std::unique_ptr<RestoreFolder>(new RestoreFolder(work, std::move(lock)));
}

RestoreFolder::~RestoreFolder() {
  std::error_code ignored;
  fs::remove_all(data(), ignored);
}

absl::Status RestoreFolder::Finish() const {
  DAYBOOK_RETURN_IF_ERROR(SyncFolders(data()));
  const std::vector<fs::directory_entry> entries(fs::directory_iterator(data()), {});
  for (const fs::path& entry : entries) DAYBOOK_RETURN_IF_ERROR(Rename(entry, directory() / entry.filename()));
  DAYBOOK_RETURN_IF_ERROR(SyncFolder(directory()));
  fs::remove_all(work_);
  return SyncFolder(directory());
}

}  // namespace daybook::tool
