#ifndef DAYBOOK_RUNTIME_INTERNAL_PLACEMENT_H_
#define DAYBOOK_RUNTIME_INTERNAL_PLACEMENT_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/stream_id.h"
#include "daybook/core/strong.h"

namespace daybook::runtime {

// Describes how the streams of one category are assigned to partitions. Thread safety: a value type.
struct Placement {
  // Maps a stream's key to its partitioning key. If it is null, the stream's key is used.
  std::string (*key_of)(std::string_view key) = nullptr;
  bool has_tags = false;  // whether Decide looks up this category's events by tag
};

template <Aggregate A>
Placement PlacementOf() {
  return {kHasPlacement<A> ? &daybook::internal::PlacementOf<A> : nullptr, kHasTags<A>};
}

// Returns the partition that holds a stream, out of `partitions`. kInternal: PlacementOf threw.
absl::StatusOr<PartitionId> PartitionOf(const StreamId& stream, const Placement& placement, std::size_t partitions);

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_PLACEMENT_H_
