#include "daybook/process/internal/runner/process_progress.h"

#include <functional>
#include <utility>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"

namespace daybook::process::internal {
namespace {

constexpr absl::Duration kRoundHangs = absl::Seconds(5);

// The process managers of all runners in this program.
struct ReportingProcesses {
  static ReportingProcesses& All() {
    static auto* const all = new ReportingProcesses;
    return *all;
  }

  absl::Mutex mu;
  std::map<std::pair<const ProcessRunner*, std::string>, const ProcessProgress*> by_category ABSL_GUARDED_BY(mu);
};

// The reasons are those of http::FailureReason.
bool LacksResponse(const absl::Status& result) {
  if (result.ok()) return false;
  const std::string reason = ReasonOf(result);
  return absl::IsDeadlineExceeded(result) || reason == "NO_ANSWER" || reason == "NO_ANSWER_IN_TIME" ||
         reason == "TLS_FAILED";
}

}  // namespace

ProcessProgress::ProcessProgress(const ProcessRunner& runner, const std::string& category) {
  ReportingProcesses& all = ReportingProcesses::All();
  const absl::MutexLock lock(&all.mu);
  all.by_category[{&runner, category}] = this;
}

ProcessProgress::~ProcessProgress() {
  ReportingProcesses& all = ReportingProcesses::All();
  const absl::MutexLock lock(&all.mu);
  std::erase_if(all.by_category, [this](const auto& entry) { return entry.second == this; });
}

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
  std::vector<runtime::internal::LeaderWork> work;
  ReportingProcesses& all = ReportingProcesses::All();
  const absl::MutexLock lock(&all.mu);
  for (const auto& [key, progress] : all.by_category) {
    if (key.first == &runner)
      work.push_back({"the process manager " + key.second, std::bind_front(&ProcessProgress::Of, progress)});
  }
  return work;
}

}  // namespace daybook::process::internal
