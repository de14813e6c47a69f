#ifndef DAYBOOK_APP_ENGINE_H_
#define DAYBOOK_APP_ENGINE_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/data_directory.h"
#include "daybook/app/history.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/app/shared_log.h"
#include "daybook/base/clock.h"
#include "daybook/base/uuid_source.h"
#include "daybook/bus/command_router.h"
#include "daybook/core/aggregate.h"
#include "daybook/core/log_place.h"
#include "daybook/process/process_runner.h"
#include "daybook/projection/projector.h"
#include "daybook/projection/shown.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"
#include "daybook/store/rocks/rocks_checkpoint.h"

namespace daybook::app {

struct EngineOptions {
  std::string data_dir;     // holds events/0 and read-models; "" = in memory, for tests
  bool must_exist = false;  // refuse to begin without data
  // Logs, each with a decider of its own (runtime/partition_set.h). Fixed once there is data.
  std::size_t partitions = 1;
  // Set if several instances share the log: `partitions` is then ignored, and the data directory holds a copy.
  std::shared_ptr<SharedLog> shared_log;
  absl::Duration outcome_retention = absl::Hours(168);
  projection::ShownHandler on_shown;  // see projection/shown.h; may be empty
  const Clock* clock = &Clock::System();
  UuidSource* ids = &UuidSource::System();
  // Limits of queue, batches and cache; retention, clock and ids are those above. Several partitions share out the
  // cache.
  runtime::PartitionOptions partition;
};

// A service's log, aggregates, read models and process managers, without edges. App::Open makes one.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto engine, app.Open({.data_dir = "/var/lib/payee"}));
//   engine->executor<Payee>().Execute(id, command, options, done);
//   engine->models().WhenReached("directory.v1", position, absl::Seconds(2), shown);
//
// Thread safety: Open and Stop from one thread; everything else from any thread.
class Engine {
 public:
  // As Stop(zero).
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  // If the log is shared: gives this instance's work to the others, and continues to take commands.
  void Leave();
  // Ends the process managers, refuses new commands, lets those that wait finish within `grace`, and ends the read
  // models. Idempotent.
  void Stop(absl::Duration grace);

  const DataDirectory& directory() const { return directory_; }
  // Whether other instances write to the log, too. Each of them then does what this one does.
  bool is_shared() const { return shared_log_ != nullptr; }
  // The log. Of several partitions: all streams, to read.
  store::EventStore& store() { return partition_->store(); }
  store::KeyValue& read_models() { return *read_models_; }
  // All that it keeps in its directory; nothing if it is in memory.
  std::vector<store::OpenStore> stores() const;
  // Takes the commands of all aggregates.
  runtime::Partition& partition() { return *partition_; }
  // Each partition on its own, by its number.
  const std::vector<runtime::Partition*>& partitions() const { return partitions_; }
  // Issues and checks the ETags and consistency tokens of this log.
  History& history() { return history_; }
  // OK, or kFailedPrecondition (reason HISTORY_CONFLICT): the read models have changes that the log lacks. All commands
  // are then refused, and the message tells an operator what to do.
  const absl::Status& conflict() const { return conflict_; }
  // Where the logs end now.
  LogPlaces LogEnds() const;
  // kNotFound if the partition does not exist, or has no outcome for this id.
  absl::StatusOr<runtime::CommandOutcome> FindOutcome(PartitionId partition, CommandId id);
  projection::ProjectionRunner& models() { return *models_; }
  // For AnswerCalls and Status: it has been started.
  process::ProcessRunner& processes() { return *processes_; }
  const process::ProcessRunner& processes() const { return *processes_; }

  // Precondition (checked): the service has this aggregate.
  template <Aggregate A>
  runtime::Executor<A>& executor() {
    return static_cast<internal::CommanderOf<A>&>(commander(A::kCategory)).executor();
  }
  // Takes every command of the service's aggregates, by its type.
  const bus::CommandRouter& router() const { return router_; }

  // OK if the read model shows everything that it should. kUnavailable: CATCHING_UP while it is built after a start,
  // READ_MODEL_STOPPED once it misses changes.
  absl::Status CheckModel(std::string_view name);

  // For this module: App::Open calls it.
  static absl::StatusOr<std::unique_ptr<Engine>> Open(const internal::ServiceParts& parts, EngineOptions options);
  // For this module. Precondition (checked): the service has such an aggregate.
  internal::Commander& commander(std::string_view category);
  // For this module: the categories of all aggregates.
  std::vector<std::string> categories() const;

 private:
  struct Named {
    std::string category;
    std::unique_ptr<internal::Commander> commander;
  };
  struct Gate {
    std::string model;
    std::atomic<bool> open = false;  // has caught up since the start
  };

  Engine() = default;
  absl::Status OpenStores(const EngineOptions& options);
  absl::Status OpenLogs(const EngineOptions& options, const std::vector<std::string>& logs);
  absl::Status StartPartitions(const internal::ServiceParts& parts, const EngineOptions& options);
  absl::Status JoinPartitions(const internal::ServiceParts& parts, runtime::PartitionOptions each);
  absl::Status ClaimLogs(const internal::ServiceParts& parts);
  absl::Status FollowTimelines();

  // Each uses those above it.
  DataDirectory directory_;
  std::vector<std::string> folders_;                        // of the logs, by partition; none in memory
  std::vector<std::unique_ptr<store::EventStore>> events_;  // by partition
  std::vector<WriterEpoch> epochs_;                         // by partition, while this process is the only writer
  std::unique_ptr<store::KeyValue> read_models_;
  absl::Status conflict_;
  History history_;
  std::unique_ptr<const Clock> clock_;  // of several partitions
  std::shared_ptr<SharedLog> shared_log_;
  std::unique_ptr<runtime::Partition> own_partition_;  // of several: a PartitionSet; null if the log is shared
  runtime::Partition* partition_ = nullptr;
  std::vector<runtime::Partition*> partitions_;
  std::vector<Named> commanders_;
  bus::CommandRouter router_;
  std::unique_ptr<projection::ProjectionRunner> models_;
  std::unique_ptr<process::ProcessRunner> processes_;
  std::vector<std::unique_ptr<Gate>> gates_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_ENGINE_H_
