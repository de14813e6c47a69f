#ifndef DAYBOOK_ENGINE_INTERNAL_ENGINE_CORE_H_
#define DAYBOOK_ENGINE_INTERNAL_ENGINE_CORE_H_

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/erased_data.h"
#include "daybook/engine/internal/log_backend.h"
#include "daybook/engine/internal/log_readers.h"
#include "daybook/engine/internal/model_gates.h"

namespace daybook::projection::internal {
class ExternalWriters;
}  // namespace daybook::projection::internal

namespace daybook::app::internal {

class AccessRules;
class LateChecks;
class PeerChannel;

// The state of an Engine, and the members that only the framework uses. It is not installed.
//
//   PeerChannel* const peers = EngineCore::Of(engine).peers();
//
// Thread safety: call Start and Stop from one thread, and everything else from any thread.
class EngineCore {
 public:
  static absl::StatusOr<std::unique_ptr<Engine>> Open(const ServiceParts& parts, EngineOptions options);
  static EngineCore& Of(const Engine& engine) { return *engine.core_; }

  explicit EngineCore(std::unique_ptr<LogBackend> backend);
  ~EngineCore();
  EngineCore(const EngineCore&) = delete;
  EngineCore& operator=(const EngineCore&) = delete;

  // `engine` owns this core, and is passed to the callbacks. It calls Stop even if Start has failed.
  absl::Status Start(Engine& engine, ServiceParts parts, EngineOptions& options);
  void Stop(absl::Duration grace);

  LogBackend& backend() { return *backend_; }
  ModelGates& gates() { return gates_; }
  const LateChecks& late_checks() const { return *late_checks_; }
  // Returns the address of the partition's last known leader in a cluster, or "". It does not block.
  std::string LeaderOf(PartitionId partition) const;
  // Returns the channel to the other instances, or null outside a cluster.
  PeerChannel* peers() const;
  // Tells which leaders write each external read model. It is null outside a cluster.
  const projection::internal::ExternalWriters* writers() const;
  std::vector<LogReader>& readers() { return readers_; }
  // Return a partition's log, or all of them as one, with the erased values that await their sweep. A caller must
  // not serve those, and needs a LogReader if it follows the log. tests/repo/lint/raw_log.py lists the callers.
  store::EventStore& raw_log(PartitionId partition) { return partitions_[partition.value()]->store(); }
  store::EventStore& raw_log() { return partition_->store(); }

  const std::vector<AggregatePart>& aggregates() const { return aggregates_; }
  std::vector<std::string> categories() const;
  // Precondition (checked): the service has such an aggregate.
  CommandHandler& command_handler(std::string_view category);
  const AccessRules& access() const { return *access_; }
  // Returns whether this is a query service.
  bool has_external_events() const { return backend_->kind() == LogBackend::Kind::kRemote; }
  // Returns the secret of list cursors, or "" if the log has it.
  const std::string& cursor_secret() const { return backend_->opened().cursor_secret; }
  // Returns the process managers that have run on this log, but are disabled now.
  const std::vector<std::string>& disabled_processes() const { return backend_->opened().disabled_processes; }
  // Returns null without EngineHooks::is_gated, if the log is shared, and after a conflict.
  CommandGate* gate() const { return backend_->gate(); }

  // Makes all reads respect `erased`, which outlives the engine. Call it at most once.
  void HideErased(ErasedData& erased);
  // Returns whether Engine::store() may omit values of this stream.
  absl::StatusOr<bool> HidesValuesOf(const StreamId& stream) const;
  // Between these calls, a restore has undone erasures, and withheld() applies.
  void WithholdReads() { reads_withheld_.store(true, std::memory_order_relaxed); }
  void ResumeReads() { reads_withheld_.store(false, std::memory_order_relaxed); }
  // Returns null if nothing is withheld. Call it before you read.
  std::shared_ptr<const Withheld> withheld() const;
  // Counts the changes to past events in Engine::store(). Caches of past states are keyed by it.
  std::atomic<std::uint64_t>& rewrites() { return rewrites_; }

  // Engine forwards to the following methods, and documents them.
  runtime::Partition& partition() { return *partition_; }
  const std::vector<runtime::Partition*>& partitions() const { return partitions_; }
  History& history() { return history_; }
  projection::ProjectionRunner& models() { return *models_; }
  process::ProcessRunner& processes() { return *processes_; }
  const bus::CommandRouter& router() const { return router_; }
  store::EventStore& store();
  store::EventStore& log(PartitionId partition);
  absl::StatusOr<runtime::CommandOutcome> FindOutcome(PartitionId partition, CommandId id);
  absl::Status CheckModel(const Engine& engine, std::string_view name);
  absl::Status CheckReads() const;
  absl::Status CheckStream(const StreamId& stream) const;

 private:
  struct Named {
    std::string category;
    std::unique_ptr<CommandHandler> command_handler;
  };

  void OpenAggregates(Engine& engine, const ServiceParts& parts, const EngineOptions& options);
  absl::Status CheckCreate(const StreamId& stream) const;

  // Each member depends on the members above it.
  std::vector<AggregatePart> aggregates_;
  std::unique_ptr<const AccessRules> access_;
  std::atomic<ErasedData*> erased_ = nullptr;
  std::atomic<bool> reads_withheld_ = false;
  std::atomic<std::uint64_t> rewrites_ = 0;
  History history_;
  const std::unique_ptr<LogBackend> backend_;
  runtime::Partition* partition_ = nullptr;
  std::vector<runtime::Partition*> partitions_;
  // Filtered views of partition_ and partitions_. They are set before erased_, and are null if nothing can be erased.
  std::unique_ptr<store::EventStore> filtered_store_;
  std::vector<std::unique_ptr<store::EventStore>> filtered_logs_;
  std::vector<Named> command_handlers_;
  bus::CommandRouter router_;
  std::unique_ptr<projection::ProjectionRunner> models_;
  std::unique_ptr<process::ProcessRunner> processes_;
  std::vector<LogReader> readers_;
  ModelGates gates_{*backend_};
  std::vector<std::shared_ptr<void>> watches_;  // they report the progress of processes_
  std::unique_ptr<LateChecks> late_checks_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_ENGINE_CORE_H_
