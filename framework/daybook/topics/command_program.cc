#include "daybook/topics/command_program.h"

#include <cstdint>
#include <iostream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/data_directory.h"
#include "daybook/app/first_load.h"
#include "daybook/app/host.h"
#include "daybook/app/schemas.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/dead_letter_replay.h"
#include "daybook/bus/dead_letter_topics.h"
#include "daybook/bus/kafka/kafka_bus.h"
#include "daybook/forwarding/command_server.h"
#include "daybook/observe/lag_watch.h"
#include "daybook/observe/program.h"
#include "daybook/topics/bus_figures.h"
#include "daybook/topics/command_metrics.h"
#include "daybook/topics/internal/writes_settings.h"
#include "daybook/topics/kafka_settings.h"

DAYBOOK_FLAG(std::string, data_dir, "Data", "", "where the log is stored; created if it does not exist");
DAYBOOK_FLAG(bool, must_exist, "Data", false, "refuse to start if the data directory holds no data");
DAYBOOK_FLAG(bool, wait_for_data, "Data", false,
             "if another process uses data_dir, wait until it exits instead of failing immediately");
DAYBOOK_FLAG(
    absl::Duration, outcome_retention, "Data", absl::Hours(168),
    "how long outcomes are kept for deduplication: within this time, a retried command gets the same response");

DAYBOOK_FLAG(std::string, admin_address, "Edges", "127.0.0.1:9092",
             "listen address for /livez, /readyz, /status, /metrics and /version");
DAYBOOK_FLAG(absl::Duration, drain_timeout, "Edges", absl::Seconds(10),
             "how long commands in flight may take after SIGTERM; publishing their events may then take as long again");

DAYBOOK_FLAG(int, in_flight_max, "Topics", 4096, "maximum commands in flight; the others stay on their topics");
DAYBOOK_FLAG(std::vector<std::string>, forget_positions, "Topics", {},
             "command topics to read from their first record again, because they were recreated");
DAYBOOK_FLAG(std::vector<std::string>, upstream_admin, "Topics", {},
             "admin addresses of the gateways: on its first start, this process is not ready until one of them is, "
             "because commands may still be missing; empty = not checked");
DAYBOOK_FLAG(bool, create_topics, "Topics", true, "create the topics that do not exist");
DAYBOOK_FLAG(
    int, replication, "Topics", 0,
    "replication factor of the topics that it creates; 0 = three, or the number of brokers if there are fewer");

DAYBOOK_FLAG(
    std::string, replay_dead_letters, "Instead of serving", "",
    "resend the dead letters of this command topic, unless there is a later command for the same aggregate, then exit");
DAYBOOK_FLAG(bool, recover_from_topics, "Instead of serving", false,
             "append the events that the event topics have and the log lacks, as after a restore, then exit");

