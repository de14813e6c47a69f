#include "daybook/process/internal/runner/failure_report.h"

#include <algorithm>

#include "daybook/base/internal/backoff.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/process/internal/refusals.h"
#include "daybook/process/internal/saga/saga_machine.h"

namespace daybook::process::internal {

bool IsRetried(const absl::Status& error, const std::optional<RetryPolicy>& policy) {
  return absl::IsCancelled(error) || (!error.ok() && policy && ReasonOf(error) != kCallRefused);
}

absl::Duration PolicyDelay(const RetryPolicy& policy, std::uint32_t failures, const absl::Status& error) {
  constexpr std::uint32_t kDoublingsMax = 40;
  const absl::Duration first = std::max(policy.delay_min, absl::Milliseconds(1));
  const absl::Duration limit =
      std::min(first * (std::uint64_t{1} << std::min(failures, kDoublingsMax)), std::max(first, policy.delay_max));
  const absl::Duration requested = RetryAfterOf(error).value_or(absl::ZeroDuration());
  return std::max(daybook::internal::Backoff(limit, limit).Next(), std::min(requested, policy.retry_after_max));
}

void FailureReport::NoteCall(const StreamId& process, const std::string& to, const absl::Status& error,
                             const std::optional<RetryPolicy>& policy) {
  if (absl::IsCancelled(error)) return;
  const bool is_refused = ReasonOf(error) == kCallRefused;
  ++(is_refused ? calls_refused_ : calls_failed_);
  if (IsLogLimited((is_refused ? "refused/" : "failed/") + to)) return;
  // A message that is addressed to the process instance may hold personal data.
  const std::string text =
      IsRetried(error, policy) ? std::string(error.message()) : absl::StatusCodeToString(error.code());
  Log(LogLevel::kWarning, is_refused ? "an external call was refused" : "an external call failed",
      {{"process", process.text()}, {"to", to}, {"reason", ReasonOf(error)}, {"error", text}});
}

void FailureReport::NoteMisroutedCommand(const StreamId& process, std::string_view category, const std::string& type) {
  ++commands_misrouted_;
  if (IsLogLimited("misrouted/" + type)) return;
  Log(LogLevel::kError,
      "no aggregate accepts a command that a process manager has sent; check the category, and App::Add",
      {{"process", process.text()}, {"category", std::string(category)}, {"command", type}});
}

void FailureReport::NoteBadKey(const StreamId& process, const std::string& type) {
  if (IsLogLimited("bad key/" + type)) return;
  Log(LogLevel::kWarning,
      "a process instance has sent a command to an empty or invalid key; validate the field that the key comes from",
      {{"process", process.text()}, {"command", type}});
}

void FailureReport::NoteDeadline(std::string_view category, std::string_view key, std::string_view name) {
  if (name != kSagaStuck && !name.starts_with(kSagaRejected)) return;
  if (IsLogLimited(name)) return;
  const StreamId process(category, key);
  if (name == kSagaStuck) {
    Log(LogLevel::kError, "a saga is stuck and keeps retrying; `daybook sagas` shows the cause",
        {{"process", process.text()}});
  } else {
    Log(LogLevel::kError, "a saga failed, and the command from its OnFailure was rejected; check the aggregate's state",
        {{"process", process.text()}, {"reason", std::string(name.substr(kSagaRejected.size()))}});
  }
}

}  // namespace daybook::process::internal
