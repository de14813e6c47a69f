#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_RECENT_TIMERS_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_RECENT_TIMERS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/core/outbox.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

using TimersByKey = std::map<std::string, std::vector<Outgoing::Action>>;

// Returns the timers that the events after an outbox's cursor set and do not cancel. No instance stores them yet, so
// the next start derives them from these events again. It calls the user's On and Evolve, and writes nothing.
absl::StatusOr<TimersByKey> ReadRecentTimers(const OutboxPart& outbox, const codec::Upcasters& upcasters,
                                             const std::vector<store::EventStore*>& logs, std::size_t partition);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_RECENT_TIMERS_H_
