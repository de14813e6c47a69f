#include "daybook/topics/kafka.h"

#include <algorithm>
#include <initializer_list>
#include <iostream>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/app/ticks.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/kafka/kafka_bus.h"
#include "daybook/topics/bus_figures.h"
#include "daybook/topics/internal/command_role.h"
#include "daybook/topics/internal/publishing.h"
#include "daybook/topics/internal/query_role.h"
#include "daybook/topics/internal/query_settings.h"
#include "daybook/topics/internal/query_source_file.h"
#include "daybook/topics/internal/topic_settings.h"

DAYBOOK_FLAG(bool, publish_events, "Topics", false, "publish the log to the event and state topics");
DAYBOOK_FLAG(bool, consume_commands, "Topics", false, "execute the commands on the command topics");
DAYBOOK_FLAG(bool, queries_only, "Events", false,
             "run as a query service, which stores only read models, and forwards writes to writes_address");

namespace daybook::topics {
namespace {

// Returns "" if the program does not have the setting.
std::string ValueOfSetting(std::string_view name) { return SettingText(SettingName(name)).value_or(""); }

// The settings are empty or false by default, and may belong to other extensions.
absl::Status RefuseSettings(std::initializer_list<const char*> names, const char* because) {
  for (const char* const name : names) {
    const std::string value = ValueOfSetting(name);
    if (value.empty() || value == "false") continue;
    return absl::InvalidArgumentError(absl::StrCat("--", SettingName(name), " ", because));
  }
  return absl::OkStatus();
}

CommandService CommandServiceOf(const App& app, const KafkaTopics& topics) {
  CommandService service = {app.info().name, AggregatesOf(app), topics.command_topics, topics.routes};
  const auto& models = app.parts().models;
  for (const app::internal::AggregatePart& aggregate : app.aggregates()) {
    const auto is_its_todo_list = [&](const auto& model) { return model.process == aggregate.category; };
    if (std::any_of(models.begin(), models.end(), is_its_todo_list)) continue;
    const std::string prefix = absl::StrCat(service.name, ".", aggregate.category);
    if (topics.command_topics.empty() && !app::internal::StoresTicks(aggregate)) {
      service.command_topics.push_back(prefix + ".commands.v1");
    }
    if (topics.routes.empty()) service.routes.push_back({aggregate.category, prefix + ".events.v1", "", nullptr});
  }
  return service;
}

class KafkaExtension final : public app::Extension {
 public:
  explicit KafkaExtension(KafkaTopics topics) : topics_(std::move(topics)) {}

  void AdjustSettings(const App& app, app::Settings& settings) override {
    service_ = CommandServiceOf(app, topics_);
    captured_ = app.info().captures;
    settings.queries_only = FlagValue(FLAGS_queries_only);
  }

  absl::Status ReadSettings(const app::Settings& settings) override {
    DAYBOOK_ASSIGN_OR_RETURN(settings_, internal::ReadTopicSettings(service_));
    query_.reset();
    return settings.queries_only ? ReadQuerySide(settings) : ReadCommandSide(settings);
  }

  std::optional<absl::Status> RunInstead(const App& /*app*/, const app::Settings& /*settings*/) override {
    return internal::RunTopicTask(settings_, std::cout);
  }

  bool RunsInQueryService() const override { return query_.has_value(); }

  absl::Status Configure(app::EngineOptions& options, app::Host& host) override {
    bus::Bus* brokers = nullptr;
    if (UsesBrokers()) {
      bus::KafkaOptions kafka = settings_.kafka;
      kafka.figures = BusFigures(host.metrics());
      DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Bus> opened, bus::OpenKafkaBus(kafka));
      brokers = &host.Keep(std::move(opened));
    }
    if (query_)
      Log(LogLevel::kInfo,
          "this is a query service: it runs no process managers, and extensions only serve their routes");
    if (query_ && !query_->writes.address.empty()) internal::LogWrites(query_->writes, "");
    role_ = &host.Keep(query_ ? internal::NewQueryRole(*query_, brokers)
                              : internal::NewCommandRole(settings_.role, brokers));
    return role_->Configure(options, host);
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override { return role_->Start(engine, host); }