namespace daybook::topics {

namespace {

constexpr absl::Duration kReplayTimeout = absl::Minutes(10);

struct CommandSettings {
  CommandSideOptions side;
  std::string data_dir;
  bool must_exist = false;
  bool wait_for_data = false;
  std::string admin_address;
  std::vector<std::string> upstream_admin;
  absl::Duration drain_timeout;
  std::string replay_dead_letters;  // of this topic, instead of serving
  bool recover_from_topics = false;
  bus::KafkaOptions kafka;
  internal::WritesSettings writes;
};

absl::Status CheckNumbers(const CommandSideOptions& side, int in_flight_max) {
  if (side.outcome_retention <= absl::ZeroDuration()) {
    return absl::InvalidArgumentError("--outcome_retention must be positive");
  }
  if (in_flight_max < 1 || in_flight_max > 1'000'000) {
    return absl::InvalidArgumentError("--in_flight_max must be 1 to 1000000");
  }
  if (side.replication < 0 || side.replication > 32) {
    return absl::InvalidArgumentError("--replication must be 0 to 32");
  }
  return absl::OkStatus();
}

absl::StatusOr<CommandSettings> ReadCommandSettings(const std::string& program) {
  CommandSettings settings;
  settings.data_dir = FlagValue(FLAGS_data_dir);
  if (settings.data_dir.empty()) return absl::InvalidArgumentError("--data_dir must not be empty");
  settings.must_exist = FlagValue(FLAGS_must_exist);
  settings.wait_for_data = FlagValue(FLAGS_wait_for_data);
  settings.admin_address = FlagValue(FLAGS_admin_address);
  settings.upstream_admin = FlagValue(FLAGS_upstream_admin);
  settings.drain_timeout = FlagValue(FLAGS_drain_timeout);
  settings.replay_dead_letters = FlagValue(FLAGS_replay_dead_letters);
  settings.recover_from_topics = FlagValue(FLAGS_recover_from_topics);
  if (settings.recover_from_topics && !settings.replay_dead_letters.empty()) {
    return absl::InvalidArgumentError("--recover_from_topics and --replay_dead_letters cannot be used together");
  }
  DAYBOOK_ASSIGN_OR_RETURN(settings.kafka, ReadKafkaSettings(program));
  DAYBOOK_ASSIGN_OR_RETURN(settings.writes, internal::ReadWritesSettings());
  if (settings.admin_address.empty()) return absl::InvalidArgumentError("--admin_address must not be empty");
  if (settings.kafka.brokers.empty()) return absl::InvalidArgumentError("--kafka_brokers is missing");
  CommandSideOptions& side = settings.side;
  side.data_dir = settings.data_dir;
  side.outcome_retention = FlagValue(FLAGS_outcome_retention);
  side.forget_positions = FlagValue(FLAGS_forget_positions);
  side.topics =
      FlagValue(FLAGS_create_topics) ? CommandSideOptions::Topics::kCreate : CommandSideOptions::Topics::kExpect;
  side.replication = FlagValue(FLAGS_replication);
  const int in_flight_max = FlagValue(FLAGS_in_flight_max);
  DAYBOOK_RETURN_IF_ERROR(CheckNumbers(side, in_flight_max));
  side.in_flight_max = static_cast<std::size_t>(in_flight_max);
  return settings;
}

absl::Status Replay(const CommandSettings& settings) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto bus, bus::OpenKafkaBus(settings.kafka));
  DAYBOOK_ASSIGN_OR_RETURN(const bus::ReplayReport report,
                           bus::ReplayDeadLetters(*bus, settings.replay_dead_letters, kReplayTimeout));
  std::cout << report.sent << " dead letters resent; skipped: " << report.overtaken
            << " with a later command for the same aggregate, " << report.without_key << " without a key";
  if (report.handled > 0) std::cout << ", " << report.handled << " that were resent or discarded individually";
  std::cout << std::endl;
  return absl::OkStatus();
}

absl::StatusOr<app::DataDirectory> OpenCommandDirectory(const CommandSettings& settings, app::NewDirectory if_new) {
  // The log of a service with several partitions is not for this process.
  DAYBOOK_RETURN_IF_ERROR(app::EventLogsIn(settings.data_dir, 1).status());
  return app::OpenDataDirectory(settings.data_dir, {"events/0"}, if_new);
}

// It ignores --must_exist, which a service's settings often have: an empty directory is what it recovers into.
absl::Status Recover(const CommandSettings& settings) {
  DAYBOOK_RETURN_IF_ERROR(OpenCommandDirectory(settings, app::NewDirectory::kCreate).status());
  DAYBOOK_ASSIGN_OR_RETURN(const auto bus, bus::OpenKafkaBus(settings.kafka));
  DAYBOOK_ASSIGN_OR_RETURN(const RecoveredEvents recovered, RecoverFromTopics(settings.side, *bus));
  std::cout << recovered.end.value() - recovered.after.value() << " events recovered; the log ends at position "
            << recovered.end.value() << ". Start the service without --recover_from_topics." << std::endl;
  return absl::OkStatus();
}

// How many commands were dealt with, and how many there are. Those that were set aside have no outcome, but are dealt
// with, too.
std::pair<std::uint64_t, std::uint64_t> ReadOf(const CommandSide& side) {
  const bus::CommandConsumerStats read = side.consumer().stats();
  const std::uint64_t done = read.answered + read.dead_letters;
  return {done, done + read.in_flight + read.lag_records};
}

// Whether the log is complete, and commands and events do not pile up.
void AddFollowingChecks(std::unique_ptr<app::FirstLoad> first_load, const CommandSide& side, app::Host& host) {
  host.health().AddCheck("follows", [&side, commands = std::make_shared<observe::LagWatch>("commands"),
                                     events = std::make_shared<observe::LagWatch>("events")] {
    const absl::Duration now = MonotonicNow();
    const auto [done, all] = ReadOf(side);
    DAYBOOK_RETURN_IF_ERROR(commands->Check(done, all, now));
    const bus::EventPublisherStats published = side.publisher().stats();
    return events->Check(published.published.value(), published.durable.value(), now);
  });
  app::FirstLoad& first = host.Keep(std::move(first_load));
  host.health().AddCheck("first_load", [&side, &first] {
    const auto [done, all] = ReadOf(side);
    return first.Check(done, all, MonotonicNow());
  });
}

