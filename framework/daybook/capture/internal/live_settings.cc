#include "daybook/capture/internal/live_settings.h"

#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/capture/internal/schema_registry.h"
#include "daybook/topics/internal/publish/forget_positions.h"

DAYBOOK_FLAG(std::string, sources, "Capture", "",
             "the captured databases, each with the prefix of its topics: uk:db-uk,eu:db-eu");
DAYBOOK_FLAG(std::string, kafka_connect, "Capture", "",
             "the REST address of Kafka Connect, such as http://connect:8083: the gateway checks the settings and "
             "tasks of its connectors there; required with live topics; none = read them unchecked");
DAYBOOK_FLAG(std::vector<std::string>, accept_connector_settings, "Capture", {},
             "continue although a connector's settings can change values or lose changes; the pause names the value");
DAYBOOK_FLAG(absl::Duration, heartbeat_timeout, "Capture", absl::Seconds(30),
             "how long the connector may send neither changes nor heartbeats before it is considered dead: at least "
             "three times its heartbeat.interval.ms; 0 = not monitored");
DAYBOOK_FLAG(std::string, missing_history, "Capture", "refuse",
             "what to do about a topic whose first records are gone when it is first read: refuse, or accept");
DAYBOOK_FLAG(std::string, schema_registry, "Capture", "",
             "the URL of a Confluent-compatible schema registry, for connectors that write Avro; empty = JSON only");
DAYBOOK_FLAG(std::string, schema_registry_user, "Capture", "", "the user name or API key for the schema registry");
DAYBOOK_FLAG(std::string, schema_registry_password_file, "Capture", "", "a file with that user's password");
DAYBOOK_FLAG(std::string, schema_registry_token_file, "Capture", "",
             "a file with a bearer token for the schema registry, instead of a user; another program may renew it");
DAYBOOK_FLAG(std::string, schema_registry_ca_file, "Capture", "",
             "TLS: CA certificates for verifying the schema registry (PEM); empty = the system's");
DAYBOOK_FLAG(std::vector<std::string>, schema_registry_skip_ids, "Capture", {},
             "ids of lost or unsupported schemas, separated by commas; their records are dead-lettered instead of "
             "pausing capture");
DAYBOOK_FLAG(bool, avro_trust_defaults, "Capture", false,
             "read nullable columns with defaults from Avro; set it only if the converter keeps NULL, or if NULL may "
             "arrive as the default");

DAYBOOK_FLAG(std::string, missing_rows, "Instead of serving", "",
             "what to do about rows that the newest full snapshot does not have, because they were deleted unnoticed: "
             "list, forget, or forget_all, which also forgets the rows of tables that are not in the snapshot at all");

namespace daybook::capture {
namespace {

absl::StatusOr<SchemaRegistryOptions> ReadRegistrySettings() {
  SchemaRegistryOptions registry = {.url = FlagValue(FLAGS_schema_registry),
                                    .user = FlagValue(FLAGS_schema_registry_user),
                                    .password_file = FlagValue(FLAGS_schema_registry_password_file),
                                    .ca_file = FlagValue(FLAGS_schema_registry_ca_file)};
  registry.token_file = FlagValue(FLAGS_schema_registry_token_file);
  registry.trusts_defaults = FlagValue(FLAGS_avro_trust_defaults);
  for (const std::string& text : FlagValue(FLAGS_schema_registry_skip_ids)) {
    std::uint32_t id = 0;
    if (!absl::SimpleAtoi(text, &id)) return absl::InvalidArgumentError("--schema_registry_skip_ids must list numbers");
    registry.skipped_ids.insert(id);
  }
  if (!registry.url.empty()) {
    DAYBOOK_RETURN_IF_ERROR(internal::SchemaRegistry::Check(registry).status());
  } else if (!(registry.user + registry.password_file + registry.token_file + registry.ca_file).empty() ||
             !registry.skipped_ids.empty()) {
    return absl::InvalidArgumentError("the settings --schema_registry_* need --schema_registry");
  }
  return registry;
}

absl::StatusOr<std::string> ReadConnectAddress() {
  const std::string address = FlagValue(FLAGS_kafka_connect);
  if (address == "none") return "";
  if (!address.empty() || FlagValue(FLAGS_sources).empty() || !FlagValue(FLAGS_missing_rows).empty()) return address;
  return absl::InvalidArgumentError(absl::StrCat(
      "--", SettingName("sources"),
      " needs --kafka_connect, because a connector's settings can lose changes or mask values without a trace in its "
      "records. Give the REST address of Kafka Connect, such as http://connect:8083. If your provider offers none, "
      "check the settings yourself, and set --kafka_connect=none"));
}

}  // namespace

absl::StatusOr<MissingRowsAction> ReadMissingRowsAction() {
  return ParseMissingRowsAction(FlagValue(FLAGS_missing_rows));
}

absl::StatusOr<LiveGatewayOptions> ReadLiveSettings(const Database& database) {
  LiveGatewayOptions live;
  live.database = &database;
  absl::StatusOr<std::vector<Source>> sources = ParseSources(database, FlagValue(FLAGS_sources));
  if (!sources.ok()) return Annotate(sources.status(), "--" + SettingName("sources"));
  live.sources = *std::move(sources);
  DAYBOOK_ASSIGN_OR_RETURN(live.connect_address, ReadConnectAddress());
  DAYBOOK_ASSIGN_OR_RETURN(live.schema_registry, ReadRegistrySettings());
  live.accept_connector_settings = FlagValue(FLAGS_accept_connector_settings);
  live.heartbeat_timeout = FlagValue(FLAGS_heartbeat_timeout);
  if (live.heartbeat_timeout < absl::ZeroDuration()) {
    return absl::InvalidArgumentError("--heartbeat_timeout must not be negative");
  }
  live.forget_positions = topics::internal::ReadForgetPositions();
  const std::string missing = FlagValue(FLAGS_missing_history);
  if (missing == "accept") {
    live.missing_history = LiveGatewayOptions::MissingHistory::kAccept;
  } else if (missing != "refuse") {
    return absl::InvalidArgumentError(absl::StrCat("--missing_history must be refuse or accept, not ", missing));
  }
  return live;
}

}  // namespace daybook::capture
