#include "daybook/topics/internal/query/query_settings.h"

#include <cstddef>

#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/status.h"

DAYBOOK_FLAG(
    std::string, events_from, "Events", "topics",
    "where a query service reads events: topics, or command_side, which uses writes_address and needs no Kafka");
DAYBOOK_FLAG(std::vector<std::string>, events_topics, "Events", {},
             "all topics to which the command service publishes its events");

DAYBOOK_FLAG(std::string, cursor_secret_file, "Edges", "",
             "a file with at least 32 random characters, the same for all query services, with which they encrypt the "
             "list cursors of restricted callers; empty = such a cursor is valid only in the process that issued it");

DAYBOOK_FLAG(absl::Duration, writes_timeout, "Writes", absl::Seconds(10),
             "timeout for a write that is forwarded to the command service");

namespace daybook::topics::internal {
namespace {

constexpr std::size_t kCursorSecretBytesMin = 32;  // a caller who has a cursor can try secrets offline

absl::StatusOr<std::string> ReadCursorSecret(const std::string& path) {
  if (path.empty()) return std::string();
  absl::StatusOr<std::string> secret = ReadSecretFile(path);
  if (secret.ok() && secret->size() >= kCursorSecretBytesMin) return secret;
  const std::string why =
      secret.ok() ? absl::StrCat(path, ": the secret is too short") : std::string(secret.status().message());
  return absl::InvalidArgumentError(
      absl::StrCat("--cursor_secret_file: ", why, ". Create it with `openssl rand -hex 32`"));
}

}  // namespace

absl::StatusOr<QueryRoleOptions> ReadQueryRoleOptions(const std::string& program, const app::Settings& settings,
                                                      const std::vector<std::string>& events_topics) {
  QueryRoleOptions options;
  options.kafka_brokers = SettingText("kafka_brokers").value_or("");
  options.program = program;
  options.restricts_callers = settings.edges.admission.knows_clients();
  if (settings.partitions > 1) options.assumed_partitions = settings.partitions;
  DAYBOOK_ASSIGN_OR_RETURN(options.writes, ReadWritesSettings());
  DAYBOOK_RETURN_IF_ERROR(ProtectWrites(settings.edges, options.writes));
  const std::string events_from = FlagValue(FLAGS_events_from);
  if (events_from == "command_side") {
    options.events_from = EventsFrom::kCommandSide;
    if (options.writes.address.empty()) {
      return absl::InvalidArgumentError(
          "--events_from=command_side needs --writes_address, the address of the command side");
    }
  } else if (events_from == "topics") {
    options.events_topics = FlagValue(FLAGS_events_topics);
    if (options.events_topics.empty()) options.events_topics = events_topics;
    if (options.events_topics.empty()) {
      return absl::InvalidArgumentError("--events_topics must not be empty, unless you set --events_from=command_side");
    }
  } else {
    return absl::InvalidArgumentError(
        absl::StrCat("--events_from must be topics or command_side, not \"", events_from, "\""));
  }
  options.writes_timeout = FlagValue(FLAGS_writes_timeout);
  if (options.writes_timeout <= absl::ZeroDuration() || options.writes_timeout > absl::Seconds(30)) {
    return absl::InvalidArgumentError("--writes_timeout must be positive and at most 30s");
  }
  DAYBOOK_ASSIGN_OR_RETURN(options.cursor_secret, ReadCursorSecret(FlagValue(FLAGS_cursor_secret_file)));
  return options;
}

}  // namespace daybook::topics::internal