// Takes the writes that query services pass on, and lets them read single streams and outcomes.
absl::Status ServeWrites(internal::WritesSettings writes, CommandSide& side, app::Host& host) {
  forwarding::CommandServerOptions options;
  options.address = writes.address;
  options.tls = writes.tls;
  options.copies = [&side] { return std::vector{forwarding::CopyState{.health = side.CommandsReadiness()}}; };
  options.timelines = [&side] { return side.timelines(); };
  // The pointer owns nothing: the side outlives the server.
  options.copy_of =
      [&side, log = std::shared_ptr<store::EventStore>(std::shared_ptr<void>(), &side.store())](PartitionId partition) {
        return partition == PartitionId(0) && side.timelines() ? log : nullptr;
      };
  auto server = forwarding::CommandServer::Start(options, side.router(), side.partition());
  if (!server.ok()) return Annotate(server.status(), "--writes_address");
  writes.address = absl::StrCat(writes.host(), ":", host.Keep(*std::move(server)).port());
  internal::LogWrites(writes, "");
  return absl::OkStatus();
}

absl::Status Start(const CommandSettings& settings, const std::string& captured, app::Host& host) {
  const app::NewDirectory if_new = settings.must_exist ? app::NewDirectory::kRefuse : app::NewDirectory::kCreate;
  DAYBOOK_ASSIGN_OR_RETURN(app::DataDirectory opened, OpenCommandDirectory(settings, if_new));
  app::DataDirectory& directory = host.Keep(std::make_unique<app::DataDirectory>(std::move(opened)));
  app::ExposeDataDirectory(directory, host.metrics());
  bus::KafkaOptions kafka = settings.kafka;
  kafka.figures = BusFigures(host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Bus> brokers, bus::OpenKafkaBus(kafka));
  bus::Bus& topics = host.Keep(std::move(brokers));
  CommandSideOptions options = settings.side;
  std::unique_ptr<app::FirstLoad> first_load;
  options.check_log = [&](Position end) -> absl::Status {
    DAYBOOK_RETURN_IF_ERROR(app::CheckLog(end, if_new, directory));
    // Before anything is written: if this start fails, the next one still knows that the data is not complete.
    DAYBOOK_ASSIGN_OR_RETURN(first_load, app::FirstLoad::Start(directory, settings.upstream_admin));
    return absl::OkStatus();
  };
  options.on_answered = CommandLatencies(captured, host.metrics());
  options.on_published = PublishLatencies(host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<CommandSide> started, CommandSide::Start(options, topics));
  CommandSide& side = host.Keep(std::move(started));
  app::KeepSchemas(directory.path, options.service.aggregates.schemas);
  host.AtStop([&side, grace = settings.drain_timeout] { side.Stop(grace); });
  host.AddStore(directory.path, {.folder = "events/0", .events = &side.store()});
  ExposeCommandSide(side, host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(
      std::unique_ptr<bus::DeadLetterTopics> followed,
      bus::DeadLetterTopics::Start({.name = options.service.name, .topics = options.service.command_topics}, topics));
  bus::DeadLetterTopics& letters = host.Keep(std::move(followed));
  host.AddDeadLetters(letters);
  host.health().AddCheck("partition", [&side] { return side.CommandsReadiness(); });
  host.health().AddCheck("commands", [&side] { return side.consumer().Readiness(); });
  host.health().AddCheck("events", [&side] { return side.publisher().Readiness(); });
  host.health().AddCheck("topics", [&side] { return side.TopicsReadiness(); });
  host.pages().Add(http::Method::kGet, "/status", http::Answering([&side, &directory, &letters](const http::Request&) {
                     return http::Response(http::StatusCode::kOk, "application/json",
                                           StatusOf(side, letters, directory));
                   }));
  AddFollowingChecks(std::move(first_load), side, host);
  if (!settings.writes.address.empty()) DAYBOOK_RETURN_IF_ERROR(ServeWrites(settings.writes, side, host));
  DAYBOOK_RETURN_IF_ERROR(host.ServeAdmin(settings.admin_address));
  Log(LogLevel::kInfo, "serving",
      {{"admin", host.admin_address()}, {"brokers", settings.kafka.brokers}, {"data_dir", settings.data_dir}});
  return absl::OkStatus();
}

}  // namespace

int RunCommands(int argc, char** argv, ConfigOptions about, const CommandService& service,
                const std::string& captured) {
  about.defaults.try_emplace("data_dir", about.program + "-data");
  return observe::RunProgram(
      argc, argv, about, [&] { return ReadCommandSettings(about.program); },
      [&](CommandSettings settings) {
        if (!settings.replay_dead_letters.empty()) return Replay(settings);
        settings.side.service = service;
        if (settings.recover_from_topics) return Recover(settings);
        return app::ServeUntilShutdown({about.program, about.version, ""},
                                       {settings.wait_for_data ? settings.data_dir : "", settings.admin_address, {}},
                                       [&](app::Host& host) { return Start(settings, captured, host); });
      });
}

}  // namespace daybook::topics
