#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_LOG_SAMPLE_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_LOG_SAMPLE_H_

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

// Calls `each` with up to `runs` runs of 32 events, which are spread evenly from the log's start to its end.
// Thread safety: a free function.
absl::Status SampleLog(store::EventStore& log, std::uint64_t runs,
                       absl::FunctionRef<void(const store::EventView&)> each);

// Calls `each` with the events of one page. Long passes read in pages, because an open cursor would hold up sweeps.
inline constexpr std::uint64_t kLogPageEvents = 2048;
absl::Status ReadLogPage(store::EventStore& log, Position after, absl::FunctionRef<void(const store::EventView&)> each);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_LOG_SAMPLE_H_
