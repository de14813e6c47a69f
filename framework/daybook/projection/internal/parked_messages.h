#ifndef DAYBOOK_PROJECTION_INTERNAL_PARKED_MESSAGES_H_
#define DAYBOOK_PROJECTION_INTERNAL_PARKED_MESSAGES_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/projection/read_model.h"

namespace daybook::projection {

// A parked event with its content.
struct ParkedMessage {
  std::string type;  // full name of its message
  std::string data;  // the serialized message
};

// Returns the events of the oldest command that is parked under a key (ParkedKey::key); one of them has failed. The
// result is empty if nothing is parked under the key. It scans all parked events of the read model. kDataLoss: a row is
// damaged. Thread safety: a free function.
absl::StatusOr<std::vector<ParkedMessage>> OldestParked(const ReadModel& model, std::string_view key);

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_INTERNAL_PARKED_MESSAGES_H_
