#ifndef DAYBOOK_BENCH_SCENARIOS_COMMAND_SIDE_H_
#define DAYBOOK_BENCH_SCENARIOS_COMMAND_SIDE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "harness/closed_loop.h"
#include "scenarios/notes.h"

namespace daybook::bench {

struct CommandSideOptions {
  std::string path;
  std::uint64_t aggregates = kAggregates;
  std::size_t event_bytes = kEventBytes;
};

// A new id for command `i`.
CommandId IdOf(std::uint64_t i);

// Daybook's command side on a partition of its own. Each command adds one event to one aggregate. A command that fails
// ends the program.
class CommandSide {
 public:
  explicit CommandSide(CommandSideOptions options);

  // Sends commands to random aggregates for as long as `duration`.
  LoopResult Run(int in_flight, absl::Duration duration);
  // Sends `count` commands, which reach every aggregate in turn.
  LoopResult Send(std::uint64_t count, int in_flight);

  // The number of events that are stored.
  std::uint64_t events() const { return store_->DurableWatermark().value(); }
  // What the last event consists of: its data, type and envelope.
  std::size_t BytesOfLastEvent() const;

 private:
  void Execute(std::uint64_t number, std::uint64_t aggregate, std::function<void(bool ok)> done);

  const CommandSideOptions options_;
  std::unique_ptr<store::EventStore> store_;
  std::unique_ptr<runtime::Partition> partition_;
  std::optional<runtime::Executor<Notes>> notes_;
  std::uint64_t next_;  // number of the next command; its id was never used in this store
};

}  // namespace daybook::bench

#endif  // DAYBOOK_BENCH_SCENARIOS_COMMAND_SIDE_H_
