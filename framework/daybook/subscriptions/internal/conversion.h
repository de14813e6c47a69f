#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_CONVERSION_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_CONVERSION_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/store/event_store.h"
#include "daybook/subscriptions/internal/catalog.h"
#include "daybook/subscriptions/internal/state_cache.h"

namespace daybook::subscriptions::internal {

struct ConvertedEvent {
  std::uint32_t part = 0;  // its number within a split event, where private parts count too
  std::string type;
  std::string data;
};

// Upcasts an event of `log`, and maps the results to public events if its aggregate has them. Private events are left
// out. kNotFound: its stream has an event of an unknown type. kInternal: user code threw. `read_in` is as for
// StateCache::After.
//
// Thread safety: a free function.
absl::StatusOr<std::vector<ConvertedEvent>> ConvertEvent(const store::EventView& event,
                                                         const Catalog::Aggregate& aggregate, StateCache& states,
                                                         store::EventStore& log,
                                                         std::optional<std::uint64_t> read_in = std::nullopt);

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_CONVERSION_H_
