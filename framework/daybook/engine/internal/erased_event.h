#ifndef DAYBOOK_ENGINE_INTERNAL_ERASED_EVENT_H_
#define DAYBOOK_ENGINE_INTERNAL_ERASED_EVENT_H_

#include <memory>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/store/event_store.h"
#include "daybook/store/rocks/internal/log_rewrite.h"

// What an erasure makes of one event. Thread safety: any thread.
namespace daybook::app::internal {

// Returns the events that a stored event is read as today.
absl::StatusOr<std::vector<std::unique_ptr<Message>>> DecodeParts(const AggregatePart& aggregate, std::string_view type,
                                                                  std::string_view data);

// Returns a stored event without its personal fields. An event of an old type is upcast first, because the upcaster
// may drop personal fields that were never marked. A type that is split stays one event, and needs its own marks:
// kFailedPrecondition if its parts would still have personal values.
absl::StatusOr<store::internal::EventReplacement> WithoutPersonalData(const AggregatePart& aggregate,
                                                                      const store::EventView& event);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_ERASED_EVENT_H_
