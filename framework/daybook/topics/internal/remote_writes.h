#ifndef DAYBOOK_TOPICS_INTERNAL_REMOTE_WRITES_H_
#define DAYBOOK_TOPICS_INTERNAL_REMOTE_WRITES_H_

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/app.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/topics/internal/followed_history.h"
#include "daybook/topics/internal/writes_settings.h"

namespace daybook::topics::internal {

// Opens the app's aggregates on the log of the command service, which need not run yet. A command waits `timeout` for
// it. The host keeps the engine, and stops it. `history` outlives the engine. It gets the command service's timelines
// before each response is used. kInvalidArgument: a TLS file cannot be used.
absl::StatusOr<app::Engine*> StartRemoteWrites(const WritesSettings& settings, absl::Duration timeout, const App& app,
                                               FollowedHistory& history, app::Host& host);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_REMOTE_WRITES_H_
