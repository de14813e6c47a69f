#include "daybook/engine/internal/upgrade/log_sample.h"

#include <algorithm>

#include "daybook/base/status.h"
#include "daybook/store/internal/split_streams.h"

namespace daybook::app::internal {

absl::Status SampleLog(store::EventStore& log, std::uint64_t runs,
                       absl::FunctionRef<void(const store::EventView&)> each) {
  constexpr std::uint64_t kRunEvents = 32;
  const std::uint64_t end = log.DurableWatermark().value();
  const std::uint64_t last_start = end - std::min(end, kRunEvents);
  std::uint64_t passed = 0;
  for (std::uint64_t run = 0; run < runs && passed < end; ++run) {
    const std::uint64_t after = std::max(passed, run == 0 ? 0 : last_start * run / (runs - 1));
    passed = after + kRunEvents;
    DAYBOOK_RETURN_IF_ERROR(
        store::internal::ForEachEvent(*log.ReadAll(Position(after + 1)), [&](const store::EventView& event) {
          each(event);
          return event.position.value() < passed;
        }));
  }
  return absl::OkStatus();
}

absl::Status ReadLogPage(store::EventStore& log, Position after,
                         absl::FunctionRef<void(const store::EventView&)> each) {
  return store::internal::ForEachEvent(*log.ReadAll(after.Next()), [&](const store::EventView& event) {
    each(event);
    return event.position < after.Plus(kLogPageEvents);
  });
}

}  // namespace daybook::app::internal
