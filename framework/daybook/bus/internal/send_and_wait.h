#ifndef DAYBOOK_BUS_INTERNAL_SEND_AND_WAIT_H_
#define DAYBOOK_BUS_INTERNAL_SEND_AND_WAIT_H_

#include <span>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/record.h"

namespace daybook::bus {

// Sends a few records with a producer of their own, and returns when all of them are safe on their topics: for what
// people ask for, not for a stream.
//
//   DAYBOOK_RETURN_IF_ERROR(SendAndWait(bus, "forget", {&record, 1}, absl::Minutes(1)));
//
// `name` is the producer's. After an error, some of the records may be there. Errors as Producer::Send and
// DeliveryHandler. Thread safety: a free function.
absl::Status SendAndWait(Bus& bus, const std::string& name, std::span<const OutgoingRecord> records,
                         absl::Duration timeout);

}  // namespace daybook::bus

#endif  // DAYBOOK_BUS_INTERNAL_SEND_AND_WAIT_H_
