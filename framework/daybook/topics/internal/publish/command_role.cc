#include "daybook/topics/internal/publish/command_role.h"

#include <functional>
#include <optional>
#include <utility>

#include "daybook/admin/internal/first_load.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/dead_letter_topics.h"
#include "daybook/engine/internal/command_gate.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/topics/internal/cluster/cluster_log.h"
#include "daybook/topics/internal/publish/latencies.h"
#include "daybook/topics/internal/publish/recorded_roles.h"
#include "daybook/topics/internal/publish/stage_status.h"
#include "daybook/topics/internal/publish/stage_work.h"
#include "daybook/topics/internal/query/writes_server.h"
#include "daybook/topics/internal/topic_copies.h"

namespace daybook::topics::internal {
namespace {

bool IsTransientStageError(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

// Reports a stage's transient errors under the check "follows", which load balancers exclude. The API then stays in
// service while the brokers are down.
void AddStageCheck(const char* name, const std::function<absl::Status()>& check, app::Host& host) {
  host.health().AddCheck(name, [check] {
    const absl::Status status = check();
    return IsTransientStageError(status) ? absl::OkStatus() : status;
  });
  // It reports other errors too, so that a status that changes between the two calls cannot pass both.
  host.AddSharedCheck("follows", check);
}

void AddConsumingChecks(Consuming& consuming, app::FirstLoad& first, app::Host& host) {
  host.health().AddCheck("first_load",
                         [&consuming, &first] { return consuming.CheckFirstLoad(first, MonotonicNow()); });
  host.AddSharedCheck("follows", [&consuming] { return consuming.CheckLag(MonotonicNow()); });
}

void AddPublishingChecks(const Publishing& publishing, app::Host& host) {
  host.health().AddNote("events", [&publishing] { return std::string(publishing.OtherLeaders().message()); });
  host.AddSharedCheck("follows", [&publishing, lag = std::make_shared<observe::LagWatch>("events")] {
    // The backlog of another leader must not take this instance out of service.
    const bus::EventPublisherStats stats = publishing.stats(Publishing::Backlog::kOwn);
    return lag->Check(stats.published.value(), stats.durable.value(), MonotonicNow());
  });
}

class CommandRole final : public app::Extension {
 public:
  CommandRole(CommandRoleOptions options, bus::Bus* bus) : options_(std::move(options)), bus_(bus) {}

  absl::Status Configure(app::EngineOptions& options, app::Host& host) override {
    options.hooks.is_gated = options_.stages.publishes;
    // Also without --publish_events, which publishes the whole log once it is set.
    for (const bus::EventRoute& route : options_.stages.service.routes) {
      options.published_events.push_back(route.category);
      if (!route.state_topic.empty()) options.published_states.push_back(route.category);
    }
    // The cluster needs its replica check before it opens, and a later extension may set options.shared_log.
    options.hooks.prepare_shared_log = [this,
                                        earlier = std::move(options.hooks.prepare_shared_log)](app::SharedLog& log) {
      if (earlier) earlier(log);
      GateCluster(log);
    };
    if (options_.stages.consumes) {
      // This runs before anything is written, so a start after a failed one still knows that the data is incomplete.
      options.hooks.check_log = [this](const app::DataDirectory& directory,
                                       store::EventStore& /*log*/) -> absl::Status {
        DAYBOOK_ASSIGN_OR_RETURN(first_load_, app::FirstLoad::Start(directory, options_.upstream_admin));
        return absl::OkStatus();
      };
    }
    host.AtStop([this] {  // registered before the engine's callback, so it runs after it
      if (stages_ != nullptr) std::exchange(stages_, nullptr)->StopPublishing(options_.drain_timeout);
    });
    return absl::OkStatus();
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    app::internal::CommandGate* const gate = app::internal::EngineCore::Of(engine).gate();
    // A queued command would have had its ETag checked against a timeline that may still fork.
    if (gate != nullptr) gate->RefuseWhileWaiting();
    if (gate != nullptr && IsCopyOfPublisher(engine.directory().path, engine.log(PartitionId()))) {
      gate->RequireComparison();
    }
    if (options_.stages.consumes || options_.stages.publishes) DAYBOOK_RETURN_IF_ERROR(StartStages(engine, host));
    if (gate != nullptr) gate->AwaitDecision(options_.gate_timeout);
    if (engine.conflict().ok()) CopyRolesToLog(engine, host);
    if (options_.writes.address.empty()) return absl::OkStatus();
    WritesServerOptions serving = {options_.writes};
    if (gate != nullptr) serving.readiness = [gate] { return gate->Readiness(); };
    if (cluster_ != nullptr) serving.instance = cluster_->instance();
    return ServeWrites(serving, engine, host).status();
  }

 private:
  void CopyRolesToLog(app::Engine& engine, app::Host& host) {
    std::vector<std::string> active;
    if (options_.stages.consumes) active.emplace_back(kConsumerRole);
    if (options_.stages.publishes) active.emplace_back(kPublisherRole);
    roles_.emplace(active, app::internal::EngineCore::Of(engine).gate() != nullptr ? engine.directory().path : "",
                   engine.log(PartitionId()), *engine.partitions().front());
    host.AtStop([this] { roles_.reset(); });
  }

  void GateCluster(app::SharedLog& log) {
    cluster_ = dynamic_cast<ClusterLog*>(&log);
    if (cluster_ == nullptr || !options_.stages.publishes) return;
    cluster_->CheckReplicasWith([routes = options_.stages.service.routes, bus = bus_, count = log.partitions()](
                                    PartitionId partition, store::EventStore& replica, const auto& catch_up) {
      return CompareReplicaWithTopics(routes, *bus, partition, count, replica, catch_up);
    });
  }

  void AddCopies(const TopicStages& stages, app::Host& host) const {
    const ServiceTopics& service = options_.stages.service;
    if (options_.stages.consumes)
      AddCommandTopicCopies(bus_->admin(), service.command_topics, app::internal::HostAccess(host).copies());
    if (!options_.stages.publishes) return;
    const auto has_passed = [&stages](LogPlace place) { return stages.publishing()->HasPublished(place); };
    AddPublishedCopies(bus_->admin(), service.routes, has_passed, app::internal::HostAccess(host).copies());
  }

  void WatchStages(const TopicStages& stages, app::Engine& engine, app::Host& host) const {
    const ServiceTopics& service = options_.stages.service;
    if (const Consuming* const consuming = stages.consuming()) {
      app::internal::WatchUntilStop(ConsumingWork(*consuming, service.command_topics, *bus_), engine, host);
    }
    if (const Publishing* const publishing = stages.publishing()) {
      app::internal::WatchUntilStop(PublishingWork(*publishing, service.routes, *bus_), engine, host);
    }
  }

  absl::Status StartStages(app::Engine& engine, app::Host& host) {
    if (!engine.conflict().ok()) {  // this may be the wrong log, so the topics are left alone
      host.AddStatus("error", [&engine] { return app::ToJson(engine.conflict()); });
      return absl::OkStatus();
    }
    TopicStagesOptions options = options_.stages;
    if (options.consumes) options.on_answered = CommandLatencies(options_.captured, host.metrics());
    if (options.publishes) options.on_published = PublishLatencies(host.metrics());
    if (cluster_ != nullptr && options.publishes)
      options.on_conflict = [log = cluster_](const absl::Status& why) { log->RefuseCommands(why); };
    DAYBOOK_ASSIGN_OR_RETURN(auto started, TopicStages::Start(options, *bus_, engine));
    TopicStages& stages = host.Keep(std::move(started));
    stages_ = &stages;
    host.AtStop([&stages, grace = options_.drain_timeout] { stages.StopConsuming(grace); });
    if (options.consumes)
      AddStageCheck("commands", [&stages] { return stages.consuming()->consumer().Readiness(); }, host);
    if (options.publishes) AddStageCheck("events", [&stages] { return stages.publishing()->Readiness(); }, host);
    AddStageCheck("topics", [&stages] { return stages.TopicsReadiness(); }, host);
    bus::DeadLetterBox* letters = nullptr;
    if (options.consumes) {
      const ServiceTopics& service = options.service;
      DAYBOOK_ASSIGN_OR_RETURN(
          auto followed, bus::DeadLetterTopics::Start({.name = service.name, .topics = service.command_topics}, *bus_));
      letters = &host.Keep(std::move(followed));
      host.AddDeadLetters(*letters);
      AddConsumingChecks(*stages.consuming(), host.Keep(std::move(first_load_)), host);
    }
    if (options.publishes) AddPublishingChecks(*stages.publishing(), host);
    WatchStages(stages, engine, host);
    AddCopies(stages, host);
    AddStageMetrics(stages, host.metrics());
    AddStageStatus(stages, letters, app::internal::HostAccess(host).status());
    return absl::OkStatus();
  }

  const CommandRoleOptions options_;
  bus::Bus* const bus_;
  std::unique_ptr<app::FirstLoad> first_load_;  // until Start gives it to the host
  std::optional<RolesInLog> roles_;
  TopicStages* stages_ = nullptr;
  ClusterLog* cluster_ = nullptr;  // the engine's, in a cluster
};

}  // namespace

std::unique_ptr<app::Extension> NewCommandRole(CommandRoleOptions options, bus::Bus* bus) {
  return std::make_unique<CommandRole>(std::move(options), bus);
}

}  // namespace daybook::topics::internal
