#include "daybook/tool/repository/restore.h"

#include <algorithm>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/tool/backup_history.h"
#include "daybook/tool/files.h"
#include "daybook/tool/repository/chain_replay.h"
#include "daybook/tool/repository/forks.h"
#include "daybook/tool/repository/restore_plan.h"
#include "daybook/tool/repository/stored_register.h"
#include "daybook/tool/restore_folder.h"
#include "daybook/tool/restored_register.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

constexpr char kSkipErasures[] = "erasures";

// Returns every erasure, whichever time is restored.
absl::StatusOr<std::vector<store::internal::RegisterEntry>> ReadErasures(const Repository& repository,
                                                                         const Catalog& catalog,
                                                                         const RestoreOptions& options) {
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
  if (path.empty() || !options.erasure_register.empty()) return stored->entries();
  return absl::FailedPreconditionError(absl::StrCat(
      "the service keeps a second copy of its erasure register, which may know of later erasures. Name that file, ",
      "which is created if it is lost, as in --erasure_register=", path));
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

}  // namespace

absl::StatusOr<Restored> RestoreFromRepository(const Repository& repository, const RestoreOptions& options,
                                               const fs::path& into) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto target, RestoreFolder::Begin(into));
  const fs::path& work = target->work();
  const fs::path data = target->data();
  DAYBOOK_ASSIGN_OR_RETURN(Catalog catalog, Catalog::Read(repository, options.skipped));
  DAYBOOK_RETURN_IF_ERROR(catalog.ReadChainEnds(repository));
  const std::vector<Span> spans = catalog.Spans();
  DAYBOOK_ASSIGN_OR_RETURN(const RestorePlan plan,
                           PlanRestore(repository, catalog, spans, options.before, options.span));
  DAYBOOK_RETURN_IF_ERROR(CheckIsConsistent(*plan.base, options.if_inconsistent, "Nothing was restored."));
  Restored restored = {.until = plan.until, .is_time_doubtful = plan.is_time_doubtful};
  DAYBOOK_ASSIGN_OR_RETURN(auto erasures, ReadErasures(repository, catalog, options));
  DAYBOOK_ASSIGN_OR_RETURN(restored.backup, ReadManifest(repository, catalog.listing, *plan.base));
  DAYBOOK_RETURN_IF_ERROR(DownloadBase(repository, catalog.listing, restored.backup, data, work));
  DAYBOOK_RETURN_IF_ERROR(ReplaySegments(repository, catalog.listing, plan, data, work));
  if (!restored.backup.list.logs.empty()) {
    FoundBackup replayed = {data, {.logs = restored.backup.list.logs}};
    DAYBOOK_RETURN_IF_ERROR(AddMarks(replayed));
    DAYBOOK_ASSIGN_OR_RETURN(const Span* const rival, FindUncontinued(replayed, plan.earlier));
    if (rival != nullptr) return TwoHistories(repository, *rival, *plan.span);
    restored.backup.list.logs = replayed.list.logs;
    DAYBOOK_RETURN_IF_ERROR(RequestNewTimeline(data));
  }
  DAYBOOK_RETURN_IF_ERROR(RestoreRegister(std::move(erasures), options.erasure_register, *target));
  DAYBOOK_RETURN_IF_ERROR(target->Finish());
  return restored;
}

}  // namespace daybook::tool
