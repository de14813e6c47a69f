#include "daybook/tool/repository/restore.h"

#include <algorithm>
#include <memory>
#include <system_error>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/chain_replay.h"
#include "daybook/tool/repository/restore_plan.h"
#include "daybook/tool/repository/stored_register.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr char kSkipErasures[] = "erasures";

// Returns whether the service needs a register. Every erasure counts, whichever time is restored.
absl::StatusOr<bool> RestoreRegister(const Repository& repository, const Catalog& catalog,
                                     const RestoreOptions& options, const fs::path& into) {
  const absl::StatusOr<StoredRegister> stored = StoredRegister::Read(repository, catalog.listing);
  DAYBOOK_RETURN_IF_ERROR(stored.status());
  for (const auto& [object, damage] : stored->damaged()) {
    return absl::DataLossError(absl::StrCat(damage.message(), ". To restore without it, add --skip=", object));
  }
  if (stored->size() < catalog.erasures() && !options.skipped.contains(kSkipErasures)) {
    return absl::DataLossError(absl::StrCat(
        "an object is missing in ", repository.PathOf(kRegisterObjects), ": it has ", stored->size(), " of ",
        catalog.erasures(), " erasures. Put a complete register at the path in --erasure_register, or be ready to ",
        "repeat the others. Then add --skip=", kSkipErasures));
  }
  std::string path;
  for (const FoundBackup& backup : catalog.backups) {
    if (!backup.list.erasure_register.empty()) path = backup.list.erasure_register;
  }
  if (options.erasure_register.empty()) {
    if (path.empty() && stored->size() == 0) return false;
    return absl::FailedPreconditionError(absl::StrCat(
        "the service has an erasure register, which keeps erased data from returning. Name the file that gets its ",
        "entries, as in --erasure_register=", path.empty() ? "/safe/erasures" : path));
  }
  const fs::path inside = fs::weakly_canonical(fs::absolute(options.erasure_register)).lexically_relative(into);
  if (!inside.empty() && *inside.begin() != "..") {
    return absl::InvalidArgumentError(
        "--erasure_register must be outside the data directory, if possible on another disk");
  }
  DAYBOOK_RETURN_IF_ERROR(stored->MergeInto(options.erasure_register));
  return true;
}

absl::Status DownloadBase(const Repository& repository, const Listing& listing, const FoundBackup& base,
                          const fs::path& data, const fs::path& room) {
  std::vector<std::string> objects;
  for (const BackedUpFile& file : base.list.files) objects.push_back(file.object);
  const auto copy = [&](std::size_t i, const absl::StatusOr<fs::path>& downloaded) -> absl::Status {
    const BackedUpFile& file = base.list.files[i];
    DAYBOOK_RETURN_IF_ERROR(CreateFolders((data / file.path).parent_path()));
    const absl::Status copied = CheckFileObject(repository, file, downloaded, data / file.path);
    if (!absl::IsDataLoss(copied)) return copied;
    return {copied.code(), absl::StrCat(copied.message(), ". It holds ", file.path,
                                        ". To use an earlier backup, add --skip=", file.object)};
  };
  return repository.ForEach(objects, listing, copy, room);
}

// The service may have acknowledged later changes, so its next start forks the timeline.
absl::Status RequestNewTimeline(const fs::path& data) {
  DAYBOOK_ASSIGN_OR_RETURN(auto file, store::internal::ReadHistoryFile(data));
  file.starts_timeline = true;
  return store::internal::WriteHistoryFile(data, file);
}

// Creates the folder that marks `into` as unfinished, and removes what an interrupted restore has left.
absl::StatusOr<std::shared_ptr<void>> BeginRestore(const fs::path& into, const fs::path& work) {
  std::error_code error;
  const bool is_repeated = fs::exists(work, error);
  if (!is_repeated) {
    DAYBOOK_RETURN_IF_ERROR(store::internal::CheckIsNoBackup(into));
    DAYBOOK_RETURN_IF_ERROR(CheckIsEmpty(into));
    DAYBOOK_RETURN_IF_ERROR(CreateFolders(work));
    DAYBOOK_RETURN_IF_ERROR(SyncFolder(into));
  }
  DAYBOOK_ASSIGN_OR_RETURN(std::shared_ptr<void> lock, LockFolder(work, Sharing::kExclusive));
  if (lock == nullptr) return absl::FailedPreconditionError("another restore is writing to " + into.string());
  for (const auto& entry : fs::directory_iterator(into)) {
    if (entry.path() == work || store::internal::IsLostAndFound(entry.path())) continue;
    return absl::FailedPreconditionError(absl::StrCat(into.string(), " holds an unfinished restore, and also ",
                                                      entry.path().filename().string(), ". Name a new folder"));
  }
  for (const auto& entry : fs::directory_iterator(work)) fs::remove_all(entry.path());
  return lock;
}

absl::Status MoveEntries(const fs::path& from, const fs::path& to) {
  const std::vector<fs::directory_entry> entries(fs::directory_iterator(from), {});
  for (const fs::path& entry : entries) DAYBOOK_RETURN_IF_ERROR(Rename(entry, to / entry.filename()));
  return SyncFolder(to);
}

}  // namespace

absl::StatusOr<Restored> RestoreFromRepository(const Repository& repository, const RestoreOptions& options,
                                               const fs::path& into) {
  DAYBOOK_ASSIGN_OR_RETURN(const Catalog catalog, Catalog::Read(repository, options.skipped));
  DAYBOOK_ASSIGN_OR_RETURN(const RestorePlan plan, PlanRestore(repository, catalog, options.before));
  const fs::path directory = fs::weakly_canonical(fs::absolute(into));
  const fs::path work = directory / store::internal::kRestoringFolder;
  const fs::path data = work / "data";
  DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<void> lock, BeginRestore(directory, work));
  // After an error, the empty marker stays, so that a supervisor cannot start the service without its data.
  const absl::Cleanup free_space = [&] {
    std::error_code ignored;
    fs::remove_all(data, ignored);
  };
  Restored restored = {.until = plan.until};
  DAYBOOK_ASSIGN_OR_RETURN(restored.has_register, RestoreRegister(repository, catalog, options, directory));
  DAYBOOK_ASSIGN_OR_RETURN(restored.backup, ReadManifest(repository, catalog.listing, *plan.base));
  DAYBOOK_RETURN_IF_ERROR(DownloadBase(repository, catalog.listing, restored.backup, data, work));
  DAYBOOK_RETURN_IF_ERROR(ReplaySegments(repository, catalog.listing, plan, data, work));
  if (!restored.backup.list.logs.empty()) {
    FoundBackup replayed = {data, {.logs = restored.backup.list.logs}};
    DAYBOOK_RETURN_IF_ERROR(AddMarks(replayed));
    restored.backup.list.logs = replayed.list.logs;
    DAYBOOK_RETURN_IF_ERROR(RequestNewTimeline(data));
  }
  DAYBOOK_RETURN_IF_ERROR(SyncFolders(data));
  DAYBOOK_RETURN_IF_ERROR(MoveEntries(data, directory));
  fs::remove_all(work);
  DAYBOOK_RETURN_IF_ERROR(SyncFolder(directory));
  return restored;
}

}  // namespace daybook::tool
