#ifndef DAYBOOK_APP_INTERNAL_CREATION_H_
#define DAYBOOK_APP_INTERNAL_CREATION_H_

#include <functional>

#include "daybook/core/stream_id.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/partition.h"

namespace daybook::app::internal {

using ExecuteAttempt = std::function<void(runtime::CommandOptions, runtime::OutcomeHandler)>;

// Executes a command that creates `stream`, whose key is derived from `options.id`.
//
// The stream can exist although the id has no outcome. If this command created it, `done` gets an expired duplicate.
// Otherwise, as when it has come back from a captured database after a restore, the aggregate decides.
void ExecuteCreate(runtime::Partition& partition, StreamId stream, runtime::CommandOptions options,
                   ExecuteAttempt execute, runtime::OutcomeHandler done);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_CREATION_H_
