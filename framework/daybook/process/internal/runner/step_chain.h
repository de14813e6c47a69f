#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_STEP_CHAIN_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_STEP_CHAIN_H_

#include <cstdint>
#include <string>

#include "daybook/base/clock.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/core/process_manager.h"
#include "daybook/core/stream_id.h"
#include "daybook/process/internal/step_code.h"
#include "daybook/runtime/internal/aggregate_ops.h"
#include "daybook/runtime/internal/follow_ups.h"
#include "daybook/runtime/partition.h"
#include "daybook/v1/process.pb.h"

// A chain is the step that handles an input, the commands that it sends to its own partition, and the steps that handle
// their outcomes. It is stored as one ProcessAdvanced, after the events of those commands.
//
// Invariants:
//   1. Before a command is executed, the chain so far is known to be storable.
//   2. A command is finished in the chain, or is stored as waiting. If a waiting command has been executed, its outcome
//      is stored, so the runner's retry is a duplicate.
//   3. A call is stored, and so is made, even if the next step would cancel it. That step is left to the runner.
namespace daybook::process::internal {

// What the chains of one process manager need. The pointers outlive the last chain.
struct ChainSetup {
  std::string category;
  StepCode code;
  const runtime::internal::AggregateOps* ops = nullptr;  // of the ProcessAggregate
  const runtime::Partition* partition = nullptr;         // that the router's executors use
  std::uint32_t partitions = 1;
  const bus::CommandRouter* router = nullptr;
  const Clock* clock = nullptr;
  runtime::internal::StateCopies* copies = nullptr;  // of the aggregates whose events have caused calls
};

struct ChainInput {
  const InputSlot& event;
  const InputOrigin& origin;
  Route::Verb verb;
  const StreamId& stream;  // of the process instance
  runtime::internal::OpenChunk::State process;
};

const v1::ProcessState& ProcessIn(const runtime::internal::OpenChunk::State& state);

// Runs a chain. Returns false, and has changed nothing, if the input must be left to the runner.
bool RunChain(const ChainSetup& setup, const ChainInput& input, runtime::internal::OpenChunk& chunk);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_STEP_CHAIN_H_
