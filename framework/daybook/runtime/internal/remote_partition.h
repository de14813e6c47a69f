#ifndef DAYBOOK_RUNTIME_INTERNAL_REMOTE_PARTITION_H_
#define DAYBOOK_RUNTIME_INTERNAL_REMOTE_PARTITION_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/runtime/internal/command_transport.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::runtime {

// The process that decides the commands.
struct RemoteLeader {
  std::string address;
  std::function<absl::Status()> health;        // OK, or why commands are refused at once. Called from any thread
  absl::Duration timeout = absl::Seconds(10);  // how long a command waits for it, unless its deadline is earlier
  // Replaces `address` if the process can change. Commands in flight are then sent again. Called from any thread.
  std::function<std::string()> current_address = nullptr;
};

// A partition for executors whose commands are all decided by one other process. If the connection breaks, a command is
// sent again under the same id, as by ForwardingPartition.
//
//   auto partition = NewRemotePartition(options, {.address = "10.0.0.2:7000", .health = health}, copy, *links);
//   Executor<Payee> payees(*partition);
//
// `store` reads the leader's log. Store and transport are needed until Stop returns. The destructor waits until the
// transport has answered every call.
//
// Thread safety: as Partition.
// Invariants, besides those of ForwardingPartition:
//   1. The commands of one aggregate are sent one at a time, so none overtakes one that has to be sent again.
//   2. Submit never waits for the network: conditions that need the state run on the partition's own thread.
std::unique_ptr<Partition> NewRemotePartition(const PartitionOptions& options, RemoteLeader leader,
                                              store::EventStore& store, CommandTransport& transport);

}  // namespace daybook::runtime

#endif  // DAYBOOK_RUNTIME_INTERNAL_REMOTE_PARTITION_H_
