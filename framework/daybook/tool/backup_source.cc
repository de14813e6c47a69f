#include "daybook/tool/backup_source.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/commit_buffer.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/internal/register_file.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"
#include "daybook/store/rocks/internal/rocks_verification.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/tool/files.h"
#include "daybook/tool/progress.h"
#include "daybook/tool/source_check.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr char kDeadLettersFolder[] = "dead-letters";

// Files that hold no data.
bool IsLeftOut(const fs::path& file) {
  const std::string name = file.filename().string();
  return name == "LOCK" || name == "LOG" || name.starts_with("LOG.old") || name.ends_with(".spare") ||
         name.ends_with(".clearing") || name == kBackupList || name == store::internal::kSomePartitionsFile ||
         name == store::internal::kBackupTicketFile || name == store::internal::kChainPlaceFile;
}

// Returns BackedUpFile::tail, or "" if the table cannot be read.
std::string TailOf(const fs::path& table, std::uint64_t bytes) {
  std::string tail(std::min(bytes, kTableTailBytes), '\0');
  std::ifstream file(table, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(bytes - tail.size()));
  file.read(tail.data(), static_cast<std::streamsize>(tail.size()));
  return file ? HashOfTail(tail) : "";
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
    if (path.extension() == ".sst") files.back().tail = TailOf(path, files.back().bytes);
  }
  if (error) return absl::UnavailableError(absl::StrCat(directory.string(), ": ", error.message()));
  return files;
}

// The list of a new backup, with the path of its source. It opens every store, which finds most damage outside of
// tables.
absl::StatusOr<FoundBackup> ListSource(const DataSource& source, const std::string& name) {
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

// The data directory of the service, also if the source is a checkpoint in it.
fs::path DataDirectoryOf(const DataSource& source) {
  const fs::path data = fs::weakly_canonical(source.origin());
  return data.parent_path().filename() == store::kCheckpointsFolder ? data.parent_path().parent_path() : data;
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
  return damage.empty() ? absl::OkStatus() : SourceIsDamaged(damage);
}

}  // namespace

absl::Status SourceIsDamaged(absl::string_view damage) {
  return absl::DataLossError(absl::StrCat(
      damage, ". No backup was made, and the earlier ones are as they were. daybook verify says what to do"));
}

absl::Status CheckIsOutside(const DataSource& source, const fs::path& to) {
  const fs::path inside = fs::weakly_canonical(fs::absolute(to)).lexically_relative(DataDirectoryOf(source));
  if (inside.empty() || *inside.begin() == "..") return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(to.string(), " is inside ", DataDirectoryOf(source).string(),
                                                    ". Choose another folder, if possible on another disk"));
}

std::string OwnRegisterOf(const DataSource& source) {
  const fs::path file = DataDirectoryOf(source) / store::internal::kRegisterFile;
  std::error_code error;
  return fs::exists(file, error) || error ? file.string() : "";
}

absl::StatusOr<std::uint64_t> AddPeerFiles(DataSource& source, const FoundBackup* last, const fs::path& gathered) {
  PeerFiles wanted = *source.peer_files();
  std::erase_if(wanted.files, [](const BackedUpFile& file) { return IsLeftOut(file.path); });
  const absl::StatusOr<std::uint64_t> transferred = GatherFiles(wanted, last, gathered);
  const absl::Status status = transferred.ok() ? source.SwitchTo(gathered) : transferred.status();
  if (!status.ok()) return Annotate(status, "no backup was made");
  return transferred;
}

absl::StatusOr<FoundBackup> DescribeSource(const DataSource& source, const std::string& name) {
  absl::StatusOr<FoundBackup> next = ListSource(source, name);
  if (absl::IsDataLoss(next.status())) return SourceIsDamaged(next.status().message());
  DAYBOOK_RETURN_IF_ERROR(next.status());
  const absl::StatusOr<BackupList> backup = ReadBackupList(source.origin());  // the source can be a backup
  next->list.installation = backup.ok() ? backup->installation : Installation::Of(DataDirectoryOf(source), name);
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

absl::Status CheckTable(const fs::path& directory, const std::string& table, const DataSource& source) {
  return store::CheckTableFile((directory / table).string()).ok() ? absl::OkStatus() : CheckStoreOf(table, source);
}

// A gateway writes a letter before it moves past the record: copied after the checkpoint, none is missing.
absl::StatusOr<std::vector<BackedUpFile>> CopyDeadLetters(const DataSource& source, const fs::path& to) {
  const fs::path data = DataDirectoryOf(source);
  std::error_code error;
  if (data == fs::weakly_canonical(source.directory()) || (!fs::exists(data / kDeadLettersFolder, error) && !error)) {
    return std::vector<BackedUpFile>();
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<BackedUpFile> letters, FilesIn(data / kDeadLettersFolder));
  for (BackedUpFile& file : letters) {
    file.path = absl::StrCat(kDeadLettersFolder, "/", file.path);
    DAYBOOK_RETURN_IF_ERROR(CreateFolders((to / file.path).parent_path()));
    DAYBOOK_ASSIGN_OR_RETURN(file.bytes, CopyWholeLines(data / file.path, to / file.path));
    Progress progress("checked", file.bytes);
    DAYBOOK_ASSIGN_OR_RETURN(file.checksum, ChecksumOf(to / file.path, progress));
  }
  return letters;
}

absl::Status WithCatchUpError(const absl::Status& status, const std::string& catch_up_error) {
  if (!absl::IsFailedPrecondition(status) || catch_up_error.empty()) return status;
  return absl::FailedPreconditionError(
      absl::StrCat("the instance did not catch up with the journal (", catch_up_error, "), and ", status.message()));
}

std::string OrderedAt(const std::string& taken_at, const std::vector<FoundBackup>& earlier) {
  if (earlier.empty() || earlier.back().list.ordered_at < taken_at) return taken_at;
  const absl::StatusOr<Timestamp> last = ParseTimestamp(earlier.back().list.ordered_at);
  return last.ok() ? FormatTimestamp(Timestamp::FromMicros(last->micros() + 1)) : taken_at;
}

}  // namespace daybook::tool
