#ifndef DAYBOOK_TOPICS_INTERNAL_COMPAT_COMMAND_ENGINE_H_
#define DAYBOOK_TOPICS_INTERNAL_COMPAT_COMMAND_ENGINE_H_

#include <memory>

#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/topics/command_side.h"

namespace daybook::topics::internal {

// Opens a gated engine with the service's aggregates, one partition and no read models. `side` overrides the directory
// and retention in `options`. kFailedPrecondition: process managers without a route have run on the log.
absl::StatusOr<std::unique_ptr<app::Engine>> OpenCommandEngine(const CommandSideOptions& side,
                                                               app::EngineOptions options = {});

// Like OpenCommandEngine, for a task that never opens the gate. It accepts the process managers of the service's App.
absl::StatusOr<std::unique_ptr<app::Engine>> OpenEngineForRecovery(CommandSideOptions side);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_COMPAT_COMMAND_ENGINE_H_
