#ifndef DAYBOOK_FORWARDING_INTERNAL_WIRE_H_
#define DAYBOOK_FORWARDING_INTERNAL_WIRE_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/internal/command_transport.h"

namespace daybook::v1 {
class ForwardedAnswer;
class ForwardedCommand;
}  // namespace daybook::v1

namespace daybook::forwarding {

// Commands and answers as they travel between instances. A deadline travels as the time that is left until then, since
// the instances' clocks differ.
//
//   ToWire(message, now, wire);
//   DAYBOOK_ASSIGN_OR_RETURN(runtime::CommandMessage read, FromWire(wire, now));
//
// Thread safety: free functions.
void ToWire(const runtime::CommandMessage& command, absl::Time now, v1::ForwardedCommand& wire);
// kInvalidArgument, naming the field.
absl::StatusOr<runtime::CommandMessage> FromWire(const v1::ForwardedCommand& wire, absl::Time now);

void ToWire(const absl::StatusOr<runtime::CommandOutcome>& outcome, v1::ForwardedAnswer& wire);
// What the leader has answered to the command `id`. kDataLoss: it cannot be read.
absl::StatusOr<runtime::CommandOutcome> FromWire(const v1::ForwardedAnswer& wire, CommandId id);

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_WIRE_H_
