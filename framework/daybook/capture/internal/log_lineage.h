#ifndef DAYBOOK_CAPTURE_INTERNAL_LOG_LINEAGE_H_
#define DAYBOOK_CAPTURE_INTERNAL_LOG_LINEAGE_H_

#include "absl/status/status.h"
#include "daybook/app/engine.h"
#include "daybook/cdc/internal/gateway.h"
#include "daybook/store/key_value.h"

namespace daybook::capture::internal {

// Compares captured rows with the log that takes their commands. If the log may lack commands that were sent to it,
// the gateway sends everything again. The rows then record the log's timeline and its ends for the next start.
//
// Call it before the gateway's first command. Thread safety: the thread that drives the gateway.
absl::Status ResendIfLogLostEvents(app::Engine& engine, store::KeyValue& rows, cdc::Gateway& gateway);

}  // namespace daybook::capture::internal

#endif  // DAYBOOK_CAPTURE_INTERNAL_LOG_LINEAGE_H_
