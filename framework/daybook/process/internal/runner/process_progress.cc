#include "daybook/process/internal/runner/process_progress.h"

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/process/internal/runner/runner_access.h"

namespace daybook::process::internal {
namespace {

constexpr absl::Duration kRoundHangs = absl::Seconds(5);

// The reasons are those of http::FailureReason.
bool LacksResponse(const absl::Status& result) {
  if (result.ok()) return false;
  const std::string reason = ReasonOf(result);
  return absl::IsDeadlineExceeded(result) || reason == "NO_ANSWER" || reason == "NO_ANSWER_IN_TIME" ||
         reason == "TLS_FAILED";
}

}  // namespace

ProcessProgress::Unanswered ProcessProgress::NoteCall(PartitionId partition, const std::string& to,
                                                      const absl::Status& result) {
  if (absl::IsCancelled(result)) return nullptr;  // it was not sent
  const absl::MutexLock lock(&mu_);
  if (!LacksResponse(result)) {
    ++responses_[partition];
    unanswered_.erase(to);
    return nullptr;
  }
  std::weak_ptr<const void>& known = unanswered_[to][partition];
  Unanswered mark = known.lock();
  if (mark == nullptr) known = mark = std::make_shared<char>();
  return mark;
}

void ProcessProgress::NoteRound() { round_at_ms_ = absl::ToInt64Milliseconds(MonotonicNow()); }

runtime::internal::WorkProgress ProcessProgress::Of(PartitionId partition) const {
  runtime::internal::WorkProgress progress;
  const std::int64_t round_at_ms = round_at_ms_;
  progress.is_pending = round_at_ms != 0 && MonotonicNow() - absl::Milliseconds(round_at_ms) > kRoundHangs;
  const absl::MutexLock lock(&mu_);
  if (const auto found = responses_.find(partition); found != responses_.end()) progress.done = found->second;
  for (const auto& [to, marks] : unanswered_) {
    const auto mark = marks.find(partition);
    if (mark != marks.end() && !mark->second.expired()) progress.is_pending = true;
  }
  return progress;
}

std::vector<runtime::internal::LeaderWork> LeaderWorkOf(const ProcessRunner& runner) {
  return RunnerAccess::LeaderWork(runner);
}

}  // namespace daybook::process::internal
