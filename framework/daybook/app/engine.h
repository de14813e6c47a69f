#ifndef DAYBOOK_APP_ENGINE_H_
#define DAYBOOK_APP_ENGINE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/app/internal/engine_hooks.h"
#include "daybook/app/internal/history.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/internal/shared_log.h"
#include "daybook/base/clock.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/projection/internal/shown.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/internal/rocks_checkpoint.h"

namespace daybook::app {

namespace internal {
class EngineCore;
}  // namespace internal

// The events of a log that another process holds, as in a query service.
//
// An engine with such sources stores only read models, and runs no process managers. EngineOptions::shared_log must be
// set: it is opened without stores, and forwards or refuses the commands. The supplier of the sources also passes the
// log's timelines to History::Follow.
struct ExternalEvents {
  // One for each partition of the shared log; empty = the engine holds the log. They must outlive the engine.
  std::vector<projection::EventSource*> sources = {};
  // Encrypts list cursors, instead of the secret in the log. Processes with the same secret accept each other's
  // cursors. "" = a random secret.
  std::string cursor_secret = {};
  // Called when the data directory exists, before the read models are opened. An error prevents the start. May be
  // empty.
  std::function<absl::Status(const DataDirectory&)> prepare_directory = {};
  // Returns OK once the API may serve requests. May be empty.
  std::function<absl::Status()> opens_when = {};
  // Unless it is OK, this is the response to every write.
  absl::Status write_refusal = {};
};

struct EngineOptions {
  std::string data_dir;     // holds events/0 and read-models; "" = in memory, for tests
  bool must_exist = false;  // refuse a directory without a store
  bool needs_init = false;  // refuse a directory without a log, as a service does until --init has run
  // The number of logs, each with its own command thread (runtime/internal/partition_set.h). Fixed once there is data.
  std::size_t partitions = 1;
  // Set if several instances share the log. `partitions` is then ignored, and the data directory holds a replica.
  std::shared_ptr<SharedLog> shared_log;
  absl::Duration outcome_retention = absl::Hours(168);
  projection::ShownHandler on_shown;  // see projection/internal/shown.h; may be empty
  const Clock* clock = &Clock::System();
  UuidSource* ids = &UuidSource::System();
  // Limits for the queue, batches and cache. The fields above override its retention, clock and ids. Several partitions
  // divide the sizes of the cache and the spill file among them. The spill file is in data_dir by default.
  runtime::PartitionOptions partition;
  ExternalEvents external_events = {};
  // The full names of fields, enum values and event types whose change may misread stored events.
  std::vector<std::string> accept_schema_changes = {};
  double process_inline_share = 1;  // see ProcessRunnerOptions
  // Memory for the heads of streams (store/rocks/rocks_event_store.h). Several partitions divide it among them.
  std::size_t stream_directory_bytes_max = std::size_t{256} << 20;
  // The categories whose events, and those whose states, have a topic. A command fails with EVENT_TOO_LARGE if one of
  // these would exceed 900,000 bytes. topics::Kafka sets both.
  std::vector<std::string> published_events = {};
  std::vector<std::string> published_states = {};
  // Memory for recently read blocks of the read models.
  std::size_t read_model_cache_bytes_max = std::size_t{64} << 20;
  internal::EngineHooks hooks = {};  // internal to the framework
};

// A service's log, aggregates, read models and process managers, without any server. App::Open creates it.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto engine, app.Open({.data_dir = "/var/lib/payee"}));
//   engine->executor<Payee>().Execute(id, command, options, done);
//   engine->models().WhenReached("directory.v1", position, absl::Seconds(2), shown);
//
// Thread safety: call Open and Stop from one thread, and everything else from any thread.
class Engine {
 public:
  // Calls Stop without a grace period.
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // If the log is shared, hands this instance's partitions over to the other instances. It still accepts commands.
  void Leave();
  // Stops the process managers, rejects new commands, gives queued commands `grace` to finish, and stops the read
  // models. Idempotent.
  void Stop(absl::Duration grace);

  const DataDirectory& directory() const;
  // Returns whether other instances also write to the log. Each of them then runs the same code as this one.
  bool is_shared() const;
  // Returns whether this process stores the events of all partitions. A query service does not, and neither does an
  // instance with --copies.
  bool has_whole_log() const;
  // With --copies, returns kUnavailable (reason PARTITION_UNAVAILABLE) while no replica of some partition responds.
  absl::Status CheckPartitions() const;
  // Returns the log. With several partitions, this is a read-only view of all streams. With erasure::Sweep, its cursors
  // and snapshots omit erased values. Subscribe does not: like a projection, a follower must handle erasing events.
  store::EventStore& store();
  // Like store(), for one partition.
  store::EventStore& log(PartitionId partition);
  store::KeyValue& read_models();
  // Returns all stores in the data directory; none if the engine is in memory.
  std::vector<store::OpenStore> stores() const;
  // Returns the partition that accepts the commands of all aggregates.
  runtime::Partition& partition();
  // Returns the individual partitions, indexed by number. Their stores have erased values until a sweep.
  const std::vector<runtime::Partition*>& partitions() const;
  // Issues and checks the ETags and consistency tokens of this log.
  History& history();
  // Returns OK, or kFailedPrecondition (reason HISTORY_CONFLICT) if the read models have changes that the log lacks.
  // All commands are then refused, and the message tells the operator what to do.
  const absl::Status& conflict() const;
  // Returns OK while commands are executed, and otherwise the cause, for operators.
  absl::Status CommandsReadiness() const;
  // Returns whether history() may still start a new timeline, because the log is not known to continue the last run.
  bool may_fork() const;
  // Returns the current end of each log. With external events, it is the last position that is known here.
  LogPlaces LogEnds() const;
  // Looks up a command's stored outcome. kNotFound: the partition does not exist, or has no outcome for this id.
  absl::StatusOr<runtime::CommandOutcome> FindOutcome(PartitionId partition, CommandId id);
  projection::ProjectionRunner& models();
  // Returns the process runner, for AnswerCalls and Status. It has already been started.
  process::ProcessRunner& processes();
  const process::ProcessRunner& processes() const;

  // Returns an aggregate's executor. Precondition (checked): the service has this aggregate.
  template <Aggregate A>
  runtime::Executor<A>& executor() {
    return static_cast<internal::CommandHandlerOf<A>&>(command_handler(A::kCategory)).executor();
  }
  // Returns the router that dispatches any command of the service's aggregates by its type.
  const bus::CommandRouter& router() const;

  // Returns OK if the read model can be served. Otherwise returns kUnavailable, with the reason CATCHING_UP while it
  // catches up after a start, READ_MODEL_STOPPED once it has stopped and lacks changes, PARTITION_UNAVAILABLE or
  // ERASURES_MISSING.
  absl::Status CheckModel(std::string_view name);
  // Call it before you serve data that does not come from store(), a checked read model or Executor::Load.
  // kUnavailable (reason ERASURES_MISSING): a restore has undone an erasure.
  absl::Status CheckReads() const;
  // Like CheckReads, for data that comes from one stream.
  absl::Status CheckStream(const StreamId& stream) const;

 private:
  friend class internal::EngineCore;

  explicit Engine(std::unique_ptr<internal::EngineCore> core);
  internal::CommandHandler& command_handler(std::string_view category);

  const std::unique_ptr<internal::EngineCore> core_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_ENGINE_H_
