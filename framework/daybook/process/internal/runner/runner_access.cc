#include "daybook/process/internal/runner/runner_access.h"

#include <cstdint>
#include <functional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/process/internal/runner/runner_impl.h"

namespace daybook::process::internal {

std::vector<runtime::internal::LeaderWork> RunnerAccess::LeaderWork(const ProcessRunner& runner) {
  std::vector<runtime::internal::LeaderWork> work;
  for (const auto& kind : runner.impl_->kinds) {
    work.push_back(
        {"the process manager " + kind->category, std::bind_front(&ProcessProgress::Of, kind->progress.get())});
  }
  return work;
}

std::vector<std::string> RunnerAccess::HandledCalls(const ProcessRunner& runner) {
  return runner.impl_->limiter.Names();
}

void RunnerAccess::NoteHandlersComplete(ProcessRunner& runner) { runner.impl_->limiter.NoteComplete(); }

std::string RunnerAccess::DescribeKept(const ProcessRunner& runner, std::string_view category) {
  const ProcessRunner::Impl::Kind* const kind = runner.impl_->Find(category);
  if (kind == nullptr) return "";
  std::vector<std::string> parts;
  const std::uint64_t held = kind->outbox == nullptr ? 0 : kind->outbox->held_aggregates.load();
  if (held > 0) parts.push_back(absl::StrCat("aggregates with an event that the outbox cannot handle (", held, ")"));
  std::vector<std::string> unhandled;
  {
    const absl::MutexLock lock(&runner.impl_->mu);
    if (kind->kept_count > 0)
      parts.push_back(absl::StrCat("commands that no aggregate accepts (", kind->kept_count, ")"));
    unhandled = kind->unhandled;
  }
  for (const std::string& to : unhandled) {
    if (kind->model->ScanPrefix(CallsTo(to))->Next().value_or(true))
      parts.push_back(absl::StrCat("calls to '", to, "', which has no handler"));
  }
  if (parts.empty()) return "";
  return absl::StrCat("work waits for a corrected program: ", absl::StrJoin(parts, "; "), ". See `daybook sagas`.");
}

}  // namespace daybook::process::internal
