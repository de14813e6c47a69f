#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_FAILURE_REPORT_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_FAILURE_REPORT_H_

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "daybook/base/internal/rate_limiter.h"
#include "daybook/core/stream_id.h"
#include "daybook/process/call.h"

namespace daybook::process::internal {

// Whether the runner retries a call after this error, instead of passing the error to the process instance.
bool IsRetried(const absl::Status& error, const std::optional<RetryPolicy>& policy);
// Returns the backoff after a failed call, which had `failures` before.
absl::Duration PolicyDelay(const RetryPolicy& policy, std::uint32_t failures, const absl::Status& error);

// Counts the failed calls and misrouted commands of one process manager, and logs them and its sagas' problems at a
// limited rate.
//
// Thread safety: every method from any thread.
class FailureReport {
 public:
  void NoteCall(const StreamId& process, const std::string& to, const absl::Status& error,
                const std::optional<RetryPolicy>& policy);
  // No aggregate of this service accepts a command that `process` has sent to `category`.
  void NoteMisroutedCommand(const StreamId& process, std::string_view category, const std::string& type);
  // `process` has sent a command to a stream whose key is empty or invalid.
  void NoteBadKey(const StreamId& process, const std::string& type);
  // Logs the problem, if a saga has set this deadline to report one.
  void NoteDeadline(std::string_view category, std::string_view key, std::string_view name);
  // Returns whether too many lines on this subject were logged recently. Otherwise, it counts one more.
  bool IsLogLimited(std::string_view subject) { return log_limit_.Take(subject) > absl::ZeroDuration(); }

  std::uint64_t calls_failed() const { return calls_failed_; }
  std::uint64_t calls_refused() const { return calls_refused_; }
  std::uint64_t commands_misrouted() const { return commands_misrouted_; }

 private:
  RateLimiter log_limit_{{.tokens_per_second = 0.1, .burst = 3}};
  std::atomic<std::uint64_t> calls_failed_ = 0;
  std::atomic<std::uint64_t> calls_refused_ = 0;
  std::atomic<std::uint64_t> commands_misrouted_ = 0;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_FAILURE_REPORT_H_
