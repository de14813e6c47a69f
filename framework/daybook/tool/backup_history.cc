#include "daybook/tool/backup_history.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/history.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/tool/data_source.h"
#include "daybook/tool/source_check.h"

namespace daybook::tool {
namespace {

using store::internal::Lineage;
using store::internal::LogMark;
using store::internal::TimelineId;
using LogReaders = std::vector<std::unique_ptr<store::RocksEventReader>>;

constexpr char kUseAnotherFolder[] = "To back up this data, name another folder";

absl::Status AddMarksOfLog(const std::filesystem::path& directory, BackedUpLog& log, std::uint64_t& identity) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto reader, OpenLog(directory / log.folder));
  if (identity == 0) identity = store::internal::ReadIdentity(*reader).value_or(store::internal::LogIdentity()).id;
  DAYBOOK_ASSIGN_OR_RETURN(const auto first, store::internal::MarkAt(*reader, Position(1)));
  DAYBOOK_ASSIGN_OR_RETURN(const auto end, store::internal::MarkAt(*reader, reader->end()));
  DAYBOOK_ASSIGN_OR_RETURN(log.timelines, store::internal::ReadTimelines(*reader));
  log.last = reader->end().value();
  log.first_mark = first.value_or(LogMark());
  log.last_mark = end.value_or(LogMark());
  return absl::OkStatus();
}

absl::StatusOr<LogReaders> OpenLogsOf(const FoundBackup& backup) {
  LogReaders readers;
  for (const BackedUpLog& log : backup.list.logs) {
    DAYBOOK_ASSIGN_OR_RETURN(readers.emplace_back(), OpenLog(backup.path / log.folder));
  }
  return readers;
}

// Whether the backup is of this timeline, or of one that has forked from it.
bool DescendsFrom(const BackupList& list, TimelineId timeline) {
  return timeline == 0 || std::ranges::any_of(list.logs, [&](const BackedUpLog& log) {
           return log.timelines.Contains(timeline, Position());
         });
}

bool IsAtLeastAsLong(const BackupList& next, const BackupList& earlier) {
  return std::ranges::equal(next.logs, earlier.logs,
                            [](const BackedUpLog& own, const BackedUpLog& other) { return own.last >= other.last; });
}

// The furthest position of each read model, whatever its version is: "payees.v1" and "payees.v2" are one model.
std::map<std::string, std::uint64_t> PositionsOfModels(const BackupList& list) {
  std::map<std::string, std::uint64_t> positions;
  for (const auto& [model, position] : list.models) {
    std::uint64_t& furthest = positions[model.substr(0, model.rfind(".v"))];
    furthest = std::max(furthest, position);
  }
  return positions;
}

std::set<std::string> StoreFoldersOf(const BackupList& list) {
  std::set<std::string> folders;
  for (const BackedUpFile& file : list.files) {
    if (file.path.ends_with("/CURRENT")) folders.insert(std::filesystem::path(file.path).parent_path().string());
  }
  return folders;
}

// For a query service or a gateway, which have no log to compare.
bool HaveSameStores(const BackupList& next, const BackupList& earlier) {
  const std::set<std::string> folders = StoreFoldersOf(next);
  const auto models = PositionsOfModels(next);
  return next.logs.empty() && earlier.logs.empty() &&
         std::ranges::any_of(StoreFoldersOf(earlier), [&](const auto& folder) { return folders.contains(folder); }) &&
         (models.empty() || earlier.models.empty() ||
          std::ranges::any_of(PositionsOfModels(earlier), [&](const auto& one) { return models.contains(one.first); }));
}

bool HasCaughtUp(const BackupList& next, const BackupList& earlier) {
  const auto models = PositionsOfModels(next);
  return std::ranges::all_of(PositionsOfModels(earlier), [&](const auto& model) {
    const auto own = models.find(model.first);
    return own == models.end() ? !models.empty() : own->second >= model.second;
  });
}

// Read models that were built again may hold other events at the same positions. Their directory has a new identity.
bool HaveSameIdentity(const FoundBackup& one, const FoundBackup& other) {
  const auto first = store::internal::ReadHistoryFile(one.path.string());
  const auto second = store::internal::ReadHistoryFile(other.path.string());
  return first.ok() && second.ok() && !first->is_damaged && !second->is_damaged && first->identity == second->identity;
}

