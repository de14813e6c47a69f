// The files move one by one, because "events" may be a mount point or a link. CURRENT moves last, and so marks the
// folder that a reader takes for the log. LOCK goes after it.
#include "daybook/store/rocks/internal/log_folder.h"

#include <rocksdb/file_system.h>

#include <filesystem>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/canonical_locks.h"
#include "daybook/store/rocks/internal/rocks_status.h"

namespace daybook::store::internal {
namespace {

absl::Status SyncFolders(rocksdb::FileSystem& files, const std::vector<std::string>& paths) {
  for (const std::string& path : paths) {
    std::unique_ptr<rocksdb::FSDirectory> folder;
    DAYBOOK_RETURN_IF_ERROR(FromRocks(files.NewDirectory(path, rocksdb::IOOptions(), &folder, nullptr), path));
    DAYBOOK_RETURN_IF_ERROR(FromRocks(folder->Fsync(rocksdb::IOOptions(), nullptr), path));
  }
  return absl::OkStatus();
}

absl::Status MoveStore(rocksdb::FileSystem& files, const std::string& from, const std::string& to) {
  if (HasStore(to)) {
    return absl::FailedPreconditionError(
        absl::StrCat("both ", from, " and ", to, " hold a log. Keep the right one, and move the other's files away"));
  }
  std::error_code error;
  CreatePrivateFolders(to, error);
  if (error) return absl::UnavailableError(absl::StrCat(to, ": cannot create the directory: ", error.message()));
  std::vector<std::string> names;
  DAYBOOK_RETURN_IF_ERROR(FromRocks(files.GetChildren(from, rocksdb::IOOptions(), &names, nullptr), from));
  const auto move = [&](const std::string& name) {
    const std::string path = absl::StrCat(from, "/", name);
    return FromRocks(files.RenameFile(path, absl::StrCat(to, "/", name), rocksdb::IOOptions(), nullptr), path);
  };
  DAYBOOK_RETURN_IF_ERROR(SyncFolders(files, {from}));
  for (const std::string& name : names) {
    if (name != "0" && name != "CURRENT" && name != "LOCK" && !IsLostAndFound(name))
      DAYBOOK_RETURN_IF_ERROR(move(name));
  }
  DAYBOOK_RETURN_IF_ERROR(SyncFolders(files, {to, from}));
  DAYBOOK_RETURN_IF_ERROR(move("CURRENT"));
  DAYBOOK_RETURN_IF_ERROR(SyncFolders(files, {to, from}));
  Log(LogLevel::kInfo, "the event log was moved", {{"from", from}, {"to", to}});
  return absl::OkStatus();
}

}  // namespace

absl::Status MoveLogIntoPartitionFolder(const std::string& data_dir) {
  return MoveLogIntoPartitionFolder(data_dir, rocksdb::FileSystem::Default());
}

absl::Status MoveLogIntoPartitionFolder(const std::string& data_dir,
                                        const std::shared_ptr<rocksdb::FileSystem>& file_system) {
  if (data_dir.empty()) return absl::OkStatus();
  const std::string from = absl::StrCat(data_dir, "/", kEventsFolder);
  const std::string to = absl::StrCat(data_dir, "/", DataLayout::ForNew(1).logs.front());
  const std::string lock_file = from + "/LOCK";
  std::error_code unknown;
  if (!HasStore(from) && !(HasStore(to) && std::filesystem::exists(lock_file, unknown))) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(CheckIsNoBackup(data_dir));
  CanonicalLocks files(file_system);
  rocksdb::FileLock* lock = nullptr;
  if (const rocksdb::IOStatus locked = files.LockFile(lock_file, rocksdb::IOOptions(), &lock, nullptr); !locked.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat(from, " cannot be locked. If another process has the store open, stop it. ", locked.ToString()));
  }
  absl::Status moved = HasStore(from) ? MoveStore(files, from, to) : absl::OkStatus();
  if (moved.ok()) moved = FromRocks(files.DeleteFile(lock_file, rocksdb::IOOptions(), nullptr), lock_file);
  moved.Update(FromRocks(files.UnlockFile(lock, rocksdb::IOOptions(), nullptr), lock_file));
  return moved;
}

}  // namespace daybook::store::internal
