#ifndef DAYBOOK_APP_KEY_REUSE_H_
#define DAYBOOK_APP_KEY_REUSE_H_

#include <functional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "daybook/core/stream_id.h"
#include "daybook/runtime/command.h"
#include "daybook/runtime/partition.h"

// A key gives a command id (CommandIdOfKey), from which the id of a new resource is derived. Once the outcome has
// expired, the key counts as new, but that resource id is taken. The key then stands for the next command id of a fixed
// sequence, so retries agree on it, on every instance and after a restore.
//
// A resource that another command has stored, such as one that came back from a captured database after a restore, uses
// up its command id only when it is older than the outcome retention. Until then, the aggregate decides.
//
// Thread safety: free functions.
namespace daybook::app {

// Executes a command that creates an aggregate, under the first id of its key's sequence that has not expired.
// `options.id` is the key's. `execute` is called at least once, and again from a handler for each expired id.
//
//   ExecuteCreate(engine.partition(), options, StreamOf,
//                 [&payees, command](const StreamId& stream, CommandOptions options, OutcomeHandler done) {
//                   payees.Execute(stream.key(), command, std::move(options), std::move(done));
//                 },
//                 std::move(done));
void ExecuteCreate(runtime::Partition& partition, runtime::CommandOptions options,
                   std::function<StreamId(CommandId)> stream_of,
                   std::function<void(const StreamId&, runtime::CommandOptions, runtime::OutcomeHandler)> execute,
                   runtime::OutcomeHandler done);

// The id for a command that adds a part to `stream`: the first of the sequence of `id` that has not expired. `part_of`
// returns the id of the part, as the events contain it. It reads the whole stream. Errors as the store's.
absl::StatusOr<CommandId> UnexpiredCommandId(runtime::Partition& partition, const StreamId& stream, CommandId id,
                                             absl::FunctionRef<std::string(CommandId)> part_of);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_KEY_REUSE_H_