 private:
  bool UsesBrokers() const {
    if (query_) return query_->events_from == internal::EventsFrom::kTopics;
    return settings_.role.stages.publishes || settings_.role.stages.consumes;
  }

  absl::Status ReadQuerySide(const app::Settings& settings) {
    DAYBOOK_RETURN_IF_ERROR(RefuseSettings(
        {"publish_events", "consume_commands", "recover_from_topics", "replay_dead_letters", "forget_positions",
         "verify", "show_state", "cluster", "leave_cluster", "listen", "listen_topics", "sources", "records",
         "missing_rows"},
        "cannot be combined with --queries_only, because a query service has no log. Set it on the command side"));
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
    role.stages.side.data_dir = settings.data_dir;
    role.stages.side.outcome_retention = settings.outcome_retention;
    role.stages.publishes = FlagValue(FLAGS_publish_events);
    role.stages.consumes = FlagValue(FLAGS_consume_commands);
    role.stages.journal = ValueOfSetting("cluster");
    return CheckCommandSide(settings);
  }

  absl::Status CheckCommandSide(const app::Settings& settings) const {
    const internal::TopicStagesOptions& stages = settings_.role.stages;
    // Without this check, a query service that lacks its flag would accept writes into a new log.
    if (ValueOfSetting("events_from") != "topics")
      return absl::InvalidArgumentError("--events_from needs --queries_only");
    DAYBOOK_RETURN_IF_ERROR(RefuseSettings({"events_topics", "cursor_secret_file"}, "needs --queries_only"));
    if (!settings.data_dir.empty() && app::PartitionsIn(settings.data_dir) == 0 &&
        internal::QuerySourceFile::Read(settings.data_dir)) {
      return absl::InvalidArgumentError(
          settings.data_dir + " belongs to a query service. Add --queries_only, or choose another --data_dir");
    }
    if (settings_.recover_from_topics || !settings_.replay_dead_letters.empty()) {
      DAYBOOK_RETURN_IF_ERROR(RefuseSettings(
          {"verify", "show_state", "cluster_import", "dry_run", "missing_rows"},
          "cannot be combined with --recover_from_topics or --replay_dead_letters. Run one task at a time"));
    }
    if (!stages.consumes) {
      DAYBOOK_RETURN_IF_ERROR(RefuseSettings({"upstream_admin"}, "needs --consume_commands or --queries_only"));
    }
    if (settings_.kafka.brokers.empty()) {
      DAYBOOK_RETURN_IF_ERROR(
          RefuseSettings({"publish_events", "consume_commands", "recover_from_topics", "replay_dead_letters"},
                         "needs --kafka_brokers"));
    }
    if (settings_.recover_from_topics && (settings.partitions > 1 || !stages.journal.empty())) {
      return absl::InvalidArgumentError(
          "--recover_from_topics works only for a standalone service with one partition. A cluster recovers from its "
          "journal. With several partitions, keep the topics and see docs/operate/backup.md");
    }
    if (!stages.publishes && !settings_.recover_from_topics) return absl::OkStatus();
    return internal::CheckEveryAggregateHasRoute(service_.routes, service_.aggregates.parts);
  }

  const KafkaTopics topics_;
  CommandService service_;
  std::string captured_;
  internal::TopicSettings settings_;
  std::optional<internal::QueryRoleOptions> query_;
  app::Extension* role_ = nullptr;  // owned by the host of the current start
};

}  // namespace

std::unique_ptr<app::Extension> Kafka(KafkaTopics topics) {
  return std::make_unique<KafkaExtension>(std::move(topics));
}

}  // namespace daybook::topics
