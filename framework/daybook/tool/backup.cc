#include "daybook/tool/backup.h"

#include <algorithm>
#include <map>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/backup_source.h"
#include "daybook/tool/files.h"
#include "daybook/tool/folder_conflicts.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/restore_folder.h"
#include "daybook/tool/restored_register.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kBackupFaultsShown = 20;

// Adds files to a backup, with as little copying as possible.
class Copier {
 public:
  // `last` is the backup before this one, or null.
  Copier(const DataSource& source, fs::path to, const FoundBackup* last, std::uint64_t bytes)
      : source_(source), to_(std::move(to)), progress_("backed up", bytes) {
    if (last == nullptr) return;
    last_ = last->path;
    for (const BackedUpFile& file : last->list.files) known_.emplace(file.path, &file);
  }

  absl::Status Add(BackedUpFile& file) {
    DAYBOOK_RETURN_IF_ERROR(CreateFolders((to_ / file.path).parent_path()));
    if (file.path.ends_with(".sst")) return AddTable(file);
    return Copy(file);
  }
  std::uint64_t copied_bytes() const { return copied_; }

 private:
  // Whether the last backup still has this file as it was written. If not, all later backups would share the damage.
  bool IsUnchanged(const BackedUpFile& file) {
    const absl::StatusOr<std::string> checksum = ChecksumOf(last_ / file.path, progress_);
    return checksum.ok() && *checksum == file.checksum;
  }
  absl::Status AddTable(BackedUpFile& file) {
    std::error_code error;
    const auto known = known_.find(file.path);
    if (known != known_.end() && known->second->IsSameTableAs(file) && IsUnchanged(*known->second)) {
      fs::create_hard_link(last_ / file.path, to_ / file.path, error);
      file.checksum = known->second->checksum;
      if (!error) return absl::OkStatus();
    }
    fs::create_hard_link(source_.directory() / file.path, to_ / file.path, error);
    if (error) {
      DAYBOOK_RETURN_IF_ERROR(Copy(file));
    } else {
      DAYBOOK_ASSIGN_OR_RETURN(file.checksum, ChecksumOf(to_ / file.path, progress_));
    }
    return CheckTable(to_, file.path, source_);
  }
  absl::Status Copy(BackedUpFile& file) {
    copied_ += file.bytes;
    DAYBOOK_ASSIGN_OR_RETURN(file.checksum,
                             CopyWithChecksum(source_.directory() / file.path, to_ / file.path, progress_));
    return absl::OkStatus();
  }

  const DataSource& source_;
  const fs::path to_;
  fs::path last_;
  std::map<std::string, const BackedUpFile*> known_;
  Progress progress_;
  std::uint64_t copied_ = 0;
};

// Only for those who hold the folder's lock.
absl::Status RemoveUnfinished(const fs::path& folder) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(folder, error)) {
    if (entry.path().extension() != kUnfinished) continue;
    fs::remove_all(entry.path(), error);
    if (error) return absl::UnavailableError(absl::StrCat(entry.path().string(), ": ", error.message()));
  }
  return absl::OkStatus();
}

// Also creates the folder, and removes what interrupted backups have left.
absl::StatusOr<std::shared_ptr<void>> LockBackups(const fs::path& folder) {
  DAYBOOK_RETURN_IF_ERROR(CreateFolders(folder));
  DAYBOOK_ASSIGN_OR_RETURN(std::shared_ptr<void> lock, LockFolder(folder, Sharing::kExclusive));
  if (lock == nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("another backup is being written to ", folder.string(), ": wait until it has ended"));
  }
  DAYBOOK_RETURN_IF_ERROR(RemoveUnfinished(folder));
  return lock;
}

// The service may have acknowledged changes after the backup, so its next start forks the timeline.
absl::Status WriteRestoredHistory(const FoundBackup& backup, const fs::path& into) {
  if (backup.list.logs.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(auto file, store::internal::ReadHistoryFile(backup.path));
  file.starts_timeline = true;
  return store::internal::WriteHistoryFile(into.string(), file);
}

// Copies the files, and sets their checksums. `last` is the backup that was added before, or null.
absl::Status WriteBackup(const DataSource& source, const FoundBackup* last, Backup& made) {
  const fs::path unfinished = made.backup.path.string() + kUnfinished;
  absl::Cleanup remove = [&] {
    std::error_code ignored;
    fs::remove_all(unfinished, ignored);
  };
  Copier copier(source, unfinished, last, made.backup.list.bytes());
  DAYBOOK_RETURN_IF_ERROR(CreateFolders(unfinished));
  for (BackedUpFile& file : made.backup.list.files) DAYBOOK_RETURN_IF_ERROR(copier.Add(file));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<BackedUpFile> letters, CopyDeadLetters(source, unfinished));
  for (BackedUpFile& file : letters) {
    made.copied_bytes += file.bytes;
    made.backup.list.files.push_back(std::move(file));
  }
  DAYBOOK_RETURN_IF_ERROR(WriteBackupList(made.backup.list, unfinished));
  DAYBOOK_RETURN_IF_ERROR(SyncFolders(unfinished));
  DAYBOOK_RETURN_IF_ERROR(Rename(unfinished, made.backup.path));
  std::move(remove).Cancel();
  made.copied_bytes += copier.copied_bytes();
  return SyncFolder(made.backup.path.parent_path());
}

}  // namespace

