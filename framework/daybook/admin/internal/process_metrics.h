#ifndef DAYBOOK_ADMIN_INTERNAL_PROCESS_METRICS_H_
#define DAYBOOK_ADMIN_INTERNAL_PROCESS_METRICS_H_

#include <functional>
#include <string>
#include <vector>

#include "daybook/observe/metrics.h"
#include "daybook/process/internal/process_runner.h"

namespace daybook::app {

// Shows what each process manager has yet to do. The runner outlives the metrics' last Text().
void ExposeProcesses(const process::ProcessRunner& processes, observe::Metrics& metrics);

// The same for process managers with these names. `count` is asked once for each Text(): it may take time.
void ExposeProcesses(const std::vector<std::string>& names, std::function<std::vector<process::ProcessStatus>()> count,
                     observe::Metrics& metrics);

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_PROCESS_METRICS_H_
