#include "daybook/topics/kafka.h"

#include <algorithm>
#include <iostream>
#include <optional>
#include <utility>

#include "daybook/app/app.h"
#include "daybook/app/internal/erasure_rule.h"
#include "daybook/app/internal/upgrade_planner.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/topics/internal/hosted_bus.h"
#include "daybook/topics/internal/publish/command_role.h"
#include "daybook/topics/internal/publish/publishing.h"
#include "daybook/topics/internal/publish/recorded_roles.h"
#include "daybook/topics/internal/publish/topic_settings.h"
#include "daybook/topics/internal/query/query_role.h"
#include "daybook/topics/internal/query/query_settings.h"
#include "daybook/topics/internal/query/query_source_file.h"

DAYBOOK_FLAG(bool, publish_events, "Topics", false, "publish the log to the event and state topics");
DAYBOOK_FLAG(bool, consume_commands, "Topics", false, "execute the commands on the command topics");
DAYBOOK_FLAG(std::vector<std::string>, drop_roles, "Topics", {},
             "publish_events or consume_commands: start without this setting, although the last start had it");
DAYBOOK_FLAG(bool, queries_only, "Events", false,
             "run as a query service, which stores only read models, and forwards writes to writes_address");
DAYBOOK_DECLARE_FLAG(std::string, events_from);

namespace daybook::topics {
namespace {

void DeclareKafkaRoles(app::internal::ProcessRoles& roles) {
  using enum app::internal::ProcessRole;
  roles.DeclareIfSet(kKafkaClient, "kafka_brokers");
  roles.DeclareIfSet(kQueryService, "queries_only");
  roles.DeclareIfSet(kPublisher, "publish_events");
  roles.DeclareIfSet(kConsumer, "consume_commands");
  roles.DeclareIfSet(kTopicTask, "recover_from_topics");
  roles.DeclareIfSet(kLogOption, "recover_from_topics");
  roles.DeclareIfSet(kLogOption, "writes_address");
  roles.DeclareIfSet(kWritesListener, "writes_address");
  roles.DeclareIfSet(kCommandSideOption, "forget_positions");
  roles.DeclareIfSet(kWaitsForUpstream, "upstream_admin");
  if (FlagValue(FLAGS_events_from) != "topics") roles.Declare(kQueryOption, SettingName("events_from"));
  roles.DeclareIfSet(kQueryOption, "events_topics");
  roles.DeclareIfSet(kQueryOption, "cursor_secret_file");
}

// The history file of a service that has lost its log still names that log.
bool IsQueryDirectory(const std::string& data_dir) {
  if (data_dir.empty() || app::PartitionsIn(data_dir) != 0) return false;
  if (internal::QuerySourceFile::Read(data_dir)) return true;
  const absl::StatusOr<store::internal::HistoryFile> history = store::internal::ReadHistoryFile(data_dir);
  return history.ok() && history->identity != 0 && history->logs.empty() &&
         app::HasLog({.path = data_dir}, store::internal::kReadModelsFolder);
}

absl::StatusOr<internal::TopicRoles> ReadTopicRoles() {
  internal::TopicRoles roles = {.dropped = FlagValue(FLAGS_drop_roles)};
  if (FlagValue(FLAGS_consume_commands)) roles.active.emplace_back(internal::kConsumerRole);
  if (FlagValue(FLAGS_publish_events)) roles.active.emplace_back(internal::kPublisherRole);
  for (const std::string& role : roles.dropped) {
    if (role != internal::kConsumerRole && role != internal::kPublisherRole) {
      return absl::InvalidArgumentError("--drop_roles takes consume_commands and publish_events, not " + role);
    }
    if (std::ranges::count(roles.active, role) > 0) {
      return absl::InvalidArgumentError("--drop_roles contradicts --" + role + ". Remove one of them");
    }
  }
  return roles;
}

class KafkaExtension final : public app::Extension,
                             public app::internal::TopicWriter,
                             public app::internal::UpgradePlanner {
 public:
  explicit KafkaExtension(KafkaTopics topics) : topics_(std::move(topics)) {}

  void AdjustSettings(const App& app, app::Settings& settings) override {
    service_ = internal::ServiceTopicsOf(app, topics_);
    captured_ = app.info().captures;
    settings.queries_only = FlagValue(FLAGS_queries_only);
    DeclareKafkaRoles(settings.roles);
  }

  absl::Status ReadSettings(const app::Settings& settings) override {
    DAYBOOK_ASSIGN_OR_RETURN(settings_, internal::ReadTopicSettings(service_));
    DAYBOOK_RETURN_IF_ERROR(internal::ProtectWrites(settings.edges, settings_.role.writes));
    is_gateway_ = settings.roles.Has(app::internal::ProcessRole::kGateway);
    query_.reset();
    data_dir_ = settings.plan_upgrade.empty() ? settings.data_dir : settings.plan_upgrade;
    if (settings.queries_only) data_dir_.clear();
    DAYBOOK_ASSIGN_OR_RETURN(roles_, ReadTopicRoles());
    return settings.queries_only ? ReadQuerySide(settings) : ReadCommandSide(settings);
  }

  std::vector<Retention> UnchosenRetentions() const override {
    if (query_ || is_gateway_) return {};
    return internal::UnchosenRetentions(settings_.role.stages);
  }

  absl::StatusOr<app::internal::Findings> PlanUpgrade(const app::internal::ServiceParts& /*parts*/) override {
    const absl::Status checked = internal::CheckRecordedRoles(data_dir_, roles_);
    if (checked.ok()) return app::internal::Findings();
    return app::internal::Findings{{app::internal::Finding::Action::kRefuse, std::string(checked.message())}};
  }

  std::optional<absl::Status> RunInstead(const App& app, const app::Settings& settings) override {
    if (is_gateway_) return std::nullopt;  // it resends its own dead letters
    return internal::RunTopicTask(settings_, app, settings, std::cout);
  }

  bool RunsInQueryService() const override { return query_.has_value(); }

  absl::Status Configure(app::EngineOptions& options, app::Host& host) override {
    DAYBOOK_RETURN_IF_ERROR(internal::CheckRecordedRoles(data_dir_, roles_));
    bus::Bus* brokers = nullptr;
    if (UsesBrokers()) {
      DAYBOOK_ASSIGN_OR_RETURN(brokers, internal::OpenHostedBus(settings_.kafka, host));
    }
    if (query_)
      Log(LogLevel::kInfo,
          "this is a query service: it runs no process managers, and extensions only serve their routes");
    if (query_ && !query_->writes.address.empty()) internal::LogWrites(query_->writes);
    role_ = &host.Keep(query_ ? internal::NewQueryRole(*query_, brokers)
                              : internal::NewCommandRole(settings_.role, brokers));
    return role_->Configure(options, host);
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    // In a conflict, this may be another service's directory.
    if (engine.conflict().ok()) DAYBOOK_RETURN_IF_ERROR(internal::RecordRoles(data_dir_, roles_));
    return role_->Start(engine, host);
  }

 private:
  bool UsesBrokers() const {
    if (query_) return query_->events_from == internal::EventsFrom::kTopics;
    return settings_.role.stages.publishes || settings_.role.stages.consumes;
  }

  absl::Status ReadQuerySide(const app::Settings& settings) {
    std::vector<std::string> events_topics;
    for (const bus::EventRoute& route : service_.routes) {
      if (std::find(events_topics.begin(), events_topics.end(), route.events_topic) != events_topics.end()) continue;
      events_topics.push_back(route.events_topic);
    }
    DAYBOOK_ASSIGN_OR_RETURN(query_, internal::ReadQueryRoleOptions(service_.name + "-query", settings, events_topics));
    query_->upstream_admin = settings_.role.upstream_admin;
    if (!UsesBrokers() || !settings_.kafka.brokers.empty()) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "--queries_only needs --kafka_brokers, or --events_from=command_side with --writes_address");
  }

