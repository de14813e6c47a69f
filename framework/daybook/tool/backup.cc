#include "daybook/tool/backup.h"

#include <sys/stat.h>

#include <algorithm>
#include <map>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/rocks_checkpoint.h"
#include "daybook/store/rocks/rocks_event_reader.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/store/rocks/rocks_verification.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/files.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/source_check.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr std::size_t kBackupFaultsShown = 20;
constexpr char kDeadLettersFolder[] = "dead-letters";

// Files that hold no data.
bool IsLeftOut(const fs::path& file) {
  const std::string name = file.filename().string();
  return name == "LOCK" || name == "LOG" || name.starts_with("LOG.old") || name.ends_with(".spare") ||
         name.ends_with(".clearing") || name == kBackupList || name == store::internal::kSomePartitionsFile ||
         name == store::internal::kBackupTicketFile;
}

// Everything to back up in a directory, without checksums.
absl::StatusOr<std::vector<BackedUpFile>> FilesIn(const fs::path& directory) {
  std::vector<BackedUpFile> files;
  std::error_code error;
  auto entry = fs::recursive_directory_iterator(directory, fs::directory_options::follow_directory_symlink, error);
  for (; !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    const fs::path& path = entry->path();
    if (store::internal::SkipLostAndFound(entry)) continue;
    if (entry.depth() == 0 ? HoldsCopies(path) : IsMovingReplica(path)) entry.disable_recursion_pending();
    if (!entry->is_regular_file(error) || IsLeftOut(path)) continue;
    struct stat found = {};
    if (stat(path.c_str(), &found) != 0) return absl::UnavailableError(path.string() + " cannot be read");
    files.push_back({path.lexically_relative(directory).string(), static_cast<std::uint64_t>(found.st_size),
                     found.st_mtim.tv_sec * 1'000'000'000 + found.st_mtim.tv_nsec, ""});
  }
  if (error) return absl::UnavailableError(absl::StrCat(directory.string(), ": ", error.message()));
  return files;
}

absl::Status Damaged(absl::string_view damage) {
  return absl::DataLossError(absl::StrCat(
      damage, ". No backup was made, and the earlier ones are as they were. daybook verify says what to do"));
}

// The list of a new backup, with the path of its source. It opens every store, which finds most damage outside of
// tables.
absl::StatusOr<FoundBackup> DescribeSource(const DataSource& source, const std::string& name) {
  FoundBackup next = {source.directory(), {source.taken_at(), name, {}, {}}};
  for (const StoreFolder& store : source.stores()) {
    if (store.is_log) {
      next.list.logs.push_back({store.folder});
    } else {
      DAYBOOK_RETURN_IF_ERROR(store::ReadRocksKeyValue((source.directory() / store.folder).string()).status());
    }
  }
  DAYBOOK_RETURN_IF_ERROR(AddMarks(next));
  next.list.consistent = IsConsistent(next);
  DAYBOOK_ASSIGN_OR_RETURN(next.list.files, FilesIn(source.directory()));
  return next;
}

absl::StatusOr<SourceKind> CheckSource(const DataSource& source, const std::string& name) {
  DAYBOOK_ASSIGN_OR_RETURN(const store::internal::DirectoryCheck check, CompareLogs(source.directory()));
  DAYBOOK_RETURN_IF_ERROR(RefuseConflicts(check, "No backup was made, and none was removed"));
  DAYBOOK_RETURN_IF_ERROR(CheckHasAllLogs(source, name,
                                          "No backup was made. Name the --admin_address of a running instance, which "
                                          "gets these partitions from its peers"));
  if (check.is_replica) return SourceKind::kReplica;
  const auto history = store::internal::ReadHistoryFile(source.directory().string());
  return history.ok() && history->starts_timeline ? SourceKind::kNotYetStarted : SourceKind::kService;
}

// The data directory of the service, also if the source is a checkpoint in it.
fs::path DataDirectoryOf(const DataSource& source) {
  const fs::path data = fs::weakly_canonical(source.origin());
  return data.parent_path().filename() == store::kCheckpointsFolder ? data.parent_path().parent_path() : data;
}

std::string OrderedAt(const std::string& taken_at, const std::vector<FoundBackup>& earlier) {
  if (earlier.empty() || earlier.back().list.ordered_at < taken_at) return taken_at;
  const absl::StatusOr<Timestamp> last = ParseTimestamp(earlier.back().list.ordered_at);
  return last.ok() ? FormatTimestamp(Timestamp::FromMicros(last->micros() + 1)) : taken_at;
}

// What a damaged table means for its store. It does no harm if a crash has left it and the store does not use it, or if
// a service makes its rows again.
absl::Status CheckStoreOf(const std::string& table, const DataSource& source) {
  std::string damage;
  store::Verification verification;
  verification.on_fault = [&](const store::StoreFault& fault) {
    const bool is_made_again =
        fault.part == store::StoreFault::Part::kIndex || fault.part == store::StoreFault::Part::kSnapshots;
    if (damage.empty() && !is_made_again) damage = fault.text;
  };
  for (const StoreFolder& store : source.stores()) {
    if (!table.starts_with(store.folder + "/")) continue;
    const std::string path = (source.directory() / store.folder).string();
    store.is_log ? store::VerifyEventStore(path, verification) : store::VerifyKeyValue(path, verification);
  }
  return damage.empty() ? absl::OkStatus() : Damaged(damage);
}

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
  // A checkpoint has only stores, so these come from the data directory. A gateway writes a letter before it moves past
  // the record: copied after the checkpoint, none is missing.
  absl::Status AddDeadLetters(const fs::path& data, std::vector<BackedUpFile>& files) {
    std::error_code error;
    if (!fs::exists(data / kDeadLettersFolder, error) && !error) return absl::OkStatus();
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<BackedUpFile> letters, FilesIn(data / kDeadLettersFolder));
    for (BackedUpFile& file : letters) {
      file.path = absl::StrCat(kDeadLettersFolder, "/", file.path);
      DAYBOOK_RETURN_IF_ERROR(CreateFolders((to_ / file.path).parent_path()));
      DAYBOOK_ASSIGN_OR_RETURN(file.bytes, CopyWholeLines(data / file.path, to_ / file.path));
      Progress progress("checked", file.bytes);
      DAYBOOK_ASSIGN_OR_RETURN(file.checksum, ChecksumOf(to_ / file.path, progress));
      copied_ += file.bytes;
      files.push_back(std::move(file));
    }
    return absl::OkStatus();
  }
  std::uint64_t copied_bytes() const { return copied_; }

 private:
  // Whether the last backup still has this file as it was written. If not, all later backups would share the damage.
  bool IsUnchanged(const BackedUpFile& file) {
    const absl::StatusOr<std::string> checksum = ChecksumOf(last_ / file.path, progress_);
    return checksum.ok() && *checksum == file.checksum;
  }
  // A table never changes, and its name is never used again.
  absl::Status AddTable(BackedUpFile& file) {
    std::error_code error;
    const auto known = known_.find(file.path);
    if (known != known_.end() && known->second->bytes == file.bytes && known->second->modified == file.modified &&
        IsUnchanged(*known->second)) {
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
    // Otherwise damaged backups would take the place of sound ones.
    const bool is_sound = store::CheckTableFile((to_ / file.path).string()).ok();
    return is_sound ? absl::OkStatus() : CheckStoreOf(file.path, source_);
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

absl::Status AddPeerFiles(DataSource& source, const fs::path& gathered, Backup& made) {
  PeerFiles wanted = *source.peer_files();
  std::erase_if(wanted.files, [](const BackedUpFile& file) { return IsLeftOut(file.path); });
  const std::vector<FoundBackup> earlier = BackupsIn(gathered.parent_path());
  DAYBOOK_ASSIGN_OR_RETURN(made.copied_bytes,
                           GatherFiles(wanted, earlier.empty() ? nullptr : &earlier.back(), gathered));
  return source.SwitchTo(gathered);
}

absl::Status Rename(const fs::path& from, const fs::path& to) {
  std::error_code error;
  fs::rename(from, to, error);
  if (error) return absl::UnavailableError(absl::StrCat(to.string(), ": ", error.message()));
  return absl::OkStatus();
}

absl::Status CheckEmpty(const fs::path& into) {
  std::error_code error;
  for (const auto& entry : fs::directory_iterator(into, error)) {
    if (store::internal::IsLostAndFound(entry.path())) continue;
    return absl::FailedPreconditionError(absl::StrCat(into.string(), " is not empty: it holds ",
                                                      entry.path().filename().string(),
                                                      ". Name a new folder, and keep this one"));
  }
  if (error && error != std::errc::no_such_file_or_directory) {
    return absl::UnavailableError(absl::StrCat(into.string(), ": ", error.message()));
  }
  return absl::OkStatus();
}

// The service may have acknowledged changes after the backup, so its next start forks the timeline.
absl::Status WriteRestoredHistory(const FoundBackup& backup, const fs::path& into) {
  if (backup.list.logs.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(auto file, store::internal::ReadHistoryFile(backup.path));
  file.starts_timeline = true;
  DAYBOOK_RETURN_IF_ERROR(CreateFolders(into));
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
  if (const fs::path data = DataDirectoryOf(source); data != fs::weakly_canonical(source.directory())) {
    DAYBOOK_RETURN_IF_ERROR(copier.AddDeadLetters(data, made.backup.list.files));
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
                                  std::optional<std::uint64_t> keep) {
  DAYBOOK_RETURN_IF_ERROR(CheckIsWholeService(source.stores(), name));
  const fs::path folder = fs::weakly_canonical(fs::absolute(to));
  const fs::path inside = folder.lexically_relative(DataDirectoryOf(source));
  if (!inside.empty() && *inside.begin() != "..") {
    return absl::FailedPreconditionError(absl::StrCat(to.string(), " is inside ", DataDirectoryOf(source).string(),
                                                      ". Choose another folder, if possible on another disk"));
  }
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
    DAYBOOK_RETURN_IF_ERROR(Annotate(AddPeerFiles(source, gathered, made), "no backup was made"));
  }
  absl::StatusOr<FoundBackup> next = DescribeSource(source, name);
  if (absl::IsDataLoss(next.status())) return Damaged(next.status().message());
  DAYBOOK_RETURN_IF_ERROR(next.status());
  DAYBOOK_ASSIGN_OR_RETURN(const SourceKind kind, CheckSource(source, name));
  if (lock == nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(lock, LockBackups(folder));
  }

  const std::vector<FoundBackup> earlier = BackupsIn(folder);
  DAYBOOK_RETURN_IF_ERROR(CheckMayAdd(*next, kind, earlier));
  absl::StatusOr<EarlierBackups> split = SplitByHistory(*next, earlier);
  if (absl::IsDataLoss(split.status())) return Damaged(split.status().message());
  DAYBOOK_RETURN_IF_ERROR(split.status());
  made.backup = {folder / FolderOf(source.taken_at()), std::move(next->list)};
  made.backup.list.ordered_at = OrderedAt(source.taken_at(), earlier);
  made.others = std::move(split->others);
  DAYBOOK_RETURN_IF_ERROR(WriteBackup(source, earlier.empty() ? nullptr : &earlier.back(), made));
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

absl::Status RestoreBackup(const FoundBackup& backup, const fs::path& into) {
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckIsNoBackup(into.string()));
  DAYBOOK_RETURN_IF_ERROR(CheckEmpty(into));
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> faults, CheckBackup(backup));
  if (!faults.empty()) {
    const std::size_t more = faults.size() - std::min(faults.size(), kBackupFaultsShown);
    faults.resize(faults.size() - more);
    return absl::DataLossError(
        absl::StrCat(backup.path.string(), " is damaged, and nothing was restored:\n  ", absl::StrJoin(faults, "\n  "),
                     more > 0 ? absl::StrCat("\n  and ", more, " more files") : "", "\nRestore another backup."));
  }
  // Without its file CURRENT, no service takes a store for its own, so these come last.
  std::vector<BackedUpFile> files = backup.list.files;
  std::erase_if(files, [](const BackedUpFile& file) { return file.path == store::internal::kHistoryFile; });
  std::stable_partition(files.begin(), files.end(),
                        [](const BackedUpFile& file) { return fs::path(file.path).filename() != "CURRENT"; });
  Progress progress("restored", backup.list.bytes());
  absl::Cleanup remove = [&] {  // so that it can be tried again, with more room, say
    std::error_code ignored;
    for (const BackedUpFile& file : files) fs::remove_all(into / *fs::path(file.path).begin(), ignored);
    fs::remove(into / store::internal::kHistoryFile, ignored);
    fs::remove((into / store::internal::kHistoryFile) += ".new", ignored);
  };
  DAYBOOK_RETURN_IF_ERROR(WriteRestoredHistory(backup, into));
  for (const BackedUpFile& file : files) {
    DAYBOOK_RETURN_IF_ERROR(CreateFolders((into / file.path).parent_path()));
    DAYBOOK_ASSIGN_OR_RETURN(const std::string checksum,
                             CopyWithChecksum(backup.path / file.path, into / file.path, progress));
    if (checksum == file.checksum) continue;
    return absl::DataLossError(absl::StrCat((into / file.path).string(),
                                            " differs from what was just read from the backup: check both disks"));
  }
  DAYBOOK_RETURN_IF_ERROR(SyncFolders(into));
  std::move(remove).Cancel();
  return absl::OkStatus();
}

}  // namespace daybook::tool
