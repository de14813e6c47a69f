#include "daybook/topics/internal/query/writes_server.h"

#include <memory>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/ports.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/startup/schema_check.h"
#include "daybook/forwarding/internal/command_server.h"
#include "daybook/store/internal/history.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::topics::internal {
namespace {

// What this process tells query services about its log. Thread safety: every method from any thread.
class ServedLog {
 public:
  ServedLog(std::function<absl::Status()> readiness, app::Engine& engine, const observe::Health& health)
      : readiness_(std::move(readiness)), engine_(engine), health_(health) {}

  // The server outlives the parts that the checks refer to, so that it still responds to the last commands.
  void StopChecking() {
    const absl::MutexLock lock(&mu_);
    is_stopping_ = true;
  }

  std::vector<forwarding::ReplicaState> ReplicaStates() const {
    const absl::Status usable = Usable();
    std::vector<forwarding::ReplicaState> copies;
    for (const runtime::Partition* const partition : engine_.partitions()) {
      copies.push_back({.health = usable.ok() ? partition->health() : usable});
    }
    return copies;
  }

  // The pointer owns nothing: the engine outlives the server.
  std::shared_ptr<store::EventStore> Replica(PartitionId partition) const {
    if (!Usable().ok()) return nullptr;
    return {std::shared_ptr<void>(), &app::internal::EngineCore::Of(engine_).raw_log(partition)};
  }

  void Describe(v1::CommandSide& side) {
    side.set_unavailable(
        ReplaceInvalidUtf8(ToStd(Usable().message())));  // first: the timelines are final once it is OK
    side.set_loading(ReplaceInvalidUtf8(Loading()));
    side.set_is_cluster(engine_.is_shared());
    side.set_has_whole_log(engine_.CheckPartitions().ok());
    for (const auto& aggregate : app::internal::EngineCore::Of(engine_).aggregates())
      side.add_categories(aggregate.category);
    for (runtime::Partition* const partition : engine_.partitions()) {
      v1::CommandSide::Partition& described = *side.add_partitions();
      described.set_is_leader(partition->term() != 0);
      described.set_end(partition->store().DurableWatermark().value());
      const auto timelines = store::internal::ReadTimelines(partition->store());
      if (timelines.ok()) described.set_timelines(timelines->ToString());
      const auto identity = store::internal::ReadIdentity(partition->store()).value_or(store::internal::LogIdentity());
      described.set_log_id(identity.id);
      described.set_log_id_after(identity.after.value());
    }
  }

 private:
  absl::Status Usable() const {
    const absl::ReaderMutexLock lock(&mu_);
    if (is_stopping_) return absl::UnavailableError("it is stopping");
    DAYBOOK_RETURN_IF_ERROR(engine_.conflict());
    return readiness_ ? readiness_() : absl::OkStatus();
  }

  std::string Loading() {
    const absl::MutexLock lock(&mu_);
    if (has_loaded_) return "";
    if (is_stopping_) return "it is stopping";
    for (const observe::Health::Line& check : health_.Report()) {
      const bool loads = check.name == "starting" || check.name == "first_load" || check.name == "gateway";
      if (loads && !check.status.ok()) return absl::StrCat(check.name, ": ", check.status.message());
    }
    has_loaded_ = true;
    return "";
  }

  const std::function<absl::Status()> readiness_;
  app::Engine& engine_;
  const observe::Health& health_;
  mutable absl::Mutex mu_;
  bool is_stopping_ ABSL_GUARDED_BY(mu_) = false;
  bool has_loaded_ ABSL_GUARDED_BY(mu_) = false;
};

void DescribeCluster(const cluster::Instance& instance, v1::CommandSide& side) {
  instance.NameLog(*side.mutable_log());
  const absl::Status isolation = instance.isolation();
  // Its query services would take a stale replica for the end of the log.
  if (!isolation.ok()) side.set_unavailable(ReplaceInvalidUtf8(absl::StrCat("it is isolated: ", isolation.message())));
}

}  // namespace

// It is defined here, so that calling it does not add the flags of writes_settings.cc to a program.
void LogWrites(const WritesSettings& settings) {
  Log(LogLevel::kInfo, "query services forward writes to the command service", {{"writes_address", settings.address}});
}

absl::Status ProtectWrites(const app::EdgeSettings& edges, WritesSettings& settings) {
  for (const std::string& address : settings.addresses()) {
    DAYBOOK_ASSIGN_OR_RETURN(settings.secret, app::ProtectPeerPort(edges, "writes", address, settings.tls));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ServeWrites(const WritesServerOptions& options, app::Engine& engine, app::Host& host) {
  if (options.writes.addresses().size() != 1) {
    return absl::InvalidArgumentError(
        "--writes_address must be the one address at which this process listens. Only a query service (--queries_only) "
        "takes a list");
  }
  ServedLog& log = host.Keep(std::make_unique<ServedLog>(options.readiness, engine, host.health()));
  host.AtStop([&log] { log.StopChecking(); });
  forwarding::CommandServerOptions serving;
  serving.address = options.writes.address;
  serving.tls = options.writes.tls;
  serving.secret = options.writes.secret;
  serving.copies = [&log] { return log.ReplicaStates(); };
  serving.copy_of = [&log](PartitionId partition) { return log.Replica(partition); };
  serving.describe = [&log, instance = options.instance](v1::CommandSide& side) {
    log.Describe(side);
    if (instance != nullptr) DescribeCluster(*instance, side);
  };
  serving.schemas =
      app::internal::SchemaHistoryOf(app::internal::EngineCore::Of(engine).aggregates(), engine.directory().path);
  serving.relays = engine.is_shared();
  serving.check_reads = [&engine] { return engine.CheckReads(); };
  auto server = forwarding::CommandServer::Start(serving, engine.router(), engine.partition());
  if (!server.ok()) return Annotate(server.status(), "--writes_address");
  WritesSettings bound = options.writes;
  bound.address = absl::StrCat(bound.host(), ":", host.Keep(*std::move(server)).port());
  LogWrites(bound);
  return bound.address;
}

}  // namespace daybook::topics::internal
