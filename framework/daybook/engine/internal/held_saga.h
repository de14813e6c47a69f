#ifndef DAYBOOK_ENGINE_INTERNAL_HELD_SAGA_H_
#define DAYBOOK_ENGINE_INTERNAL_HELD_SAGA_H_

#include <optional>
#include <string>
#include <vector>

#include "daybook/app/internal/service_parts.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"
#include "daybook/v1/saga.pb.h"

// Holds the commands of a saga or an outbox to the client that owns its trigger's aggregate.
//
// Thread safety: free functions.
// Invariants:
//   1. The owner rule is checked atomically with the decision, like that of a caller.
//   2. A command is refused only if it has never been executed. While the owner cannot be read, it is retried.
namespace daybook::app::internal {

// Call it once all process managers are added, before they start.
void HoldProcesses(const ServiceParts& parts, Engine& engine);

struct RunTrigger {
  StreamId stream;
  Revision revision;
};
// Returns the aggregates that may have started the run: exactly one, unless release 0.3.0 began it. `starters` are the
// categories that can trigger it. `saga` is nullopt for an outbox, whose instances have the keys of their aggregates.
std::vector<RunTrigger> TriggersOfRun(const std::optional<SagaPart>& saga, const std::vector<std::string>& starters,
                                      const StreamId& instance, const v1::SagaState::Run& run);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_HELD_SAGA_H_
