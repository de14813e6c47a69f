#include "daybook/observe/internal/private_files.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/log.h"

namespace daybook::observe {
namespace {

namespace fs = std::filesystem;

constexpr mode_t kOthers = 0077;  // the group, and everybody else

bool IsOpen(const fs::path& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  constexpr fs::perms kSeen =
      fs::perms::group_read | fs::perms::group_exec | fs::perms::others_read | fs::perms::others_exec;
  return !error && fs::exists(status) && (status.permissions() & kSeen) != fs::perms::none;
}

// In quotes for a shell.
std::string Quoted(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

}  // namespace

void KeepNewFilesPrivate() { umask(kOthers); }

void WarnIfOthersCanRead(const std::string& directory) {
  // A directory that others can enter is no harm as long as everything in it is closed to them.
  std::error_code error;
  const fs::directory_iterator entries(directory, error);
  if (error || !IsOpen(directory)) return;
  if (std::none_of(begin(entries), end(entries),
                   [](const fs::directory_entry& entry) { return IsOpen(entry.path()); })) {
    return;
  }
  Log(LogLevel::kWarning, "other users of this machine can read the data directory, which holds personal data",
      {{"data_dir", directory},
       {"to_close_it", absl::StrCat("chmod 700 ", Quoted(fs::absolute(directory, error).string()))}});
}

}  // namespace daybook::observe
