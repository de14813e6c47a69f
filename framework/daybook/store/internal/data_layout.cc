#include "daybook/store/internal/data_layout.h"

#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/status.h"

namespace daybook::store::internal {
namespace {

// Far above runtime::kPartitionsMax, so that the logs of a later release are not overlooked.
constexpr std::size_t kNamedPartitionsMax = 1U << 16U;

// Returns 4 for "1-of-4", and 0 for a name of another form.
std::size_t PartitionsInName(const std::string& name) {
  const std::vector<std::string> parts = absl::StrSplit(name, "-of-");
  std::size_t count = 0;
  return parts.size() == 2 && absl::SimpleAtoi(parts[1], &count) && count <= kNamedPartitionsMax ? count : 0;
}

// Each open for writing leaves a file LOCK and a new MANIFEST.
bool WasOpenedForWriting(const std::filesystem::path& folder, const std::string& list) {
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    if (SkipLostAndFound(entry)) continue;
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

DataLayout DataLayout::ForNew(std::size_t partitions) {
  DataLayout layout;
  const std::string suffix = partitions == 1 ? "" : absl::StrCat("-of-", partitions);
  for (std::size_t i = 0; i < partitions; ++i) layout.logs.push_back(absl::StrCat(kEventsFolder, "/", i, suffix));
  return layout;
}

DataLayout DataLayout::Read(const std::filesystem::path& directory) {
  const std::filesystem::path events = directory / kEventsFolder;
  std::error_code error;
  std::size_t named = std::filesystem::exists(events / "0", error) ? 1 : 0;
  for (const auto& entry : std::filesystem::directory_iterator(events, error)) {
    const std::size_t count = PartitionsInName(entry.path().filename().string());
    if (count == 0) continue;
    if (HasStore(entry.path())) return {ForNew(count).logs, true};
    named = count;
  }
  if (HasStore(events)) return {{kEventsFolder}, true};
  if (HasStore(events / "0")) return {ForNew(1).logs, true};
  return ForNew(named);
}

bool HasStore(const std::filesystem::path& folder) {
  std::error_code error;
  return std::filesystem::exists(folder / "CURRENT", error);  // RocksDB's
}

bool IsLostAndFound(const std::filesystem::path& entry) { return entry.filename() == "lost+found"; }

bool SkipLostAndFound(std::filesystem::recursive_directory_iterator& entry) {
  if (!IsLostAndFound(entry->path())) return false;
  entry.disable_recursion_pending();
  return true;
}

void CreatePrivateFolders(const std::filesystem::path& folder, std::error_code& error) {
  error.clear();
  std::filesystem::path path;
  for (const std::filesystem::path& name : folder) {
    path /= name;
    if (::mkdir(path.c_str(), S_IRWXU) == 0) continue;
    const int cause = errno == EEXIST ? ENOTDIR : errno;
    if (!std::filesystem::is_directory(path, error)) return error.assign(cause, std::generic_category());
  }
}

bool IsInBackup(const std::string& path) { return EnclosingBackup(path).has_value(); }

absl::Status CheckIsRestored(const std::string& path) {
  std::error_code error;
  if (std::filesystem::exists(std::filesystem::path(path) / kRestoringFolder, error)) {
    return absl::FailedPreconditionError(path + " holds an unfinished restore. Run `daybook restore` again");
  }
  if (!path.starts_with("rclone:") && !std::filesystem::exists(std::filesystem::path(path) / kRepositoryFile, error)) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(path, " is a backup repository. Run `daybook restore ", path,
                                                    " NEW_DIRECTORY`, and use that directory"));
}

absl::Status CheckCopyIsFinished(const std::string& path) {
  const auto has = [&path](const char* mark) {
    std::error_code error;
    return !path.empty() && std::filesystem::exists(std::filesystem::path(path) / mark, error);
  };
  if (has(kRelocatingFolder)) {
    return absl::FailedPreconditionError(path + " holds an unfinished copy. Run --relocate_from again");
  }
  if (!has(kImportingFolder)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      path + " holds an unfinished import. Run --cluster_import again. If another import has filled the journal, " +
      "start on an empty directory instead");
}

absl::Status CheckIsNoBackup(const std::string& path) {
  DAYBOOK_RETURN_IF_ERROR(CheckIsRestored(path));
  const std::optional<std::filesystem::path> backup = EnclosingBackup(path);
  if (!backup) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(backup->string(),
                                                    " is a backup, which is never written to. Run `daybook restore ",
                                                    backup->string(), " NEW_DIRECTORY`, and use that directory"));
}

}  // namespace daybook::store::internal
