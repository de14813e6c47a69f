#include "daybook/capture/internal/gateway_role.h"

#include <csignal>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/admin_protection.h"
#include "daybook/app/app.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/base/config.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/capture/internal/gateway_status.h"
#include "daybook/capture/internal/live_part.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/topics/client.h"

DAYBOOK_FLAG(bool, gateway_only, "Gateway", false,
             "run as a gateway, which has no log and no API, and publishes the captured changes as commands");
DAYBOOK_FLAG(std::string, group, "Gateway", "",
             "failover group: one gateway is active and publishes, and a standby replaces it if it dies or hangs; "
             "empty = the service's name followed by -gateway");
DAYBOOK_FLAG(absl::Duration, session_timeout, "Gateway", absl::Seconds(6),
             "how long the active gateway may be unreachable before failover");
DAYBOOK_FLAG(absl::Duration, hang_timeout, "Gateway", absl::Seconds(30),
             "how long the active gateway may make no progress before failover");
DAYBOOK_FLAG(int, command_partitions, "Gateway", 1,
             "partitions of the command topics, if the gateway creates them; the command service needs 1");

namespace daybook::capture::internal {
namespace {

constexpr char kRowsFolderPrefix[] = "gateway-";

absl::Status CheckGatewayOptions(const LiveGatewayOptions& live) {
  if (live.database->command_topics.empty()) {
    return absl::InvalidArgumentError(
        "--gateway_only needs command topics, and this program declares none in capture::Database. Remove the setting "
        "to capture into the program's own log");
  }
  if (live.sources.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("--gateway_only needs --", SettingName("sources"), ", such as uk:", live.database->name, "-uk"));
  }
  if (live.command_partitions < 1 || live.command_partitions > 10'000) {
    return absl::InvalidArgumentError("--command_partitions must be 1 to 10000");
  }
  if (live.session_timeout < absl::Milliseconds(200)) {
    return absl::InvalidArgumentError("--session_timeout must be at least 200ms");
  }
  if (live.hang_timeout < live.session_timeout) {
    return absl::InvalidArgumentError("--hang_timeout must not be shorter than --session_timeout");
  }
  return absl::OkStatus();
}

bool HoldsService(const std::string& data_dir) {
  return app::PartitionsIn(data_dir) > 0 || app::HasLog({.path = data_dir}, store::internal::kReadModelsFolder);
}

// `refusal` is set if the brokers refuse the settings for the group, which ends the process.
absl::Status Start(const GatewayRole& role, const App& app, const app::Settings& settings, app::Host& host,
                   absl::Status& refusal) {
  app::EdgeSettings edges = settings.edges;
  DAYBOOK_RETURN_IF_ERROR(
      app::ProtectAdmin(app::internal::PartsOf(app).authentication.value_or(app::Authentication()), edges, host));
  std::vector<std::string> stores;
  for (const Source& source : role.live.sources) stores.push_back(kRowsFolderPrefix + source.instance);
  DAYBOOK_ASSIGN_OR_RETURN(
      app::DataDirectory opened,
      app::OpenDataDirectory(settings.data_dir, stores,
                             settings.must_exist ? app::NewDirectory::kRefuse : app::NewDirectory::kCreate));
  const app::DataDirectory& directory = host.Keep(std::make_unique<app::DataDirectory>(std::move(opened)));
  app::ExposeDataDirectory(directory, host.metrics());
  LivePartOptions part;
  part.gateway = role.live;
  part.gateway.on_published = PublishedLatency(host.metrics());
  part.gateway.on_join_refused = [&refusal](const absl::Status& why) {
    refusal = why;
    std::raise(SIGTERM);
  };
  part.kafka = role.kafka;
  part.drain_timeout = edges.drain_timeout;
  part.directory = directory;
  DAYBOOK_RETURN_IF_ERROR(StartLiveGateway(std::move(part), host));
  erasure::internal::StartCompaction(role.sweep_interval, host);
  DAYBOOK_RETURN_IF_ERROR(host.ServeAdmin(edges.admin_address));
  const auto with_prefix = [](std::string* out, const Source& source) {
    absl::StrAppend(out, source.instance, ":", source.prefix);
  };
  Log(LogLevel::kInfo, "this is a gateway: it has no log, serves no API, and runs no other extensions");
  Log(LogLevel::kInfo, "serving",
      {{"admin", host.admin_address()},
       {"kafka", role.kafka.brokers},
       {role.live.database->name, absl::StrJoin(role.live.sources, ",", with_prefix)},
       {"group", role.live.group},
       {"data_dir", settings.data_dir}});
  return absl::OkStatus();
}

}  // namespace

void DeclareGatewayRole(app::Settings& settings) {
  using enum app::internal::ProcessRole;
  settings.roles.DeclareIfSet(kGateway, "gateway_only");
  settings.roles.DeclareIfSet(kGatewayOption, "group");
  for (const char* const setting : {"records", "instance"}) settings.roles.DeclareIfSet(kLogOption, setting);
  if (settings.continuous_backup) settings.roles.Declare(kLogOption, "continuous_backup");
}

absl::StatusOr<GatewayRole> ReadGatewayRole(LiveGatewayOptions live) {
  const std::string name = live.database->service + "-gateway";
  live.group = FlagValue(FLAGS_group);
  if (live.group.empty()) live.group = name;
  live.session_timeout = FlagValue(FLAGS_session_timeout);
  live.hang_timeout = FlagValue(FLAGS_hang_timeout);
  live.command_partitions = FlagValue(FLAGS_command_partitions);
  GatewayRole role;
  DAYBOOK_ASSIGN_OR_RETURN(role.kafka, topics::ReadKafkaSettings(name));
  if (role.kafka.brokers.empty()) return absl::InvalidArgumentError("--gateway_only needs --kafka_brokers");
  DAYBOOK_RETURN_IF_ERROR(CheckGatewayOptions(live));
  role.live = std::move(live);
  // The setting exists only if the app has the extension Sweep.
  DAYBOOK_ASSIGN_OR_RETURN(role.sweep_interval,
                           erasure::internal::ParseSweepInterval(SettingText("erasure_sweep").value_or("never")));
  return role;
}

absl::Status RunAsGateway(const GatewayRole& role, const App& app, const app::Settings& settings) {
  if (HoldsService(settings.data_dir)) {
    return absl::FailedPreconditionError(
        settings.data_dir +
        " holds a log or read models, which would miss the changes that a gateway reads. Remove "
        "--gateway_only, or give the gateway its own --data_dir, and move the folders gateway-* there");
  }
  const app::DataWait wait = {
      settings.wait_for_data ? settings.data_dir : "", settings.edges.admin_address, {}, settings.edges.admin_tls};
  absl::Status refusal;
  const absl::Status served =
      app::ServeUntilShutdown({app.info().name + "-gateway", app.info().version, ""}, wait,
                              [&](app::Host& host) { return Start(role, app, settings, host, refusal); });
  return served.ok() ? refusal : served;
}

absl::Status CheckIsNoGatewayDirectory(const std::string& data_dir) {
  if (HoldsService(data_dir)) return absl::OkStatus();
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(data_dir, error)) {
    if (!entry.path().filename().string().starts_with(kRowsFolderPrefix)) continue;
    return absl::InvalidArgumentError(
        data_dir +
        " has captured rows but no log, so it belongs to a gateway. Add --gateway_only, or choose another "
        "--data_dir");
  }
  return absl::OkStatus();
}

}  // namespace daybook::capture::internal
