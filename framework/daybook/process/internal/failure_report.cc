#include "daybook/process/internal/failure_report.h"

#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/process/internal/refusals.h"

namespace daybook::process::internal {

bool IsRetried(const absl::Status& error, const std::optional<RetryPolicy>& policy) {
  return absl::IsCancelled(error) || (!error.ok() && policy && ReasonOf(error) != kCallRefused);
}

void FailureReport::NoteCall(const StreamId& process, const std::string& to, const absl::Status& error,
                             const std::optional<RetryPolicy>& policy) {
  if (absl::IsCancelled(error)) return;
  const bool is_refused = ReasonOf(error) == kCallRefused;
  ++(is_refused ? calls_refused_ : calls_failed_);
  if (log_limit_.Take((is_refused ? "refused/" : "failed/") + to) > absl::ZeroDuration()) return;
  // A message that is addressed to the process instance may hold personal data.
  const std::string text =
      IsRetried(error, policy) ? std::string(error.message()) : absl::StatusCodeToString(error.code());
  Log(LogLevel::kWarning, is_refused ? "an external call was refused" : "an external call failed",
      {{"process", process.text()}, {"to", to}, {"reason", ReasonOf(error)}, {"error", text}});
}

void FailureReport::NoteMisroutedCommand(const StreamId& process, std::string_view category, const std::string& type) {
  ++commands_misrouted_;
  if (log_limit_.Take("misrouted/" + type) > absl::ZeroDuration()) return;
  Log(LogLevel::kError,
      "no aggregate accepts a command that a process manager has sent; check the category, and App::Add",
      {{"process", process.text()}, {"category", std::string(category)}, {"command", type}});
}

void FailureReport::NoteStuckSaga(const StreamId& process) {
  if (log_limit_.Take("stuck") > absl::ZeroDuration()) return;
  Log(LogLevel::kError, "a saga is stuck and keeps retrying; `daybook state` shows the cause",
      {{"process", process.text()}});
}

}  // namespace daybook::process::internal
