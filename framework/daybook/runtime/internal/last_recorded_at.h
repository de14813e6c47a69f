#ifndef DAYBOOK_RUNTIME_INTERNAL_LAST_RECORDED_AT_H_
#define DAYBOOK_RUNTIME_INTERNAL_LAST_RECORDED_AT_H_

#include "absl/status/statusor.h"
#include "daybook/core/timestamp.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// When the last event of a log was recorded: later ones get later times. 0: it has none.
//
// Thread safety: a free function. Errors as EventCursor::Next; kDataLoss: the event's envelope is damaged.
absl::StatusOr<Timestamp> LastRecordedAt(store::EventStore& log);

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_LAST_RECORDED_AT_H_
