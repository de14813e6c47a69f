#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_CONVERSION_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_CONVERSION_H_

#include <string>

#include "absl/status/status.h"
#include "daybook/store/event_store.h"
#include "daybook/subscriptions/internal/catalog.h"
#include "daybook/subscriptions/internal/state_cache.h"

namespace daybook::subscriptions::internal {

// Upcasts an event of `log`, and maps it to a public event if its aggregate has them. `type` is empty afterwards if the
// event is private. kNotFound: its stream has an event of an unknown type. kInternal: user code threw.
//
// Thread safety: a free function.
absl::Status ConvertEvent(const store::EventView& event, const Catalog::Aggregate& aggregate, StateCache& states,
                          store::EventStore& log, std::string& type, std::string& data);

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_CONVERSION_H_
