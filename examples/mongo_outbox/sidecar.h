#ifndef DAYBOOK_MONGO_OUTBOX_SIDECAR_H_
#define DAYBOOK_MONGO_OUTBOX_SIDECAR_H_

#include "absl/status/status.h"
#include "mongo_outbox/settings.h"

namespace mongo_outbox {

// Joins the election, and captures and publishes changes while it leads. It retries while MongoDB or Kafka is down.
// Returns OK after SIGTERM or SIGINT, and kDataLoss after it has published the last events of an ended stream.
absl::Status Serve(const Settings& settings);

}  // namespace mongo_outbox

#endif  // DAYBOOK_MONGO_OUTBOX_SIDECAR_H_