absl::StatusOr<bool> Continues(const FoundBackup& backup, const LogReaders& logs, FoundBackup& earlier) {
  const BackupList& next = backup.list;
  if (next.logs.empty() || earlier.list.logs.empty()) {
    return AddMarks(earlier).ok() && HaveSameStores(next, earlier.list) && HasCaughtUp(next, earlier.list) &&
           HaveSameIdentity(backup, earlier);
  }
  if (!IsAtLeastAsLong(next, earlier.list) || !AddMarks(earlier).ok()) return false;
  for (std::size_t i = 0; i < logs.size(); ++i) {
    DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage,
                             store::internal::LineageOf(*logs[i], earlier.list.logs[i].last_mark));
    if (lineage != Lineage::kContinues) return false;
  }
  return true;
}

absl::Status RefuseBackup(const FoundBackup& next, const std::string& cause, const FoundBackup& newest,
                          const std::string& advice) {
  return absl::FailedPreconditionError(absl::StrCat(
      next.list.source, " ", cause, ". It has ", next.list.Describe(), "; ", newest.path.string(), ", a backup of ",
      newest.list.source, ", has ", newest.list.Describe(), ". No backup was made, and none was removed. ", advice));
}

absl::Status RefuseForeign(const FoundBackup& next, const FoundBackup& newest) {
  return RefuseBackup(next, "shares no history with the backups in this folder", newest,
                      absl::StrCat("If the service has lost its data, restore it. ", kUseAnotherFolder));
}

// Both have marks, and logs with the same origin.
absl::Status CheckTimeline(const FoundBackup& next, SourceKind kind, const FoundBackup& newest,
                           const std::vector<FoundBackup>& earlier) {
  const TimelineId timeline = next.list.timeline();
  const bool is_known = DescendsFrom(newest.list, timeline) ||
                        std::ranges::any_of(earlier, [&](const auto& one) { return DescendsFrom(one.list, timeline); });
  const bool is_abandoned = is_known && !DescendsFrom(next.list, newest.list.timeline());
  if (!is_abandoned && timeline != newest.list.timeline()) return absl::OkStatus();
  if (!is_abandoned && (kind == SourceKind::kReplica || IsAtLeastAsLong(next.list, newest.list))) {
    // Damage in an earlier backup must not prevent a new one. In a repository, only its marks can be compared.
    if (HaveSameHistory(next, newest).value_or(!newest.is_in_repository)) return absl::OkStatus();
  }
  if (is_abandoned) {
    return RefuseBackup(
        next, "is on a timeline that a restore has abandoned", newest,
        absl::StrCat(kUseAnotherFolder, ". If the other timeline was accepted by mistake, stop this service, ",
                     "run `daybook promote` on its data directory, and accept its new timeline"));
  }
  const bool has_others = IsAtLeastAsLong(next.list, newest.list);
  return RefuseBackup(next, absl::StrCat("lacks events of the newest backup", has_others ? ", and has others" : ""),
                      newest,
                      absl::StrCat("If its log was rolled back by mistake, restore that backup into a new directory. ",
                                   kind == SourceKind::kReplica
                                       ? kUseAnotherFolder
                                       : "To continue from this log, stop the service, run `daybook promote` on its "
                                         "data directory, and start it"));
}

}  // namespace

bool HaveSameOrigin(const BackupList& one, const BackupList& other) {
  if (one.logs.size() != other.logs.size()) return false;
  bool is_shared = false;
  for (std::size_t i = 0; i < one.logs.size(); ++i) {
    is_shared = is_shared || (one.logs[i].last > 0 && one.logs[i].first_mark == other.logs[i].first_mark);
  }
  return is_shared;
}

absl::StatusOr<bool> HaveSameHistory(const FoundBackup& one, const FoundBackup& other) {
  if (one.list.logs.size() != other.list.logs.size()) return false;
  for (std::size_t i = 0; i < one.list.logs.size(); ++i) {
    const bool is_longer = one.list.logs[i].last >= other.list.logs[i].last;
    const FoundBackup& longer = is_longer ? one : other;
    const LogMark& mark = (is_longer ? other : one).list.logs[i].last_mark;
    if (mark == longer.list.logs[i].last_mark) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const auto log, OpenLog(longer.path / longer.list.logs[i].folder));
    DAYBOOK_ASSIGN_OR_RETURN(const Lineage lineage, store::internal::LineageOf(*log, mark));
    if (lineage != Lineage::kContinues) return false;
  }
  return true;
}

