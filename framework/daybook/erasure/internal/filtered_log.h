#ifndef DAYBOOK_ERASURE_INTERNAL_FILTERED_LOG_H_
#define DAYBOOK_ERASURE_INTERNAL_FILTERED_LOG_H_

#include <functional>
#include <memory>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"

// The one place that keeps erased values out of events that are read for a response. Histories, subscriptions, admin
// pages and custom routes all read through it, by way of Engine::store and Engine::log.
namespace daybook::erasure::internal {

// Returns a stream's first revision that is served as it is stored. Thread safety: one thread at a time.
using Cutoffs = std::function<absl::StatusOr<Revision>(std::string_view stream)>;
enum class ReadOf : bool { kStream, kLog };
// Returns cutoffs that cover every erasing event that was durable at the call. Thread safety: any thread.
using NewCutoffs = std::function<absl::StatusOr<Cutoffs>(ReadOf)>;

// Returns an event without the values that an erasure of its stream removes.
absl::StatusOr<store::internal::EventReplacement> AsRewritten(const Rules& rules, const store::EventView& event);

// Returns a view of `log` whose cursors show events before their cutoffs as a sweep would rewrite them, and which has
// no snapshots of them. An event that a sweep cannot rewrite is empty. The log and the rules outlive the view.
std::unique_ptr<store::EventStore> NewFilteredLog(store::EventStore& log, const Rules& rules, NewCutoffs new_cutoffs);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_FILTERED_LOG_H_