absl::StatusOr<Backup> MakeBackup(DataSource& source, const std::string& name, const fs::path& to,
                                  const BackupOptions& options) {
  DAYBOOK_RETURN_IF_ERROR(CheckIsWholeService(source.stores(), name));
  const fs::path folder = fs::weakly_canonical(fs::absolute(to));
  DAYBOOK_RETURN_IF_ERROR(CheckIsOutside(source, to));
  if (store::internal::IsInBackup(folder.string())) {
    return absl::FailedPreconditionError(to.string() + " is a backup or inside one. Name the folder of the backups");
  }
  Backup made;
  std::shared_ptr<void> lock;
  const fs::path gathered = folder / absl::StrCat("gathered", kUnfinished);
  const absl::Cleanup remove = [&] {
    if (std::error_code ignored; lock != nullptr) fs::remove_all(gathered, ignored);
  };
  if (source.peer_files() != nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(lock, LockBackups(folder));
    const std::vector<FoundBackup> earlier = BackupsIn(folder);
    DAYBOOK_ASSIGN_OR_RETURN(made.copied_bytes,
                             AddPeerFiles(source, earlier.empty() ? nullptr : &earlier.back(), gathered));
  }
  DAYBOOK_ASSIGN_OR_RETURN(FoundBackup next, DescribeSource(source, name));
  DAYBOOK_ASSIGN_OR_RETURN(const SourceKind kind, CheckSource(source, name));
  if (lock == nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(lock, LockBackups(folder));
  }

  const std::vector<FoundBackup> earlier = BackupsIn(folder);
  next.list.ordered_at = OrderedAt(source.taken_at(), earlier);
  absl::StatusOr<EarlierBackups> split = SplitByHistory(next, earlier);
  if (absl::IsDataLoss(split.status())) return SourceIsDamaged(split.status().message());
  DAYBOOK_RETURN_IF_ERROR(split.status());
  DAYBOOK_ASSIGN_OR_RETURN(const Ruling ruling, AdmitToFolder(next, kind, folder, *split, options));
  DAYBOOK_RETURN_IF_ERROR(CheckIsConsistent(next, options.if_inconsistent, "It was not stored."));
  made.warning = ruling.warning;
  made.note = ruling.note;
  made.backup = {folder / FolderOf(source.taken_at()), std::move(next.list)};
  made.others = std::move(split->others);
  DAYBOOK_RETURN_IF_ERROR(WriteBackup(source, earlier.empty() ? nullptr : &earlier.back(), made));
  DAYBOOK_RETURN_IF_ERROR(StoreConflictRecords(folder, ruling.records));
  const std::optional<std::uint64_t> keep = made.warning.empty() ? options.keep : std::nullopt;
  if (keep && !IsConsistent(made.backup)) {
    const fs::path spared = LastConsistent(split->continued);
    std::erase_if(split->continued, [&](const FoundBackup& old) { return old.path == spared; });
  }
  for (const FoundBackup& old : split->continued) {
    if (!keep || split->continued.size() - made.removed < *keep) break;
    // Interrupted, it leaves no folder that looks like a backup.
    DAYBOOK_RETURN_IF_ERROR(Rename(old.path, old.path.string() + kUnfinished));
    ++made.removed;
  }
  DAYBOOK_RETURN_IF_ERROR(RemoveUnfinished(folder));
  return made;
}

absl::Status RestoreBackup(const FoundBackup& backup, const fs::path& into, const std::string& erasure_register) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto target, RestoreFolder::Begin(into));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> faults, CheckBackup(backup));
  if (!faults.empty()) {
    const std::size_t more = faults.size() - std::min(faults.size(), kBackupFaultsShown);
    faults.resize(faults.size() - more);
    return absl::DataLossError(
        absl::StrCat(backup.path.string(), " is damaged, and nothing was restored:\n  ", absl::StrJoin(faults, "\n  "),
                     more > 0 ? absl::StrCat("\n  and ", more, " more files") : "", "\nRestore another backup."));
  }
  DAYBOOK_ASSIGN_OR_RETURN(auto erasures, ErasuresOfFolder(backup));
  const fs::path data = target->data();
  Progress progress("restored", backup.list.bytes());
  DAYBOOK_RETURN_IF_ERROR(CreateFolders(data));
  DAYBOOK_RETURN_IF_ERROR(WriteRestoredHistory(backup, data));
  for (const BackedUpFile& file : backup.list.files) {
    if (file.path == store::internal::kHistoryFile) continue;
    DAYBOOK_RETURN_IF_ERROR(CreateFolders((data / file.path).parent_path()));
    DAYBOOK_ASSIGN_OR_RETURN(const std::string checksum,
                             CopyWithChecksum(backup.path / file.path, data / file.path, progress));
    if (checksum == file.checksum) continue;
    return absl::DataLossError(absl::StrCat((data / file.path).string(),
                                            " differs from what was just read from the backup: check both disks"));
  }
  DAYBOOK_RETURN_IF_ERROR(RestoreRegister(std::move(erasures), erasure_register, *target));
  return target->Finish();
}

}  // namespace daybook::tool
