#ifndef DAYBOOK_BUS_INTERNAL_STORED_EVENTS_H_
#define DAYBOOK_BUS_INTERNAL_STORED_EVENTS_H_

#include <string>

#include "absl/status/status.h"
#include "daybook/base/reason.h"

namespace daybook::bus::internal {

// The refusal for readers that need the stored events. `holder` names a topic or an aggregate.
// Thread safety: a free function.
inline absl::Status PublicEventsOnly(const std::string& holder) {
  return WithReason(absl::FailedPreconditionError(
                        holder + " has public events, so the topics lack the stored ones. Run query "
                                 "services with --events_from=command_side, and restore a lost log from a backup"),
                    "PUBLIC_EVENTS_ONLY");
}

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_STORED_EVENTS_H_
