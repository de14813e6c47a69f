#include "daybook/topics/query_program.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <utility>

#include "absl/strings/str_join.h"
#include "daybook/app/data_directory.h"
#include "daybook/app/edges.h"
#include "daybook/app/first_load.h"
#include "daybook/app/host.h"
#include "daybook/app/lag_board.h"
#include "daybook/app/model_pages.h"
#include "daybook/app/parked_letters.h"
#include "daybook/app/read_model_status.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/dead_letter_topics.h"
#include "daybook/bus/dead_letter_writer.h"
#include "daybook/bus/kafka/kafka_bus.h"
#include "daybook/bus/topic_event_source.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/observe/program.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/topics/bus_figures.h"
#include "daybook/topics/command_metrics.h"
#include "daybook/topics/internal/followed_history.h"
#include "daybook/topics/internal/remote_writes.h"
#include "daybook/topics/internal/writes_settings.h"
#include "daybook/topics/kafka_settings.h"

DAYBOOK_FLAG(std::string, data_dir, "Data", "",
             "the directory of the read models; created if it does not exist. In a new directory, they are built from "
             "the events that the topics still hold");
DAYBOOK_FLAG(bool, must_exist, "Data", false, "refuse to start if the data directory holds no data");
DAYBOOK_FLAG(bool, wait_for_data, "Data", false,
             "if another process uses data_dir, wait until it exits instead of failing immediately");
DAYBOOK_FLAG(std::vector<std::string>, events_topics, "Events", {},
             "all topics to which the command service publishes its events");

DAYBOOK_FLAG(std::vector<std::string>, upstream_admin, "Events", {},
             "the admin address of the command service: on its first start, this process is not ready until that one "
             "is, because events may still be missing; empty = not checked");

DAYBOOK_FLAG(absl::Duration, writes_timeout, "Writes", absl::Seconds(10),
             "timeout for a write that is forwarded to the command service");

