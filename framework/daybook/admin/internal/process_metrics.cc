#include "daybook/admin/internal/process_metrics.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"

namespace daybook::app {

using process::ProcessStatus;

namespace {

// Counts the lists once for all figures of a scrape. Each scrape asks for each figure once, so one that is asked for
// again begins the next scrape.
class Counts {
 public:
  using Field = std::function<std::uint64_t(const ProcessStatus&)>;

  explicit Counts(std::function<std::vector<ProcessStatus>()> count) : count_(std::move(count)) {}

  double Of(const std::string& process, std::string_view figure, const Field& field) ABSL_LOCKS_EXCLUDED(mu_) {
    absl::MutexLock lock(&mu_);
    if (all_.empty() || !shown_.emplace(process, figure).second) {
      all_ = count_();
      shown_ = {{process, std::string(figure)}};
    }
    for (const ProcessStatus& one : all_) {
      if (one.name == process) return static_cast<double>(field(one));
    }
    return 0;
  }

 private:
  const std::function<std::vector<ProcessStatus>()> count_;
  absl::Mutex mu_;
  std::vector<ProcessStatus> all_ ABSL_GUARDED_BY(mu_);
  std::set<std::pair<std::string, std::string>> shown_ ABSL_GUARDED_BY(mu_);
};

std::uint64_t FailingCallsOf(const ProcessStatus& status) {
  std::uint64_t calls = 0;
  for (const auto& [name, count] : status.calls_failing) calls += count;
  return calls;
}

}  // namespace

void ExposeProcesses(const process::ProcessRunner& processes, observe::Metrics& metrics) {
  ExposeProcesses(processes.Names(), [&processes] { return processes.Status(); }, metrics);
}

void ExposeProcesses(const std::vector<std::string>& names, std::function<std::vector<ProcessStatus>()> count,
                     observe::Metrics& metrics) {
  const auto counts = std::make_shared<Counts>(std::move(count));
  for (const std::string& process : names) {
    const auto add = [&](std::string_view name, std::string_view help, const Counts::Field& field) {
      metrics.AddCallback(name, help, {{"process", process}},
                          [counts, process, name, field] { return counts->Of(process, name, field); });
    };
    add("process_inputs_waiting", "Events that process instances have not handled yet", &ProcessStatus::inputs);
    add("process_commands_waiting", "Commands sent by process instances that have no outcome yet",
        &ProcessStatus::commands);
    add("process_commands_misrouted_total", "Commands sent by process instances that no aggregate accepts",
        &ProcessStatus::commands_misrouted);
    add("process_calls_waiting", "External calls by process instances that have no response yet",
        &ProcessStatus::calls);
    add("process_calls_failed_total", "Attempts at external calls that got no definite response",
        &ProcessStatus::calls_failed);
    add("process_calls_failing", "External calls whose last attempt has failed, and that are being retried",
        &FailingCallsOf);
    add("process_calls_unhandled", "Names that process instances call, but that have no handler",
        [](const ProcessStatus& status) { return status.calls_unhandled.size(); });
    add("process_calls_refused_total", "External calls that the other service refused", &ProcessStatus::calls_refused);
    add("process_sagas_stuck", "Process instances that cannot continue, or whose work keeps failing",
        &ProcessStatus::sagas_stuck);
    add("process_deadlines", "Deadlines that are set", &ProcessStatus::deadlines);
    add("process_events_not_taken",
        "Events that a process instance did not handle, because it had ended or was already running",
        &ProcessStatus::not_taken);
    add("process_held", "Process instances waiting for a retry after a failure", &ProcessStatus::held);
    add("process_clock_behind_seconds", "How far the wall clock is behind an earlier time; deadlines can be that late",
        &ProcessStatus::clock_behind_seconds);
  }
}

}  // namespace daybook::app
