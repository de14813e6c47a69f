#include "daybook/engine/internal/upgrade/upgrade_check.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/internal/build_id.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/engine/internal/upgrade/waiting_work.h"

namespace daybook::app::internal {

absl::StatusOr<Findings> UpgradeCheck::PlanLogs() const {
  Findings findings = placement == nullptr ? Findings() : placement->Check();
  if (read_models == nullptr) return findings;
  DAYBOOK_ASSIGN_OR_RETURN(const Findings waiting, PlanWaitingWork(*this));
  findings.insert(findings.end(), waiting.begin(), waiting.end());
  return findings;
}

Finding RefusalUnlessAccepted(const std::string& name, const std::string& text,
                              const std::vector<std::string>& accepted) {
  if (std::ranges::contains(accepted, name)) return {Finding::Action::kWarn, text};
  const char* const quote = name.contains(' ') ? "'" : "";
  return {Finding::Action::kRefuse,
          absl::StrCat(text, ". If you intend this, start once with --accept_schema_changes=", quote, name, quote),
          "SCHEMA_INCOMPATIBLE"};
}

absl::Status Enforce(const Findings& findings) {
  std::vector<std::string> refusals;
  std::string reason;
  for (const Finding& finding : findings) {
    if (finding.action != Finding::Action::kRefuse) continue;
    if (refusals.empty()) reason = finding.reason;
    refusals.push_back(finding.text);
  }
  if (!refusals.empty()) return WithReason(absl::FailedPreconditionError(absl::StrJoin(refusals, ". Also, ")), reason);
  for (const Finding& finding : findings)
    Log(LogLevel::kWarning, "the program differs from its data", {{"finding", finding.text}});
  return absl::OkStatus();
}

std::string ProgramId() {
  static const Timestamp started = Clock::System().Now();
  const std::string build = BuildId();
  return build.empty() ? absl::StrCat(started.micros()) : build;
}

}  // namespace daybook::app::internal
