#include "daybook/runtime/internal/placement.h"

#include <cstdint>
#include <optional>

#include "absl/strings/numbers.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/runtime/internal/aggregate_ops.h"

namespace daybook::runtime {
namespace {

std::optional<std::uint32_t> PinnedPartitionOf(std::string_view value) {
  using daybook::internal::kPinnedPrefix;
  std::uint32_t number = 0;
  if (!value.starts_with(kPinnedPrefix) || !absl::SimpleAtoi(ToAbsl(value.substr(kPinnedPrefix.size())), &number))
    return std::nullopt;
  return number;
}

}  // namespace

absl::StatusOr<PartitionId> PartitionOf(const StreamId& stream, const Placement& placement, std::size_t partitions) {
  std::string placed_by;
  std::string_view key = stream.key();
  if (placement.key_of != nullptr) {
    DAYBOOK_RETURN_IF_ERROR(internal::GuardUserCode("PlacementOf", [&] { placed_by = placement.key_of(key); }));
    key = placed_by;
    if (const auto pinned = PinnedPartitionOf(key))
      return PartitionId(static_cast<std::uint32_t>(*pinned % partitions));
  }
  return PartitionId((Murmur2(key) & 0x7fffffffU) % static_cast<std::uint32_t>(partitions));
}

}  // namespace daybook::runtime
