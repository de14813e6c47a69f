#include "daybook/topics/command_program.h"

#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "daybook/app/admin_protection.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/startup/assembly.h"
#include "daybook/app/schemas.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/observe/program.h"
#include "daybook/topics/internal/compat/command_engine.h"
#include "daybook/topics/internal/hosted_bus.h"
#include "daybook/topics/internal/publish/command_role.h"
#include "daybook/topics/internal/publish/topic_settings.h"

DAYBOOK_FLAG(std::string, data_dir, "Data", "", "where the log is stored; created if it does not exist");
DAYBOOK_FLAG(bool, must_exist, "Data", false, "refuse to start if the data directory holds no data");
DAYBOOK_FLAG(bool, continuous_backup, "Data", false,
             "keep recent commits in memory for `daybook backup --follow`; only for a single instance");
DAYBOOK_FLAG(bool, wait_for_data, "Data", false,
             "if another process uses data_dir, wait until it exits instead of failing immediately");
DAYBOOK_FLAG(
    absl::Duration, outcome_retention, "Data", absl::Hours(168),
    "how long outcomes are kept for deduplication: within this time, a retried command gets the same response");
DAYBOOK_FLAG(std::vector<std::string>, accept_schema_changes, "Data", {},
             "full names of fields, enum values or event types whose change may misread stored events; needed once");

DAYBOOK_FLAG(std::string, admin_address, "Edges", "127.0.0.1:9092",
             "listen address for /livez, /readyz, /status, /metrics and /version");
DAYBOOK_FLAG(absl::Duration, drain_timeout, "Edges", absl::Seconds(10),
             "how long commands in flight may take after SIGTERM; publishing their events may then take as long again");

namespace daybook::topics {

namespace {

struct CommandSettings : app::Settings {
  internal::TopicSettings topics;
  app::EdgeSettings admin;  // apart from `edges`, because there is no API whose access rules could apply
  app::DataWait wait;
  erasure::SweepOptions sweep;
};

absl::StatusOr<CommandSettings> ReadCommandSettings(const std::string& program, const CommandService& service,
                                                    const std::string& captured) {
  CommandSettings settings;
  DAYBOOK_ASSIGN_OR_RETURN(settings.topics, internal::ReadTopicSettings(service));
  settings.topics.kafka.client_id = program;
  internal::CommandRoleOptions& role = settings.topics.role;
  role.stages.consumes = true;
  role.stages.publishes = true;
  role.captured = captured;
  role.drain_timeout = FlagValue(FLAGS_drain_timeout);
  role.serves_api = false;
  role.gate_timeout = absl::ZeroDuration();  // query services wait for its readiness
  CommandSideOptions& side = role.stages.side;
  side.data_dir = FlagValue(FLAGS_data_dir);
  side.outcome_retention = FlagValue(FLAGS_outcome_retention);
  settings.must_exist = FlagValue(FLAGS_must_exist);
  settings.continuous_backup = FlagValue(FLAGS_continuous_backup);
  settings.accept_schema_changes = FlagValue(FLAGS_accept_schema_changes);
  settings.edges.drain_timeout = role.drain_timeout;
  settings.edges.admin_address = FlagValue(FLAGS_admin_address);
  settings.admin = settings.edges;
  DAYBOOK_RETURN_IF_ERROR(app::ReadAdminSettings(settings.admin));
  settings.edges.edition = settings.admin.edition;
  settings.wait = {
      FlagValue(FLAGS_wait_for_data) ? side.data_dir : "", settings.edges.admin_address, {}, settings.admin.admin_tls};
  if (side.data_dir.empty()) return absl::InvalidArgumentError("--data_dir must not be empty");
  if (settings.edges.admin_address.empty()) return absl::InvalidArgumentError("--admin_address must not be empty");
  if (settings.topics.kafka.brokers.empty()) return absl::InvalidArgumentError("--kafka_brokers is missing");
  if (side.outcome_retention <= absl::ZeroDuration()) {
    return absl::InvalidArgumentError("--outcome_retention must be positive");
  }
  DAYBOOK_ASSIGN_OR_RETURN(settings.sweep, erasure::internal::ReadSweepOptions());
  const bool erases = settings.sweep.interval != absl::InfiniteDuration() || !settings.sweep.register_file.empty();
  if (erases && service.aggregates.parts.empty()) {
    return absl::InvalidArgumentError(
        "--erasure_sweep and --erasure_register need a program that declares its aggregates with AggregatesOf(app)");
  }
  return settings;
}

absl::Status Start(const CommandSettings& settings, const app::Authentication& authentication, app::Host& host) {
  app::EdgeSettings admin = settings.admin;
  DAYBOOK_RETURN_IF_ERROR(app::ProtectAdmin(authentication, admin, host));
  const CommandSideOptions& side = settings.topics.role.stages.side;
  DAYBOOK_ASSIGN_OR_RETURN(bus::Bus* const topics, internal::OpenHostedBus(settings.topics.kafka, host));
  app::internal::ServiceParts parts;
  parts.edition = settings.edges.edition;
  parts.aggregates = side.service.aggregates.parts;
  const auto open_log = [&side](app::EngineOptions options) {
    auto engine = internal::OpenCommandEngine(side, std::move(options));
    if (engine.ok()) app::KeepSchemas((*engine)->directory().path, side.service.aggregates.schemas);
    return engine;
  };
  DAYBOOK_RETURN_IF_ERROR(app::internal::StartService(
      std::move(parts), open_log, settings,
      {internal::NewCommandRole(settings.topics.role, topics), erasure::Sweep(settings.sweep)}, host));
  Log(LogLevel::kInfo, "serving",
      {{"admin", host.admin_address()}, {"brokers", settings.topics.kafka.brokers}, {"data_dir", side.data_dir}});
  return absl::OkStatus();
}

}  // namespace

int RunCommands(int argc, char** argv, ConfigOptions about, const CommandService& service,
                const std::string& captured) {
  return RunCommands(argc, argv, std::move(about), service, captured, {});
}

int RunCommands(int argc, char** argv, ConfigOptions about, const CommandService& service, const std::string& captured,
                const app::Authentication& authentication) {
  about.defaults.try_emplace("data_dir", about.program + "-data");
  return observe::RunProgram(
      argc, argv, about, [&] { return ReadCommandSettings(about.program, service, captured); },
      [&](const CommandSettings& settings) {
        if (const std::optional<absl::Status> done = internal::RunTopicTask(settings.topics, std::cout)) return *done;
        return app::ServeUntilShutdown({about.program, about.version, ""}, settings.wait,
                                       [&](app::Host& host) { return Start(settings, authentication, host); });
      });
}

}  // namespace daybook::topics
