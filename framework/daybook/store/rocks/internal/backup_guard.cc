#include "daybook/store/rocks/internal/backup_guard.h"

#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace daybook::store::internal {
namespace {

// Each open for writing leaves a file LOCK and a new MANIFEST.
bool WasOpenedForWriting(const std::filesystem::path& folder, const std::string& list) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    const std::filesystem::path& file = entry->path();
    std::error_code unknown;
    if (file.filename().string().starts_with("MANIFEST-") &&
        !absl::StrContains(list, absl::StrCat("\"", file.lexically_relative(folder).string(), "\"")) &&
        std::filesystem::exists(file.parent_path() / "LOCK", unknown)) {
      return true;
    }
  }
  return false;
}

bool IsBackupFolder(const std::filesystem::path& folder) {
  std::ifstream in(folder / kBackupList);
  std::string list;
  std::getline(in, list);
  // Another program may use the same file name.
  const bool is_list = absl::StrContains(list, "\"taken_at\":") && absl::StrContains(list, "\"logs\":");
  return is_list && !WasOpenedForWriting(folder, list);
}

std::optional<std::filesystem::path> EnclosingBackup(const std::string& path) {
  std::error_code error;
  std::filesystem::path folder = std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  for (; !folder.empty(); folder = folder.parent_path()) {
    if (IsBackupFolder(folder)) return folder;
    if (!folder.has_relative_path()) break;
  }
  return std::nullopt;
}

}  // namespace

bool IsInBackup(const std::string& path) { return EnclosingBackup(path).has_value(); }

absl::Status CheckIsNoBackup(const std::string& path) {
  const std::optional<std::filesystem::path> backup = EnclosingBackup(path);
  if (!backup) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(backup->string(),
                                                    " is a backup, which is never written to. Run `daybook restore ",
                                                    backup->string(), " NEW_DIRECTORY`, and use that directory"));
}

}  // namespace daybook::store::internal
