#ifndef DAYBOOK_CAPTURE_CAPTURE_H_
#define DAYBOOK_CAPTURE_CAPTURE_H_

#include <memory>

#include "daybook/app/extension.h"
#include "daybook/capture/internal/database.h"

namespace daybook::capture {

// Adds change data capture to an App: changes in the database become commands for the app's aggregates.
//
//   app.With(capture::Capture(Shop()));
//
// The program then has settings for live topics (--sources, --kafka_brokers …) and for recorded changes (--records,
// --instance). With --gateway_only, the process is only a gateway, which publishes the commands to topics.
// docs/guides/change-data-capture.md explains them. `database` must outlive the app.
std::unique_ptr<app::Extension> Capture(const Database& database);

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_CAPTURE_H_
