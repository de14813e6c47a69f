#include "daybook/capture/internal/connector_guard.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"

namespace daybook::capture::internal {

absl::StatusOr<ConnectorGuard> ConnectorGuard::Open(store::KeyValue& rows, store::TableId table) {
  ConnectorGuard guard(rows, table);
  DAYBOOK_ASSIGN_OR_RETURN(guard.accepted_, rows.Get(table, kAcceptedKey));
  DAYBOOK_ASSIGN_OR_RETURN(guard.suspect_, rows.Get(table, kSuspectKey));
  if (!guard.suspect().empty()) {
    guard.pause_ = absl::StrCat("had a wrong ", guard.suspect(),
                                ", and cannot be checked now. Make sure that --kafka_connect reaches it");
  }
  return guard;
}

absl::Status ConnectorGuard::Store(std::string_view key, const std::string& value, std::optional<std::string>& cached) {
  if (cached == value) return absl::OkStatus();
  store::WriteBatch batch;
  batch.Put(table_, key, value);
  DAYBOOK_RETURN_IF_ERROR(rows_->Write(batch, store::Durability::kSynced));
  cached = value;
  return absl::OkStatus();
}

absl::Status ConnectorGuard::Note(const ConnectorReport& report, const std::vector<std::string>& acceptances) {
  if (report.name.empty()) {
    if (!accepted_ && suspect().empty())
      pause_ = absl::StrCat("has not passed a check yet. ", report.running.message());
    return absl::OkStatus();
  }
  std::string all;
  const auto find_unaccepted = [&](const std::map<std::string, std::uint64_t>& settings) {
    std::set<std::string> names;
    for (const auto& [name, hash] : settings) {
      const std::string fingerprint = absl::StrCat(absl::Hex(hash, absl::kZeroPad16), " ");
      all += fingerprint;
      if (!absl::StrContains(accepted_.value_or(""), fingerprint)) names.insert(name);
    }
    return names;
  };
  const std::set<std::string> changing = find_unaccepted(report.value_settings);
  const std::set<std::string> lossy = find_unaccepted(report.lossy_settings);
  // An acceptance names these very values, so one that stays in the settings does not cover a later change.
  const std::string acceptance = absl::StrCat(absl::Hex(Hash64(all) >> 32U, absl::kZeroPad8));
  const bool is_accepted = (changing.empty() && lossy.empty()) || std::ranges::count(acceptances, acceptance) > 0;
  // A setting that was removed meanwhile stays suspect, even if the others are accepted.
  std::set<std::string> suspects = absl::StrSplit(suspect(), ", ", absl::SkipEmpty());
  std::erase_if(suspects, [&](const std::string& name) { return changing.contains(name); });
  if (!is_accepted) suspects.insert(changing.begin(), changing.end());
  DAYBOOK_RETURN_IF_ERROR(Store(kSuspectKey, absl::StrJoin(suspects, ", "), suspect_));
  pause_.clear();
  if (is_accepted) return Store(kAcceptedKey, all, accepted_);
  pause_ = "has settings that can change values or lose changes. ";
  for (const cdc::SettingProblem& problem : report.problems) {
    if (!changing.contains(problem.setting) && !lossy.contains(problem.setting)) continue;
    absl::StrAppend(&pause_, problem.setting, ": ", problem.what, ". ");
  }
  absl::StrAppend(&pause_,
                  "Correct the connector, and take a snapshot once capture has caught up. If these settings do no harm "
                  "to your tables, restart with --accept_connector_settings=",
                  acceptance);
  return absl::OkStatus();
}

}  // namespace daybook::capture::internal
