#include <fcntl.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/base/uuid_source.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/tool/backup_list.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/object_store.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

class FolderObjects final : public ObjectStore {
 public:
  explicit FolderObjects(fs::path root) : root_(std::move(root)) {}

  absl::StatusOr<Listing> List(const std::string& folder) override {
    Listing listing;
    std::error_code error;
    if (!fs::exists(root_ / folder, error) && !error) return listing;
    for (fs::recursive_directory_iterator entry(root_ / folder, error), end; !error && entry != end;
         entry.increment(error)) {
      if (store::internal::SkipLostAndFound(entry)) continue;
      std::error_code not_a_file;  // also if it has just been renamed or removed
      const std::uintmax_t bytes = entry->file_size(not_a_file);
      if (!not_a_file) listing[entry->path().lexically_relative(root_).string()] = bytes;
    }
    if (error) return CannotRead(root_, error);
    return listing;
  }

  absl::StatusOr<Listing> Find(const std::vector<std::string>& names) override {
    Listing listing;
    for (const std::string& name : names) {
      std::error_code error;
      const std::uintmax_t bytes = fs::file_size(root_ / name, error);
      if (!error) listing[name] = bytes;
      if (error && error != std::errc::no_such_file_or_directory) return CannotRead(root_ / name, error);
    }
    return listing;
  }

  absl::Status Put(const std::string& name, std::string_view bytes) override {
    return Create(name, [bytes](const fs::path& file) {
      if (daybook::internal::WriteAndSync(file, O_WRONLY | O_CREAT | O_EXCL, bytes)) return absl::OkStatus();
      return absl::UnavailableError(absl::StrCat(file.string(), ": ", std::generic_category().message(errno)));
    });
  }

  absl::Status Upload(const std::map<std::string, fs::path>& files) override {
    for (const auto& one : files) {
      Progress progress("copied of one file", fs::file_size(one.second));
      DAYBOOK_RETURN_IF_ERROR(Create(
          one.first, [&](const fs::path& file) { return CopyWithChecksum(one.second, file, progress).status(); }));
    }
    return absl::OkStatus();
  }

  absl::Status Download(const std::vector<std::string>& names, const fs::path& into) override {
    for (const std::string& name : names) {
      DAYBOOK_RETURN_IF_ERROR(CreateFolders((into / name).parent_path()));
      std::error_code error;
      fs::create_symlink(root_ / name, into / name, error);
      if (error) return absl::UnavailableError(absl::StrCat((into / name).string(), ": ", error.message()));
    }
    return absl::OkStatus();
  }

  absl::Status Remove(const std::vector<std::string>& names) override {
    for (const std::string& name : names) {
      std::error_code error;
      fs::remove(root_ / name, error);
      if (error) return absl::UnavailableError(absl::StrCat((root_ / name).string(), ": ", error.message()));
    }
    // A manifest must not return after a crash, once its files are gone.
    return names.empty() ? absl::OkStatus() : SyncFolder((root_ / names.front()).parent_path());
  }

 private:
  absl::Status Create(const std::string& name, absl::FunctionRef<absl::Status(const fs::path&)> write) const {
    const fs::path unfinished = root_ / NewUnfinishedName();
    const absl::Cleanup remove = [&] {
      std::error_code ignored;
      fs::remove(unfinished, ignored);
    };
    const fs::path folder = (root_ / name).parent_path();
    DAYBOOK_RETURN_IF_ERROR(CreateFolders(unfinished.parent_path()));
    DAYBOOK_RETURN_IF_ERROR(CreateFolders(folder));
    DAYBOOK_RETURN_IF_ERROR(write(unfinished));
    DAYBOOK_RETURN_IF_ERROR(Rename(unfinished, root_ / name));
    DAYBOOK_RETURN_IF_ERROR(SyncFolder(folder));
    return SyncFolder(root_);
  }

  const fs::path root_;
};

}  // namespace

std::string NewUnfinishedName() {
  const Timestamp now = Clock::System().Now();
  return absl::StrCat(kUnfinishedObjects, FolderOf(FormatTimestamp(now)), "_",
                      UuidSource::System().New(now).ToString());
}

std::unique_ptr<ObjectStore> NewFolderObjects(const fs::path& folder) {
  return std::make_unique<FolderObjects>(fs::weakly_canonical(fs::absolute(folder)));
}

}  // namespace daybook::tool