namespace daybook::topics {

namespace {

struct QuerySettings {
  std::string data_dir;
  bool must_exist = false;
  bool wait_for_data = false;
  std::vector<std::string> events_topics;
  std::vector<std::string> upstream_admin;
  app::EdgeSettings edges;
  bus::KafkaOptions kafka;
  internal::WritesSettings writes;
  absl::Duration writes_timeout;
};

// What reads the events, on its way to the read models.
struct Reading {
  internal::FollowedHistory history;
  std::unique_ptr<bus::Bus> bus;
  std::unique_ptr<store::KeyValue> read_models;
  std::unique_ptr<bus::DeadLetterWriter> letters;
  std::unique_ptr<bus::TopicEventSource> source;
  std::unique_ptr<projection::ProjectionRunner> models;
};

absl::StatusOr<QuerySettings> ReadQuerySettings(const std::string& program, const App& app) {
  QuerySettings settings;
  settings.data_dir = FlagValue(FLAGS_data_dir);
  if (settings.data_dir.empty()) return absl::InvalidArgumentError("--data_dir must not be empty");
  settings.must_exist = FlagValue(FLAGS_must_exist);
  settings.wait_for_data = FlagValue(FLAGS_wait_for_data);
  settings.events_topics = FlagValue(FLAGS_events_topics);
  if (settings.events_topics.empty()) return absl::InvalidArgumentError("--events_topics must not be empty");
  settings.upstream_admin = FlagValue(FLAGS_upstream_admin);
  DAYBOOK_ASSIGN_OR_RETURN(settings.edges, app::ReadEdgeSettings());
  DAYBOOK_ASSIGN_OR_RETURN(settings.kafka, ReadKafkaSettings(program));
  if (settings.kafka.brokers.empty()) return absl::InvalidArgumentError("--kafka_brokers is missing");
  DAYBOOK_ASSIGN_OR_RETURN(settings.writes, internal::ReadWritesSettings());
  settings.writes_timeout = FlagValue(FLAGS_writes_timeout);
  if (settings.writes_timeout <= absl::ZeroDuration() || settings.writes_timeout > absl::Seconds(30)) {
    return absl::InvalidArgumentError("--writes_timeout must be positive and at most 30s");
  }
  app::Settings shared;
  shared.data_dir = settings.data_dir;
  shared.must_exist = settings.must_exist;
  shared.edges = settings.edges;
  DAYBOOK_RETURN_IF_ERROR(app.ReadExtensionSettings(shared));
  return settings;
}

void ExposeReading(const Reading& reading, observe::Metrics& metrics) {
  app::ExposeReadModels(*reading.models, metrics);
  metrics.AddCallback("topic_repeats", "Duplicate event records dropped since the start", {},
                      [&reading] { return static_cast<double>(reading.source->repeats()); });
  metrics.AddCallback("topic_dead_letters", "Records that were not events, skipped since the start", {},
                      [&reading] { return static_cast<double>(reading.source->foreign()); });
  metrics.AddCallback("topic_dead_letters_waiting", "Dead letters that are not on their topic yet", {},
                      [&reading] { return static_cast<double>(reading.letters->stats().waiting); });
  metrics.AddCallback("topic_dead_letters_given_up",
                      "Dead letters dropped since the start, because too many were waiting", {},
                      [&reading] { return static_cast<double>(reading.letters->stats().given_up); });
}

absl::StatusOr<Reading*> StartReading(const std::string& program, const QuerySettings& settings, const App& app,
                                      projection::ShownHandler on_shown, app::Host& host) {
  Reading& reading = host.Keep(std::make_unique<Reading>());
  store::RocksKeyValueOptions models;
  models.path = settings.data_dir + "/read-models";
  DAYBOOK_ASSIGN_OR_RETURN(reading.read_models, store::OpenRocksKeyValue(models));
  bus::KafkaOptions kafka = settings.kafka;
  kafka.figures = BusFigures(host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(reading.bus, bus::OpenKafkaBus(kafka));
  DAYBOOK_ASSIGN_OR_RETURN(
      reading.letters, bus::DeadLetterWriter::Start({.name = program, .topics = settings.events_topics}, *reading.bus));
  bus::TopicEventSourceOptions options;
  options.topics = settings.events_topics;
  options.name = "query";
  options.on_foreign = [&reading](const bus::Record& record, const absl::Status& why) {
    reading.letters->Write(record, why);
  };
  options.on_timelines = [&reading](std::string_view timelines) { return reading.history.FromTopics(timelines); };
  reading.source = std::make_unique<bus::TopicEventSource>(*reading.bus, options);
  projection::ProjectorOptions projector;
  projector.on_shown = std::move(on_shown);
  reading.models =
      std::make_unique<projection::ProjectionRunner>(*reading.source, *reading.read_models, std::move(projector));
  DAYBOOK_RETURN_IF_ERROR(app.AddModels(*reading.read_models, *reading.models));
  reading.models->Start();
  host.AtStop([&reading] { reading.models->Stop(); });
  ExposeReading(reading, host.metrics());
  host.health().AddCheck("read_models", [&reading] { return reading.models->Readiness(); });
  host.health().AddNote("read_models", [&reading] { return app::DescribeParked(*reading.models); });
  app::AddModelPages(*reading.models, host.pages());
  bus::DeadLetterTopicsOptions letters;
  letters.name = program;
  letters.topics = settings.events_topics;
  letters.stays_because =
      "the record is still on its topic, and was skipped because it is not an event: discard the dead letter";
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::DeadLetterTopics> followed,
                           bus::DeadLetterTopics::Start(std::move(letters), *reading.bus));
  host.AddDeadLetters(host.Keep(std::move(followed)));
  host.AddDeadLetters(host.Keep(std::make_unique<app::ParkedLetters>(*reading.models)));
  return &reading;
}

// Adds the checks whether the read models are complete, and whether they stay up to date. Gives the first one: until
// then the API would say 404 of what has not arrived yet. It does not depend on the second: what it has, it shows.
std::function<absl::Status()> AddFollowingChecks(app::FirstLoad& first, const projection::ProjectionRunner& models,
                                                 const app::LagBoard& lags, app::Host& host) {
  host.health().AddCheck("follows", [&models, &lags, lag = std::make_shared<observe::LagWatch>("events")] {
    return app::CheckFollowing(models, lags, *lag);
  });
  const auto is_complete = [&models, &first] {
    std::uint64_t position = std::numeric_limits<std::uint64_t>::max();
    std::uint64_t end = 0;
    for (const projection::ProjectionStatus& status : models.Status()) {
      if (!status.served) continue;
      position = std::min(position, status.position.value());
      end = std::max(end, status.log_end.value());
    }
    return first.Check(std::min(position, end), end, MonotonicNow());
  };
  host.health().AddCheck("first_load", is_complete);
  return is_complete;
}

// Backups of read models are pruned only in favour of read models with the same identity.
absl::Status IdentifyDirectory(const app::DataDirectory& directory) {
  const auto recorded = store::internal::ReadHistoryFile(directory.path);
  if (!absl::IsDataLoss(recorded.status())) DAYBOOK_RETURN_IF_ERROR(recorded.status());
  const bool belongs_to_log = recorded.ok() && !recorded->logs.empty();
  if (belongs_to_log || (recorded.ok() && recorded->identity != 0 && !directory.is_new)) return absl::OkStatus();
  return store::internal::WriteHistoryFile(directory.path, {.identity = store::internal::NewLogId()});
}

absl::Status Start(const std::string& program, const QuerySettings& settings, const App& app,
                   const QueryService& service, app::Host& host) {
  if (app.HasProcesses()) {
    return absl::FailedPreconditionError(
        "process managers run only in the program that holds the log: start the service with App::Main, or leave them "
        "out of this program's App");
  }
  DAYBOOK_ASSIGN_OR_RETURN(
      app::DataDirectory opened,
      app::OpenDataDirectory(settings.data_dir, {"read-models"},
                             settings.must_exist ? app::NewDirectory::kRefuse : app::NewDirectory::kCreate));
  const app::DataDirectory& directory = host.Keep(std::make_unique<app::DataDirectory>(std::move(opened)));
  app::ExposeDataDirectory(directory, host.metrics());
  DAYBOOK_RETURN_IF_ERROR(IdentifyDirectory(directory));
  // Before anything is written: if this start fails, the next one still knows that the data is not complete.
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<app::FirstLoad> first_load,
                           app::FirstLoad::Start(directory, settings.upstream_admin, DurablePositionIn));
  app::FirstLoad& first = host.Keep(std::move(first_load));
  app::LagBoard& lags = host.Keep(std::make_unique<app::LagBoard>(host.metrics(), service.captured));
  DAYBOOK_ASSIGN_OR_RETURN(Reading* const reading, StartReading(program, settings, app, lags.handler(), host));
  host.AddStore(directory.path, {.folder = "read-models", .rows = reading->read_models.get()});
  projection::ProjectionRunner& models = *reading->models;
  http::AddPages(std::vector{app::StatusPage(models, lags, Clock::System(), ToJson(directory))}, host.pages());
  const std::function<absl::Status()> is_complete = AddFollowingChecks(first, models, lags, host);
  app::Engine* engine = nullptr;
  if (!settings.writes.address.empty()) {
    internal::LogWrites(settings.writes, service.writes_note);
    DAYBOOK_ASSIGN_OR_RETURN(
        engine, internal::StartRemoteWrites(settings.writes, settings.writes_timeout, app, reading->history, host));
  }
  DAYBOOK_RETURN_IF_ERROR(host.ServeAdmin(settings.edges.admin_address));
  http::Router router;
  std::vector<rpc::ServiceEntry> services;
  const auto opens_when = [&models, is_complete] {
    const absl::Status caught_up = models.Readiness();
    return caught_up.ok() ? is_complete() : caught_up;
  };
  const app::ApiContext context = {models, engine, app::MakeAdmission(settings.edges, opens_when, host),
                                   &reading->history.history()};
  DAYBOOK_RETURN_IF_ERROR(app.ServeExtensions(context, router, services));
  DAYBOOK_ASSIGN_OR_RETURN(const app::Edges* const edges,
                           app::Edges::Serve(settings.edges, std::move(router), std::move(services), host));
  Log(LogLevel::kInfo, "serving",
      {{"rest", edges->rest_address()},
       {"grpc", edges->grpc_address()},
       {"admin", host.admin_address()},
       {"brokers", settings.kafka.brokers},
       {"topics", absl::StrJoin(settings.events_topics, ",")},
       {"data_dir", settings.data_dir}});
  return absl::OkStatus();
}

}  // namespace

int RunQueries(int argc, char** argv, ConfigOptions about, const App& app, const QueryService& service) {
  about.defaults.try_emplace("data_dir", about.program + "-data");
  about.defaults.try_emplace("events_topics", absl::StrJoin(service.events_topics, ","));
  return observe::RunProgram(
      argc, argv, about, [&] { return ReadQuerySettings(about.program, app); },
      [&](const QuerySettings& settings) {
        return app::ServeUntilShutdown(
            {about.program, about.version, ""},
            {settings.wait_for_data ? settings.data_dir : "", settings.edges.admin_address, {}},
            [&](app::Host& host) { return Start(about.program, settings, app, service, host); });
      });
}

}  // namespace daybook::topics
