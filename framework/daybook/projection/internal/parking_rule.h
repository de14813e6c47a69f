#ifndef DAYBOOK_PROJECTION_INTERNAL_PARKING_RULE_H_
#define DAYBOOK_PROJECTION_INTERNAL_PARKING_RULE_H_

#include <cstdint>

#include "daybook/projection/internal/parked.h"

// What an operator's request does with a key's parked commands, in every kind of read model.
// Thread safety: value types and a pure function.
namespace daybook::projection::internal {

struct ParkedCommand {
  bool has_failed = false;  // otherwise it only waits behind another
  bool erases = false;
};

enum class Fate : std::uint8_t { kRetry, kDrop };

// The caller retries a key's commands in order, up to the first that fails again.
constexpr Fate FateOf(ParkedCommand command, Unpark how) {
  // Without its erasing event, a row would keep personal values, and the erasure would count as finished.
  if (how == Unpark::kRetry || command.erases) return Fate::kRetry;
  return how == Unpark::kSkip && !command.has_failed ? Fate::kRetry : Fate::kDrop;
}

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PARKING_RULE_H_
