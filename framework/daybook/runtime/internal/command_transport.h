#ifndef DAYBOOK_RUNTIME_INTERNAL_COMMAND_TRANSPORT_H_
#define DAYBOOK_RUNTIME_INTERNAL_COMMAND_TRANSPORT_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/core/stream_id.h"
#include "daybook/runtime/command.h"

namespace daybook::runtime {

// A command as bytes, on its way to another instance.
struct CommandMessage {
  StreamId stream;
  std::string type;        // full name of the protobuf message
  std::string payload;     // the message, serialised
  CommandOptions options;  // without `admits` and `input`, which cannot travel
};

// Takes commands to other instances (forwarding/internal/command_links.h).
//
// Thread safety: every method from any thread.
class CommandTransport {
 public:
  virtual ~CommandTransport() = default;

  // Has the instance at `address` carry out a command, and calls `done` exactly once with its answer. It returns at
  // once. Commands of one thread to one address arrive in their order.
  //   kUnavailable, LINK_BROKEN   the connection failed: the command may have been carried out
  virtual void Execute(const std::string& address, CommandMessage command, OutcomeHandler done) = 0;
};

// An outcome as bytes, and back: a daybook.v1.Outcome. kDataLoss: the bytes are damaged.
//
// Thread safety: free functions.
std::string SerializeOutcome(const CommandOutcome& outcome);
absl::StatusOr<CommandOutcome> ParseOutcome(CommandId id, PartitionId partition, std::string_view bytes);

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_COMMAND_TRANSPORT_H_
