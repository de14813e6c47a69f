#ifndef DAYBOOK_PROJECTION_INTERNAL_PARKED_H_
#define DAYBOOK_PROJECTION_INTERNAL_PARKED_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/core/timestamp.h"

// An event that a projection fails to apply is parked, together with all later events of the same key. Parked events
// are stored with the read model's rows until they are applied or dropped. Thread safety: these are value types.
namespace daybook::projection {

// The parked events of one key: the event that failed, and the events queued behind it.
struct ParkedKey {
  std::string key;                       // P::ParkingKey; by default the stream, "account/7"
  std::uint64_t events = 0;              // including the event that failed
  Position first;                        // position of the oldest event
  std::optional<Timestamp> recorded_at;  // time of the oldest event; nullopt if its envelope is damaged
  std::string why;                       // why it failed, and where
  PartitionId partition;                 // the partition that `first` refers to
};

// The totals of a projection's parked events.
struct ParkedCount {
  std::uint64_t events = 0;
  std::uint64_t keys = 0;
  std::optional<Timestamp> oldest;  // when the oldest event was recorded
};

// What to do with the parked events of a key. kSkip and kDrop never discard an erasure: they retry it.
enum class Unpark {
  kRetry,  // applies them in order, up to the first that fails again
  kSkip,   // drops the events of the failing command, then continues like kRetry
  kDrop,   // drops all of them for good
};

// The result of retrying, skipping or dropping parked events.
struct Unparked {
  std::uint64_t applied = 0;  // events
  std::uint64_t dropped = 0;
  std::uint64_t parked = 0;  // events of the requested keys that are still parked
  std::string why;           // the error of the last event that failed again; "" if none did
};
using UnparkedHandler = absl::AnyInvocable<void(absl::StatusOr<Unparked>)>;

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_INTERNAL_PARKED_H_
