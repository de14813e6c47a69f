#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_RUNNER_ACCESS_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_RUNNER_ACCESS_H_

#include <string>
#include <string_view>
#include <vector>

#include "daybook/process/internal/process_runner.h"
#include "daybook/runtime/internal/leader_work.h"

namespace daybook::process::internal {

// What the host needs of a runner beyond its public methods. Thread safety: any thread, after the runner's Start.
class RunnerAccess {
 public:
  static std::vector<runtime::internal::LeaderWork> LeaderWork(const ProcessRunner& runner);

  // Returns the names that have a handler, in order.
  static std::vector<std::string> HandledCalls(const ProcessRunner& runner);
  // From now on, an outbox's call without a handler is reported at once.
  static void NoteHandlersComplete(ProcessRunner& runner);

  // Describes the work of a process manager or outbox that waits for another program; "" if there is none.
  static std::string DescribeKept(const ProcessRunner& runner, std::string_view category);
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_RUNNER_ACCESS_H_
