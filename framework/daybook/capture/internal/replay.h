#ifndef DAYBOOK_CAPTURE_INTERNAL_REPLAY_H_
#define DAYBOOK_CAPTURE_INTERNAL_REPLAY_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/capture/internal/database.h"

namespace daybook::capture {

// Puts records on the source's replay topic, which is created if it does not exist, and returns when they are safe
// there. Every gateway takes them in. They name no topic. After an error, some may have been sent.
absl::Status SendToReplay(bus::Bus& bus, const Source& source, std::vector<bus::OutgoingRecord> records,
                          absl::Duration timeout);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_REPLAY_H_
