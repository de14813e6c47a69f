#ifndef DAYBOOK_TOPICS_INTERNAL_QUERY_REMOTE_WRITES_H_
#define DAYBOOK_TOPICS_INTERNAL_QUERY_REMOTE_WRITES_H_

#include <cstddef>

#include "absl/status/status.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/topics/internal/query/command_service_watch.h"
#include "daybook/topics/internal/query/query_role.h"

namespace daybook::topics::internal {

// Makes the engine that `options` will open forward its commands to the instances that `watch` chooses. If `watch` is
// null, commands and reads of the log fail with NotServedHere().
//
// The host must keep the engine, and `watch` must outlive it. kInvalidArgument: a TLS file cannot be used.
absl::Status ConfigureRemoteWrites(const QueryRoleOptions& role, std::size_t partitions,
                                   const CommandServiceWatch* watch, app::EngineOptions& options, app::Host& host);

// kUnimplemented, reason NOT_SERVED_HERE.
absl::Status NotServedHere();

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_QUERY_REMOTE_WRITES_H_
