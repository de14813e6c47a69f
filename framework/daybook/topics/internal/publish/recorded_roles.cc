#include "daybook/topics/internal/publish/recorded_roles.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <stop_token>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/backoff.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/rocks_event_reader.h"

namespace daybook::topics::internal {
namespace {

constexpr char kRolesInput[] = "daybook.roles";
constexpr char kFolderPrefix[] = "folder ";

std::string RolesPathIn(const std::string& data_dir) { return data_dir + "/" + store::internal::kTopicRolesFile; }

// Up to 0.5.0, a command service had both roles, and was the only service that ran on a log without read models.
// A restored log may lack them too, but it starts a timeline.
bool RanWithoutReadModels(const std::string& data_dir) {
  const absl::StatusOr<store::internal::HistoryFile> history = store::internal::ReadHistoryFile(data_dir);
  return history.ok() && !history->logs.empty() && !history->starts_timeline &&
         !store::internal::HasStore(std::filesystem::path(data_dir) / store::internal::kReadModelsFolder);
}

// Survives a restart and a rename, but no copy. A new folder can get a deleted one's inode, but not its birth time.
std::string FolderLineOf(const std::string& data_dir) {
  struct statx folder = {};
  const std::string path = data_dir + "/" + store::internal::kEventsFolder;
  if (data_dir.empty() || statx(AT_FDCWD, path.c_str(), 0, STATX_INO | STATX_BTIME, &folder) != 0) return "";
  if ((folder.stx_mask & STATX_BTIME) == 0) folder.stx_btime = {};
  return absl::StrCat(kFolderPrefix, folder.stx_ino, " ", folder.stx_btime.tv_sec, " ", folder.stx_btime.tv_nsec, "\n");
}

std::string RoleLines(const std::vector<std::string>& roles) {
  std::string text;
  for (const std::string& role : roles) absl::StrAppend(&text, role, "\n");
  return text;
}

// A log that cannot be read has no roles, because the start explains that better.
std::vector<std::string> ReadRolesInLog(const std::string& data_dir) {
  const store::internal::DataLayout layout = store::internal::DataLayout::Read(data_dir);
  if (!layout.has_log) return {};
  const auto log = store::RocksEventReader::Open(data_dir + "/" + layout.logs.front());
  if (!log.ok()) return {};
  const std::string text = (*log)->FindInputPosition(kRolesInput).value_or(std::nullopt).value_or("");
  return absl::StrSplit(text.substr(0, text.find(kFolderPrefix)), '\n', absl::SkipEmpty());
}

absl::StatusOr<std::vector<std::string>> ReadLastRoles(const std::string& data_dir) {
  const absl::StatusOr<std::string> text = daybook::internal::ReadTextFile(RolesPathIn(data_dir));
  if (text.ok()) return std::vector<std::string>(absl::StrSplit(*text, '\n', absl::SkipEmpty()));
  if (!absl::IsNotFound(text.status())) return text.status();
  if (!RanWithoutReadModels(data_dir)) return ReadRolesInLog(data_dir);
  return std::vector<std::string>{kConsumerRole, kPublisherRole};
}

}  // namespace

absl::Status CheckRecordedRoles(const std::string& data_dir, const TopicRoles& roles) {
  if (data_dir.empty()) return absl::OkStatus();
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> lost, ReadLastRoles(data_dir));
  std::erase_if(lost, [&](const std::string& role) {
    return std::ranges::count(roles.active, role) + std::ranges::count(roles.dropped, role) > 0;
  });
  if (lost.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(data_dir, " last ran with --", absl::StrJoin(lost, " --"),
                   ". Without that, other processes can wait for ever, and the log can diverge from its topics. "
                   "Restore the setting, or start once with --drop_roles=",
                   absl::StrJoin(lost, ",")));
}

absl::Status RecordRoles(const std::string& data_dir, const TopicRoles& roles) {
  if (data_dir.empty()) return absl::OkStatus();
  const std::string text = RoleLines(roles.active);
  const absl::StatusOr<std::string> recorded = daybook::internal::ReadTextFile(RolesPathIn(data_dir));
  if (recorded.ok() && *recorded == text) return absl::OkStatus();
  return daybook::internal::ReplaceFile(RolesPathIn(data_dir), text);
}

absl::Status InheritPublisherRole(const std::string& from, const std::string& data_dir) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> roles, ReadLastRoles(from));
  if (std::ranges::count(roles, kPublisherRole) == 0) return absl::OkStatus();
  return RecordRoles(data_dir, {.active = {kPublisherRole}});
}

bool IsCopyOfPublisher(const std::string& data_dir, store::EventStore& log) {
  const std::string text = log.FindInputPosition(kRolesInput).value_or(std::nullopt).value_or("");
  const std::size_t folder = text.find(kFolderPrefix);
  return folder != std::string::npos && text.substr(folder) != FolderLineOf(data_dir);
}

RolesInLog::RolesInLog(const std::vector<std::string>& active, const std::string& data_dir, store::EventStore& log,
                       runtime::Partition& first)
    : text_(RoleLines(active) + FolderLineOf(data_dir)), log_(log), first_(first) {
  if (Store()) return;
  retries_ = daybook::internal::StartThread("roles", [this](const std::stop_token& stop) {
    daybook::internal::Backoff backoff(absl::Milliseconds(20), absl::Seconds(1));
    while (!daybook::internal::WaitForStop(stop, backoff.Next()) && !Store()) continue;
  });
}

bool RolesInLog::Store() {
  if (first_.term() == 0) return false;
  const absl::StatusOr<std::optional<std::string>> stored = log_.FindInputPosition(kRolesInput);
  if (stored.ok() && stored->value_or("") == text_) return true;
  bus::internal::StoreInputLater(first_, {kRolesInput, text_});
  return false;
}

}  // namespace daybook::topics::internal
