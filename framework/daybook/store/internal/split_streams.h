#ifndef DAYBOOK_STORE_INTERNAL_SPLIT_STREAMS_H_
#define DAYBOOK_STORE_INTERNAL_SPLIT_STREAMS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::store::internal {

// The input position in which a log records its last placement check. It is void in a log with other streams.
inline constexpr char kPlacementSource[] = "daybook.placement";

// Returns whether the event starts a stream that belongs in one partition. A process manager declares itself in each.
bool StartsPlacedStream(const EventView& event);

// Calls `each` with the cursor's events, until it returns false.
absl::Status ForEachEvent(EventCursor& cursor, absl::FunctionRef<bool(const EventView&)> each);

// A stream is split if it has a branch in several partitions. A changed PlacementOf could cause that up to release
// 0.4.0.
// For each such stream, this has the number of events by partition.
using SplitStreams = std::map<std::string, std::map<std::size_t, std::uint64_t>, std::less<>>;

// `read` returns all events of a partition, or null if its log is missing. It takes 8 bytes for each stream.
// Thread safety: a free function.
absl::StatusOr<SplitStreams> FindSplitStreams(
    std::size_t partitions, absl::FunctionRef<std::unique_ptr<EventCursor>(std::size_t partition)> read);

// "item/7 is split: partition 0 has 3 events, partition 2 has 1 event"
std::string DescribeSplit(const SplitStreams::value_type& split);

inline constexpr char kSplitAdvice[] =
    "Choose one branch of each split stream, and copy the data with the service's --relocate_from and --keep_branches "
    "(docs/guides/changes.md)";

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_SPLIT_STREAMS_H_
