#include "daybook/engine/internal/startup/scratch_copy.h"

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/store/internal/data_layout.h"

namespace daybook::app::internal {
namespace {

void CopyOrLink(const std::filesystem::directory_entry& entry, const std::filesystem::path& to,
                std::error_code& error) {
  if (entry.is_directory(error)) {
    std::filesystem::create_directory(to, error);
  } else if (to.extension() == ".sst") {
    std::filesystem::create_symlink(entry.path(), to, error);
  } else if (to.filename() != store::internal::kBackupList && std::filesystem::copy_file(entry.path(), to, error)) {
    std::filesystem::permissions(to, std::filesystem::perms::owner_write, std::filesystem::perm_options::add, error);
  }
}

}  // namespace

absl::StatusOr<std::shared_ptr<const std::string>> MakeScratchCopy(const std::string& backup) {
  std::error_code error;
  const auto failure = [&] {
    return absl::UnavailableError(absl::StrCat("a temporary copy of the backup ", backup, " cannot be made: ",
                                               error.message(), ". Set TMPDIR to a folder with enough free space"));
  };
  std::string folder = (std::filesystem::temp_directory_path(error) / "daybook-verify-XXXXXX").string();
  if (!error && mkdtemp(folder.data()) == nullptr) error.assign(errno, std::generic_category());
  if (error) return failure();
  const std::shared_ptr<const std::string> copy(new std::string(folder), [](const std::string* path) {
    std::error_code ignored;
    std::filesystem::remove_all(*path, ignored);
    delete path;
  });
  const std::filesystem::path from = std::filesystem::absolute(backup, error);
  std::filesystem::recursive_directory_iterator entry(from, error);
  while (!error && entry != std::filesystem::recursive_directory_iterator()) {
    if (!store::internal::SkipLostAndFound(entry)) {
      CopyOrLink(*entry, folder / entry->path().lexically_relative(from), error);
    }
    if (!error) entry.increment(error);
  }
  if (error) return failure();
  return copy;
}

}  // namespace daybook::app::internal