  absl::Status ReadCommandSide(const app::Settings& settings) {
    internal::CommandRoleOptions& role = settings_.role;
    role.captured = captured_;
    role.drain_timeout = settings.edges.drain_timeout;
    role.stages.publishes = FlagValue(FLAGS_publish_events);
    role.stages.consumes = FlagValue(FLAGS_consume_commands);
    role.stages.journal = settings.roles.ValueOf(app::internal::ProcessRole::kCluster);
    return CheckCommandSide(settings);
  }

  absl::Status CheckCommandSide(const app::Settings& settings) const {
    const internal::TopicStagesOptions& stages = settings_.role.stages;
    if (IsQueryDirectory(settings.data_dir)) {
      return absl::InvalidArgumentError(
          settings.data_dir + " belongs to a query service. Add --queries_only, or choose another --data_dir");
    }
    if (settings_.recover_from_topics && (settings.partitions > 1 || !stages.journal.empty())) {
      return absl::InvalidArgumentError(
          "--recover_from_topics works only for a standalone service with one partition. A cluster recovers from its "
          "journal. With several partitions, keep the topics and see docs/operate/backup.md");
    }
    if (!stages.publishes && !settings_.recover_from_topics) return absl::OkStatus();
    return internal::CheckEveryAggregateHasRoute(service_.routes, service_.aggregates);
  }

  const KafkaTopics topics_;
  internal::ServiceTopics service_;
  std::string captured_;
  internal::TopicSettings settings_;
  internal::TopicRoles roles_;
  std::string data_dir_;  // empty without a log
  bool is_gateway_ = false;
  std::optional<internal::QueryRoleOptions> query_;
  app::Extension* role_ = nullptr;  // owned by the host of the current start
};

}  // namespace

std::unique_ptr<app::Extension> Kafka(KafkaTopics topics) {
  return std::make_unique<KafkaExtension>(std::move(topics));
}

}  // namespace daybook::topics
