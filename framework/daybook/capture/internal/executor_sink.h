#ifndef DAYBOOK_CAPTURE_INTERNAL_EXECUTOR_SINK_H_
#define DAYBOOK_CAPTURE_INTERNAL_EXECUTOR_SINK_H_

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/capture/internal/database.h"
#include "daybook/capture/internal/transaction_traces.h"
#include "daybook/cdc/internal/command_sink.h"

namespace daybook::capture {

// Joins a gateway to the aggregates of this process: what it publishes is executed here.
//
//   ExecutorSink sink(engine->router(), database.actor());
//   auto gateway = InstanceGateway::Open(options, kv.get(), &sink);
//
// Thread safety: as CommandSink. The router outlives it.
// Invariants: a command is acknowledged once its outcome is durable. A rejection or an unknown type is an error, so
// that the gateway keeps the command as a dead letter.
class ExecutorSink : public cdc::CommandSink {
 public:
  // `owner_of`: as Database::owners gives it.
  ExecutorSink(const bus::CommandRouter& router, std::string actor, Database::OwnerOf owner_of = nullptr)
      : router_(router), actor_(std::move(actor)), owner_of_(std::move(owner_of)), traces_(actor_) {}

  absl::Status Publish(const cdc::Command& command, Done done) override;

 private:
  const bus::CommandRouter& router_;
  const std::string actor_;
  const Database::OwnerOf owner_of_;  // may be empty
  TransactionTraces traces_;
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_EXECUTOR_SINK_H_
