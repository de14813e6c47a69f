#include "daybook/topics/query_program.h"

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/host.h"
#include "daybook/base/log.h"
#include "daybook/base/secret_file.h"
#include "daybook/base/status.h"
#include "daybook/bus/kafka/kafka_bus.h"
#include "daybook/observe/program.h"
#include "daybook/topics/bus_figures.h"
#include "daybook/topics/internal/query_service.h"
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

DAYBOOK_FLAG(std::string, cursor_secret_file, "Edges", "",
             "a file with at least 32 random characters, the same for all query services, with which they encrypt the "
             "list cursors of restricted callers; empty = such a cursor is valid only in the process that issued it");

DAYBOOK_FLAG(absl::Duration, writes_timeout, "Writes", absl::Seconds(10),
             "timeout for a write that is forwarded to the command service");

namespace daybook::topics {

namespace {

constexpr std::size_t kCursorSecretBytesMin = 32;  // a caller who has a cursor can try secrets offline

struct QuerySettings : internal::QueryServiceOptions {
  bool wait_for_data = false;
  bus::KafkaOptions kafka;
};

absl::StatusOr<std::string> ReadCursorSecret(const std::string& path) {
  if (path.empty()) return std::string();
  absl::StatusOr<std::string> secret = ReadSecretFile(path);
  if (secret.ok() && secret->size() >= kCursorSecretBytesMin) return secret;
  const std::string why =
      secret.ok() ? absl::StrCat(path, ": the secret is too short") : std::string(secret.status().message());
  return absl::InvalidArgumentError(
      absl::StrCat("--cursor_secret_file: ", why, ". Create it with `openssl rand -hex 32`"));
}

absl::StatusOr<QuerySettings> ReadQuerySettings(const std::string& program, const App& app,
                                                const QueryService& service) {
  QuerySettings settings;
  settings.program = program;
  settings.captured = service.captured;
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
  DAYBOOK_ASSIGN_OR_RETURN(settings.cursor_secret, ReadCursorSecret(FlagValue(FLAGS_cursor_secret_file)));
  app::Settings shared;
  shared.data_dir = settings.data_dir;
  shared.must_exist = settings.must_exist;
  shared.edges = settings.edges;
  DAYBOOK_RETURN_IF_ERROR(app.ReadExtensionSettings(shared));
  return settings;
}

absl::Status Start(const QuerySettings& settings, const App& app, const QueryService& service, app::Host& host) {
  bus::KafkaOptions kafka = settings.kafka;
  kafka.figures = BusFigures(host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Bus> brokers, bus::OpenKafkaBus(kafka));
  bus::Bus& topics = host.Keep(std::move(brokers));
  if (!settings.writes.address.empty()) internal::LogWrites(settings.writes, service.writes_note);
  DAYBOOK_ASSIGN_OR_RETURN(const app::Edges* const edges, internal::StartQueryService(settings, app, topics, host));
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
      argc, argv, about, [&] { return ReadQuerySettings(about.program, app, service); },
      [&](const QuerySettings& settings) {
        return app::ServeUntilShutdown(
            {about.program, about.version, ""},
            {settings.wait_for_data ? settings.data_dir : "", settings.edges.admin_address, {}},
            [&](app::Host& host) { return Start(settings, app, service, host); });
      });
}

}  // namespace daybook::topics
