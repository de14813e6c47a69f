#ifndef DAYBOOK_TOPICS_INTERNAL_REMOTE_WRITES_H_
#define DAYBOOK_TOPICS_INTERNAL_REMOTE_WRITES_H_

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/topics/internal/followed_history.h"
#include "daybook/topics/internal/writes_settings.h"

namespace daybook::topics::internal {

// Makes the engine that `options` will open forward its commands to the command service, which need not be running. A
// command waits `timeout` for it. Without an address, commands and reads of the log fail with NotServedHere().
//
// The host must keep the engine. `history` must outlive it, and gets the command service's timelines before each
// response is used. kInvalidArgument: a TLS file cannot be used.
absl::Status ConfigureRemoteWrites(const WritesSettings& settings, absl::Duration timeout, FollowedHistory& history,
                                   app::EngineOptions& options, app::Host& host);

// kUnimplemented, reason NOT_SERVED_HERE.
absl::Status NotServedHere();

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_REMOTE_WRITES_H_
