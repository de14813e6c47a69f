#ifndef DAYBOOK_CORE_INTERNAL_LOG_PLACE_H_
#define DAYBOOK_CORE_INTERNAL_LOG_PLACE_H_

#include <algorithm>
#include <cstdint>
#include <vector>

#include "daybook/core/strong.h"

namespace daybook {

// A position in the log of one partition. Thread safety: a value type.
struct LogPlace {
  PartitionId partition;
  Position position;

  friend bool operator==(const LogPlace&, const LogPlace&) = default;
};

// Packs a place into one number: the partition in the upper 16 bits, and the position in the rest. In partition 0, the
// result equals the position.
constexpr std::uint64_t Pack(const LogPlace& place) {
  return std::uint64_t{place.partition.value()} << 48 | place.position.value();
}
constexpr LogPlace Unpack(std::uint64_t packed) {
  return {PartitionId(static_cast<std::uint32_t>(packed >> 48)), Position(packed & 0xffff'ffff'ffff)};
}

// Positions in several logs: at most one per partition, sorted by partition.
using LogPlaces = std::vector<LogPlace>;

// Raises the partition's position in `places` to `place`, or adds `place` if the partition has no entry.
inline void RaiseTo(const LogPlace& place, LogPlaces& places) {
  const auto at =
      std::find_if(places.begin(), places.end(), [&](const LogPlace& one) { return one.partition >= place.partition; });
  if (at == places.end() || at->partition != place.partition) {
    places.insert(at, place);
  } else {
    at->position = std::max(at->position, place.position);
  }
}

}  // namespace daybook

#endif  // DAYBOOK_CORE_INTERNAL_LOG_PLACE_H_
