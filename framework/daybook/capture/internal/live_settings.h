#ifndef DAYBOOK_CAPTURE_INTERNAL_LIVE_SETTINGS_H_
#define DAYBOOK_CAPTURE_INTERNAL_LIVE_SETTINGS_H_

#include "absl/status/statusor.h"
#include "daybook/capture/internal/database.h"
#include "daybook/capture/internal/live_gateway.h"
#include "daybook/capture/internal/missing_rows.h"

namespace daybook::capture {

// The settings of every process that reads live topics: sources, kafka_connect, heartbeat_timeout, forget_positions and
// missing_history. A program that calls this has them. Without --sources there are none in the result.
//
// kInvalidArgument: a setting that makes no sense; the message names it.
absl::StatusOr<LiveGatewayOptions> ReadLiveSettings(const Database& database);

// The setting missing_rows, likewise.
absl::StatusOr<MissingRowsAction> ReadMissingRowsAction();

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_LIVE_SETTINGS_H_
