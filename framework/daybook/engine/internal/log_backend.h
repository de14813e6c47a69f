#ifndef DAYBOOK_ENGINE_INTERNAL_LOG_BACKEND_H_
#define DAYBOOK_ENGINE_INTERNAL_LOG_BACKEND_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"

namespace daybook::app::internal {

class CommandGate;
class PlacementGuard;

// What a backend has opened. It is constant once the engine is open.
struct OpenLog {
  DataDirectory directory;
  std::vector<std::unique_ptr<store::EventStore>> events;  // by partition; none if the log is remote
  std::unique_ptr<store::KeyValue> read_models;
  std::vector<store::OpenStore> stores;     // the stores in the directory
  runtime::Partition* partition = nullptr;  // accepts all commands
  std::string cursor_secret;                // "" = the log has it
  std::vector<std::string> disabled_processes;
  absl::Status conflict;
  std::shared_ptr<PlacementGuard> placement;  // set if the log is stored, and has several partitions
};

// The part of an engine that depends on where its log is.
//
// Thread safety: const methods from any thread. The engine calls the others from one thread, in the order of their
// declaration. It may call the Stop methods repeatedly, and after a failed Open.
class LogBackend {
 public:
  enum class Kind {
    kLocal,       // this process is the only writer
    kReplicated,  // several instances write, and this one has all replicas
    kPartial,     // --copies: like kReplicated, but this one has only some replicas, which come and go
    kRemote,      // another process holds the log, and this one has only read models
  };

  virtual ~LogBackend() = default;

  virtual Kind kind() const = 0;
  virtual LogPlaces Ends() const = 0;
  virtual absl::Status Readiness() const { return opened_.partition->health(); }
  virtual CommandGate* gate() const { return nullptr; }
  virtual SharedLog* cluster() const { return nullptr; }                        // set if the log is replicated
  virtual std::vector<projection::EventSource*> sources() const { return {}; }  // of a query service, by partition
  const OpenLog& opened() const { return opened_; }

  // Prefer these questions about one partition to kind(). They do not block.
  // Returns whether this process reads the partition from its own files or memory.
  virtual bool IsLocal(PartitionId /*partition*/) const { return true; }
  // Returns whether a read of a stream would see this acknowledged write. If not, it asks for the events.
  virtual bool RequestUpTo(const LogPlace& /*place*/) const { return true; }
  // Returns PARTITION_UNAVAILABLE if the partition is not local, and no holder responds. A query service never does.
  virtual absl::Status CheckReachable(PartitionId /*partition*/) const { return absl::OkStatus(); }

  // Removes from `parts` what cannot run on this kind of log. `history` outlives the backend.
  virtual absl::Status Open(ServiceParts& parts, const EngineOptions& options, History& history) = 0;
  virtual std::unique_ptr<projection::ProjectionRunner> NewRunner(projection::ProjectorOptions options) = 0;
  // Called after the last check of the declarations, and before anything reads the log.
  virtual absl::Status Prepare(const ServiceParts& /*parts*/, const EngineOptions& /*options*/) {
    return absl::OkStatus();
  }
  virtual absl::Status Start(const bus::CommandRouter& /*router*/) { return absl::OkStatus(); }
  virtual void Leave() {}
  // Ends the commands that wait for other processes, so that the process managers can stop.
  virtual void StopSharing(absl::Duration /*grace*/) {}
  // Called once the process managers have stopped.
  virtual void Stop(absl::Duration /*grace*/) {}

 protected:
  static NewDirectory IfNew(const EngineOptions& options);
  static runtime::PartitionOptions PartitionOptionsOf(const EngineOptions& options);
  absl::Status OpenReadModels(const EngineOptions& options);

  OpenLog opened_;
};

std::unique_ptr<LogBackend> NewLocalLog();
std::unique_ptr<LogBackend> NewReplicatedLog(std::shared_ptr<SharedLog> cluster);
std::unique_ptr<LogBackend> NewRemoteLog(std::shared_ptr<SharedLog> writes);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_LOG_BACKEND_H_
