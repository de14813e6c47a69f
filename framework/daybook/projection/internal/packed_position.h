#ifndef DAYBOOK_PROJECTION_INTERNAL_PACKED_POSITION_H_
#define DAYBOOK_PROJECTION_INTERNAL_PACKED_POSITION_H_

#include <cstddef>
#include <cstdint>

#include "daybook/core/internal/log_place.h"
#include "daybook/core/strong.h"

// Positions in all logs of a projection, each as one number: see Pack in core/internal/log_place.h. Logs are counted
// from 0.
namespace daybook::projection::internal {

inline Position Pack(std::size_t log, Position position) {
  return Position(daybook::Pack({PartitionId(static_cast<std::uint32_t>(log)), position}));
}
inline std::size_t LogOf(Position packed) { return daybook::Unpack(packed.value()).partition.value(); }
inline Position Unpack(Position packed) { return daybook::Unpack(packed.value()).position; }

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PACKED_POSITION_H_
