#include "daybook/tool/repository/scratch_folder.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/tool/files.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr char kScratchPrefix[] = "daybook-scratch-";
constexpr absl::Duration kTimeToLock = absl::Minutes(1);

void RemoveAbandonedScratch(const fs::path& parent) {
  std::error_code error;
  for (fs::directory_iterator entry(parent, error), end; !error && entry != end; entry.increment(error)) {
    struct stat found = {};
    if (!entry->path().filename().string().starts_with(kScratchPrefix) || lstat(entry->path().c_str(), &found) != 0 ||
        !S_ISDIR(found.st_mode) || found.st_uid != geteuid() ||
        ToAbslTime(Clock::System().Now()) - absl::TimeFromTimespec(found.st_mtim) < kTimeToLock) {
      continue;
    }
    const std::shared_ptr<void> lock = LockFolder(entry->path(), Sharing::kExclusive).value_or(nullptr);
    if (std::error_code ignored; lock != nullptr) fs::remove_all(entry->path(), ignored);
  }
}

}  // namespace

absl::StatusOr<ScratchFolder> ScratchFolder::Make(fs::path parent) {
  std::error_code error;
  const char* const advice = parent.empty() ? ". Set TMPDIR to a writable folder" : "";
  if (parent.empty()) parent = fs::temp_directory_path(error);
  if (error) return absl::UnavailableError(absl::StrCat("TMPDIR cannot be used: ", error.message(), advice));
  std::string folder = (parent / absl::StrCat(kScratchPrefix, "XXXXXX")).string();
  if (mkdtemp(folder.data()) == nullptr) error.assign(errno, std::generic_category());
  if (error) return absl::UnavailableError(absl::StrCat("cannot create ", folder, ": ", error.message(), advice));
  DAYBOOK_ASSIGN_OR_RETURN(std::shared_ptr<void> lock, LockFolder(folder, Sharing::kExclusive));
  RemoveAbandonedScratch(parent);
  return ScratchFolder({new fs::path(folder), [lock = std::move(lock)](const fs::path* path) {
                          std::error_code ignored;
                          fs::remove_all(*path, ignored);
                          delete path;
                        }});
}

}  // namespace daybook::tool
