#include "daybook/tool/folder_conflicts.h"

#include <algorithm>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/tool/files.h"

namespace daybook::tool {
namespace {

std::string BackupName(const FoundBackup& backup) { return backup.path.filename().string(); }

absl::StatusOr<Conflicts> ReadFolderConflicts(const std::filesystem::path& folder) {
  Conflicts conflicts;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder / kConflictObjects, error)) {
    const std::string object = kConflictObjects + entry.path().filename().string();
    if (!Conflicts::IsRecord(object)) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const std::string text, ReadFile(entry.path()));
    conflicts.Add(object, text);
  }
  if (error && error != std::errc::no_such_file_or_directory) return CannotRead(folder / kConflictObjects, error);
  return conflicts;
}

bool IsCopyOf(const BackupList& next, const BackupList& newest) {
  return newest.has_marks && next.timeline() == newest.timeline() && next.logs.size() == newest.logs.size() &&
         (HaveSameOrigin(next, newest) || (next.identity != 0 && next.identity == newest.identity));
}

// The backups of its timeline that `next` does not continue, and that nobody has superseded.
std::vector<FoundBackup> Contradicted(const BackupList& next, std::vector<FoundBackup> others,
                                      const std::vector<std::string>& superseded) {
  std::erase_if(others, [&](const FoundBackup& one) {
    return one.list.timeline() != next.timeline() || std::ranges::contains(superseded, BackupName(one));
  });
  return others;
}

Rival RivalInFolder(const FoundBackup& next, const FoundBackup& newest, const EarlierBackups& split,
                    const std::vector<FoundBackup>& contradicted) {
  // The folder is locked after the checkpoint, so a concurrent backup of the same service can come first.
  const bool is_overtaken = next.list.taken_at <= newest.list.taken_at && HaveSameHistory(next, newest).value_or(false);
  return {.relation = is_overtaken ? Rival::Relation::kExplained : Rival::Relation::kDisputed,
          .name = BackupName(newest),
          .end = EndsOf(newest.list),
          .since = (contradicted.empty() ? newest : contradicted.front()).list.ordered_at,
          .shared = split.continued.empty() ? "" : BackupName(split.continued.back())};
}

}  // namespace

absl::StatusOr<Ruling> AdmitToFolder(FoundBackup& next, SourceKind kind, const std::filesystem::path& folder,
                                     const EarlierBackups& split, const BackupOptions& options) {
  const std::vector<FoundBackup> earlier = WithoutSuperseded(BackupsIn(folder));
  if (earlier.empty()) return Ruling();
  DAYBOOK_RETURN_IF_ERROR(CheckHasBegunTimeline(next, kind));
  const absl::Status may_add = CheckMayAdd(next, kind, earlier);
  FoundBackup newest = NewestOf(earlier);
  const bool is_copy = AddMarks(newest).ok() && IsCopyOf(next.list, newest.list);
  if (!is_copy) DAYBOOK_RETURN_IF_ERROR(may_add);
  DAYBOOK_RETURN_IF_ERROR(CheckTimelineIsAccepted(next, newest, options.accept_timeline, folder));
  std::vector<std::string> superseded = earlier.back().list.supersedes;
  const std::vector<FoundBackup> contradicted = Contradicted(next.list, split.others, superseded);
  Rival rival = may_add.ok() ? Rival{.name = BackupName(newest)} : RivalInFolder(next, newest, split, contradicted);
  rival.move = FindMove(next.list, kind, earlier.back().list);
  DAYBOOK_ASSIGN_OR_RETURN(const Conflicts conflicts, ReadFolderConflicts(folder));
  DAYBOOK_ASSIGN_OR_RETURN(Ruling ruling, conflicts.Rule(next, rival, options.supersede, folder));
  if (!ruling.is_accepted) {
    DAYBOOK_RETURN_IF_ERROR(StoreConflictRecords(folder, ruling.records));
    const std::string cause =
        may_add.ok() ? next.list.source + " has superseded events. No backup was made" : std::string(may_add.message());
    return absl::FailedPreconditionError(absl::StrCat(cause, ". ", ruling.advice));
  }
  if (!may_add.ok()) {
    for (const FoundBackup& backup : contradicted) superseded.push_back(BackupName(backup));
  }
  for (const FoundBackup& other : split.others) {
    if (std::ranges::contains(superseded, BackupName(other))) next.list.supersedes.push_back(BackupName(other));
  }
  return ruling;
}

absl::Status StoreConflictRecords(const std::filesystem::path& folder, const ConflictRecords& records) {
  if (records.empty()) return absl::OkStatus();
  DAYBOOK_RETURN_IF_ERROR(CreateFolders(folder / kConflictObjects));
  for (const auto& [name, text] : records) DAYBOOK_RETURN_IF_ERROR(daybook::internal::ReplaceFile(folder / name, text));
  return SyncFolder(folder);
}

std::vector<FoundBackup> WithoutSuperseded(std::vector<FoundBackup> backups) {
  if (backups.empty()) return backups;
  const std::vector<std::string> superseded = backups.back().list.supersedes;
  std::erase_if(backups, [&](const FoundBackup& one) { return std::ranges::contains(superseded, BackupName(one)); });
  return backups;
}

absl::Status CheckIsUndisputed(const std::filesystem::path& folder, const FoundBackup& backup) {
  DAYBOOK_ASSIGN_OR_RETURN(const Conflicts conflicts, ReadFolderConflicts(folder));
  const Conflict* const conflict = conflicts.Disputing(backup.list);
  if (conflict == nullptr) return absl::OkStatus();
  std::string text =
      absl::StrCat(conflict->Describe(folder), ". If the real service is lost, name a backup: ", backup.path.string(),
                   " for the side that went on backing up");
  if (!conflict->shared.empty())
    absl::StrAppend(&text, ", or ", (folder / conflict->shared).string(), " for the refused side");
  return absl::FailedPreconditionError(absl::StrCat(text, ". ", conflict->HowToSettle(folder)));
}

}  // namespace daybook::tool
