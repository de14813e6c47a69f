#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_WAITING_WORK_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_WAITING_WORK_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/finding.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/engine/internal/upgrade/upgrade_check.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::app {
class Extension;
class Host;
}  // namespace daybook::app

// Compares a program with the commands and calls that wait in timers, outboxes, sagas and process managers.
//
// Thread safety: one thread at a time.
// Invariants:
//   1. A to-do list records what the programs that ran it could deliver. It also records that a process was removed or
//      disabled, so that each change must be accepted only once.
//   2. With a record, waiting work is read only if the program has lost or changed something that the record names.
//   3. The work in logs on other instances is not read. Those instances check it.
//   4. The first program that holds a saga or outbox to its owner also checks it with PlanCrossingWork.
namespace daybook::app::internal {

// Writes nothing. Call it before the program's schemas are recorded. Precondition: the check has read models.
absl::StatusOr<Findings> PlanWaitingWork(const UpgradeCheck& check);

// Records the program, once nothing has refused the start.
void RecordWaitingWork(const ServiceParts& parts, const std::vector<store::EventStore*>& logs,
                       store::KeyValue& read_models);

// Does both for the handlers of calls, which are known only when the extensions have started. It also adds readiness
// notes for work that waits for another program. kFailedPrecondition: a waiting call has lost its handler.
absl::Status CheckAndWatchHandlers(const ServiceParts& parts, const std::vector<std::string>& accepted, Engine& engine,
                                   Host& host);

// Predicts that check without starting the extensions. Only JsonCalls declares its handler, so others get a warning.
Findings PlanHandlers(const ServiceParts& parts, const std::vector<std::shared_ptr<Extension>>& extensions,
                      const std::vector<store::EventStore*>& logs, store::KeyValue& read_models,
                      const std::vector<std::string>& accepted);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_WAITING_WORK_H_
