#ifndef DAYBOOK_APP_INTERNAL_READ_MODEL_STATUS_H_
#define DAYBOOK_APP_INTERNAL_READ_MODEL_STATUS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/internal/metrics/lag_board.h"
#include "daybook/base/clock.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/observe/metrics.h"
#include "daybook/projection/projector.h"

namespace daybook::app {

namespace internal {
class StatusRegistry;
// Adds to /status where each read model stands, and how long changes take through the stages up to it. With ?text, it
// is a table. The other arguments outlive the registry's page.
void AddModelStatus(const projection::ProjectionRunner& runner, const LagBoard& lags, const Clock& clock,
                    StatusRegistry& status);
}  // namespace internal

// The read models that callers know and wait for: all but versions that are not served, and the to-do lists of process
// managers.
std::vector<std::string> NamesForCallers(const projection::ProjectionRunner& runner);

// As ProjectionRunner::Readiness, but a to-do list may be behind: a new process manager first reads the whole log, and
// keeps no caller waiting meanwhile.
absl::Status ReadinessForCallers(const projection::ProjectionRunner& runner);

// OK while the read models that callers know follow their source: it can be reached, and what comes from there is shown
// soon. Unlike the readiness above this fails too when all that was there at the start is shown. `lag` counts on from
// call to call.
absl::Status CheckFollowing(const projection::ProjectionRunner& runner, const LagBoard& lags, observe::LagWatch& lag,
                            const Clock& clock = Clock::System());

// Shows where the read models stand. Runner and clock outlive the metrics.
void ExposeReadModels(const projection::ProjectionRunner& runner, observe::Metrics& metrics,
                      const Clock& clock = Clock::System());

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_READ_MODEL_STATUS_H_
