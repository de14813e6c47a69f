#include "daybook/topics/internal/publish/recorded_roles.h"

#include <algorithm>
#include <filesystem>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/internal/text_file.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"

namespace daybook::topics::internal {
namespace {

std::string RolesPathIn(const std::string& data_dir) { return data_dir + "/" + store::internal::kTopicRolesFile; }

// Up to 0.5.0, a command service had both roles, and was the only service that ran on a log without read models.
// A restored log may lack them too, but it starts a timeline.
bool RanWithoutReadModels(const std::string& data_dir) {
  const absl::StatusOr<store::internal::HistoryFile> history = store::internal::ReadHistoryFile(data_dir);
  return history.ok() && !history->logs.empty() && !history->starts_timeline &&
         !store::internal::HasStore(std::filesystem::path(data_dir) / store::internal::kReadModelsFolder);
}

absl::StatusOr<std::vector<std::string>> ReadLastRoles(const std::string& data_dir) {
  const absl::StatusOr<std::string> text = daybook::internal::ReadTextFile(RolesPathIn(data_dir));
  if (text.ok()) return std::vector<std::string>(absl::StrSplit(*text, '\n', absl::SkipEmpty()));
  if (!absl::IsNotFound(text.status())) return text.status();
  if (!RanWithoutReadModels(data_dir)) return std::vector<std::string>();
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
                   ", and other processes may depend on that. Restore the setting, or start once with --drop_roles=",
                   absl::StrJoin(lost, ",")));
}

absl::Status RecordRoles(const std::string& data_dir, const TopicRoles& roles) {
  if (data_dir.empty()) return absl::OkStatus();
  std::string text;
  for (const std::string& role : roles.active) absl::StrAppend(&text, role, "\n");
  const absl::StatusOr<std::string> recorded = daybook::internal::ReadTextFile(RolesPathIn(data_dir));
  if (recorded.ok() && *recorded == text) return absl::OkStatus();
  return daybook::internal::ReplaceFile(RolesPathIn(data_dir), text);
}

}  // namespace daybook::topics::internal