absl::Status AddMarks(FoundBackup& backup) {
  BackupList& list = backup.list;
  if (list.has_marks) return absl::OkStatus();
  for (BackedUpLog& log : list.logs) DAYBOOK_RETURN_IF_ERROR(AddMarksOfLog(backup.path, log, list.identity));
  if (list.logs.empty()) {
    const auto models = ModelMarksIn(backup.path);
    if (!models.ok() && !absl::IsNotFound(models.status())) return models.status();
    if (models.ok()) {
      for (const store::internal::ModelMark& model : *models) list.models[model.model] += model.mark.position.value();
    }
  }
  list.has_marks = true;
  return absl::OkStatus();
}

FoundBackup NewestOf(std::vector<FoundBackup> backups) {
  FoundBackup last = std::move(backups.back());
  backups.pop_back();
  std::erase_if(backups, [&](const FoundBackup& one) { return one.list.events() <= last.list.events(); });
  std::ranges::stable_sort(backups, {}, [](const FoundBackup& one) { return one.list.events(); });
  for (auto longer = backups.rbegin(); longer != backups.rend(); ++longer) {
    if (!AddMarks(last).ok()) break;
    if (!AddMarks(*longer).ok() || longer->list.timeline() != last.list.timeline()) continue;
    // If it is damaged, its reader reports that. Skipping it would choose an older backup in silence.
    if (HaveSameHistory(*longer, last).value_or(true)) return std::move(*longer);
  }
  return last;
}

absl::Status CheckMayAdd(const FoundBackup& next, SourceKind kind, const std::vector<FoundBackup>& earlier) {
  if (earlier.empty()) return absl::OkStatus();
  FoundBackup newest = NewestOf(earlier);
  const bool has_marks = AddMarks(newest).ok();
  if (next.list.events() == 0 && newest.list.events() > 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(next.list.source, " has no events, but ", newest.path.string(), " has ", newest.list.Describe(),
                     ". No backup was made. If the service has lost its data, restore it. ", kUseAnotherFolder));
  }
  if (next.list.logs.empty() || newest.list.logs.empty()) {
    return HaveSameStores(next.list, newest.list) ? absl::OkStatus() : RefuseForeign(next, newest);
  }
  if (newest.list.events() == 0) return absl::OkStatus();
  if (!has_marks) {  // a damaged backup of an earlier release, which is never pruned
    if (IsAtLeastAsLong(next.list, newest.list) || next.list.timeline() != 0) return absl::OkStatus();
    return RefuseBackup(next, "has fewer events than the newest backup, which is damaged", newest, kUseAnotherFolder);
  }
  if (!HaveSameOrigin(next.list, newest.list)) return RefuseForeign(next, newest);
  return CheckTimeline(next, kind, newest, earlier);
}

absl::Status CheckHasBegunTimeline(const FoundBackup& next, SourceKind kind) {
  if (kind != SourceKind::kNotYetStarted) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat(next.list.source, " was restored or promoted, and has not begun its new timeline. No backup was ",
                   "made. Start the service first. If it does not become ready, its /readyz names the next step"));
}

absl::Status CheckTimelineIsAccepted(const FoundBackup& next, const FoundBackup& newest, const std::string& accepted,
                                     const std::string& place) {
  const std::string timeline = store::internal::FormatTimeline(next.list.timeline());
  if (next.list.timeline() == newest.list.timeline() || timeline == accepted) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(next.list.source, " was restored or promoted, and is on the new timeline ", timeline,
                   ". No backup was made. If it has replaced the service that ", place,
                   " protects, add --accept_timeline=", timeline, ". Back up a trial restore elsewhere"));
}

std::optional<ServiceMove> FindMove(const BackupList& next, SourceKind kind, const BackupList& last) {
  const bool is_same_service = HaveSameOrigin(next, last) || (next.identity != 0 && next.identity == last.identity);
  if (kind != SourceKind::kService || !is_same_service || next.timeline() != last.timeline()) return std::nullopt;
  std::string evidence = next.installation.DifferenceFrom(last.installation);
  if (evidence.empty()) return std::nullopt;
  std::string name = absl::StrCat(absl::Hex(Hash64(evidence), absl::kZeroPad16));
  return ServiceMove{std::move(evidence), std::move(name)};
}

absl::StatusOr<EarlierBackups> SplitByHistory(const FoundBackup& next, std::vector<FoundBackup> earlier) {
  DAYBOOK_ASSIGN_OR_RETURN(const LogReaders logs, OpenLogsOf(next));
  EarlierBackups split;
  for (FoundBackup& backup : earlier) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool is_continued, Continues(next, logs, backup));
    (is_continued ? split.continued : split.others).push_back(std::move(backup));
  }
  std::ranges::stable_sort(split.continued, {}, [](const FoundBackup& one) { return one.list.events(); });
  return split;
}

}  // namespace daybook::tool
