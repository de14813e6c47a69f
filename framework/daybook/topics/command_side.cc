#include "daybook/topics/command_side.h"

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <map>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/app.h"
#include "daybook/app/internal/cluster_directory.h"
#include "daybook/base/check.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/dead_letter.h"
#include "daybook/bus/internal/log_recovery.h"
#include "daybook/runtime/internal/trial_partition.h"
#include "daybook/runtime/noted_processes.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/rocks/rocks_event_store.h"
#include "daybook/topics/internal/command_gate.h"

namespace daybook::topics {

namespace {

constexpr absl::Duration kTopicsTimeout = absl::Seconds(5);
constexpr absl::Duration kTopicsRetry = absl::Milliseconds(500);
constexpr absl::Duration kTopicsRetryIfRefused = absl::Seconds(2);  // the brokers log each refusal
constexpr absl::Duration kTopicsWatchInterval = absl::Seconds(1);
constexpr bus::Isolation kCommandIsolation =
    bus::Isolation::kReadUncommitted;  // the gateway's (docs/internals/design/capture.md)

absl::StatusOr<std::unique_ptr<store::EventStore>> OpenStore(const CommandSideOptions& options) {
  if (options.data_dir.empty()) return store::NewMemoryEventStore();
  DAYBOOK_RETURN_IF_ERROR(app::internal::StandaloneLogsIn(options.data_dir, 1).status());
  std::error_code error;
  std::filesystem::create_directories(options.data_dir + "/events", error);
  if (error) {
    return absl::UnavailableError(
        absl::StrCat("the data directory ", options.data_dir, " cannot be created: ", error.message()));
  }
  store::RocksEventStoreOptions events;
  events.path = absl::StrCat(options.data_dir, "/events/0");
  events.outcome_retention = options.outcome_retention;
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<store::EventStore> log, store::OpenRocksEventStore(events));
  DAYBOOK_RETURN_IF_ERROR(app::internal::CheckNotInCluster(options.data_dir, {&log, 1}));
  return log;
}

// Their events would have no topic, and nobody would continue what they have begun.
absl::Status CheckProcesses(store::EventStore& events, const CommandSideOptions& options) {
  DAYBOOK_ASSIGN_OR_RETURN(std::vector<std::string> processes, runtime::NotedProcesses(events));
  std::erase_if(processes, [&](const std::string& category) {
    const std::vector<bus::EventRoute>& routes = options.service.routes;
    return std::any_of(routes.begin(), routes.end(), [&](const auto& route) { return route.category == category; });
  });
  if (processes.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      options.data_dir, ": process managers have run on this log (", absl::StrJoin(processes, ", "),
      "), which this program does not have: start the one that has them, or choose another directory for this one"));
}

// The log of a command service, with an epoch to write under.
struct CommandLog {
  std::unique_ptr<store::EventStore> events;
  WriterEpoch epoch;
  bool continues_last_run = false;
};

absl::StatusOr<CommandLog> OpenCommandLog(const CommandSideOptions& options) {
  CommandLog log;
  DAYBOOK_ASSIGN_OR_RETURN(log.events, OpenStore(options));
  if (options.check_log) DAYBOOK_RETURN_IF_ERROR(options.check_log(log.events->DurableWatermark()));
  DAYBOOK_RETURN_IF_ERROR(CheckProcesses(*log.events, options));
  DAYBOOK_ASSIGN_OR_RETURN(log.epoch, runtime::TagStoredEvents(*log.events, options.service.aggregates.tagged));
  if (options.data_dir.empty()) return log;
  DAYBOOK_ASSIGN_OR_RETURN(log.continues_last_run,
                           store::internal::ContinuesLastRun(options.data_dir, {{log.events.get(), log.epoch}}));
  return log;
}

}  // namespace

ServiceAggregates internal::AggregatesIn(const App& app, const std::vector<std::string_view>& categories) {
  auto parts = app.aggregates();
  std::erase_if(parts, [&](const auto& part) {
    return !categories.empty() && std::find(categories.begin(), categories.end(), part.category) == categories.end();
  });
  DAYBOOK_CHECK(categories.empty() || parts.size() == categories.size(), "App::Add was called once for each aggregate");
  ServiceAggregates aggregates;
  for (const auto& part : parts) {
    if (part.tags) aggregates.tagged.push_back(*part.tags);
    aggregates.schemas.insert(aggregates.schemas.end(), part.schemas.begin(), part.schemas.end());
    aggregates.upcasters[part.category] = part.upcasters;
  }
  aggregates.open = [parts](runtime::Partition& partition, bus::CommandRouter& router) -> std::shared_ptr<void> {
    auto commanders = std::make_shared<std::vector<std::unique_ptr<app::internal::Commander>>>();
    for (const auto& part : parts) commanders->emplace_back(part.open(partition))->AddTo(router);
    return commanders;
  };
  return aggregates;
}

absl::StatusOr<RecoveredEvents> RecoverFromTopics(const CommandSideOptions& options, bus::Bus& bus) {
  DAYBOOK_ASSIGN_OR_RETURN(const CommandLog log, OpenCommandLog(options));
  runtime::internal::TrialPartition trial(*log.events);
  bus::CommandRouter router;
  const std::shared_ptr<void> aggregates = options.service.aggregates.open(trial, router);
  bus::internal::LogRecoveryOptions recovery;
  recovery.routes = options.service.routes;
  recovery.command_topics = options.service.command_topics;
  recovery.command_isolation = kCommandIsolation;
  recovery.tagged = options.service.aggregates.tagged;
  recovery.epoch = log.epoch;
  recovery.trial = &trial;
  recovery.trial_router = &router;
  // The lost run may have acknowledged events that it had not published yet.
  recovery.before_writing = [&] {
    return options.data_dir.empty() ? absl::OkStatus() : store::internal::RequestTimeline(options.data_dir);
  };
  const Position after = log.events->DurableWatermark();
  DAYBOOK_RETURN_IF_ERROR(bus::internal::RecoverLog(recovery, bus, *log.events));
  return RecoveredEvents{after, log.events->DurableWatermark()};
}

std::vector<bus::TopicSpec> TopicsOf(const CommandService& service, int replication) {
  std::vector<bus::TopicSpec> topics;
  const auto add = [&](const std::string& topic, std::map<std::string, std::string> config) {
    topics.push_back({.topic = topic,
                      .partitions = 1,
                      .replication = static_cast<std::int16_t>(replication),
                      .config = std::move(config)});
  };
  for (const std::string& topic : service.command_topics) {
    add(topic, {});
    add(bus::DeadLetterTopic(topic), {{"retention.ms", "-1"}});
  }
  for (const bus::EventRoute& route : service.routes) {
    add(route.events_topic, {{"retention.ms", "-1"}});
    add(bus::DeadLetterTopic(route.events_topic), {{"retention.ms", "-1"}});
  }
  for (const bus::EventRoute& route : service.routes) {
    if (!route.state_topic.empty()) add(route.state_topic, {{"cleanup.policy", "compact"}});
  }
  return topics;
}

struct CommandSide::Impl {
  explicit Impl(bus::Bus& bus) : bus(bus) {}

  absl::Status Start(const CommandSideOptions& options);
  void MakeTopics(const std::vector<bus::TopicSpec>& specs);

  bus::Bus& bus;
  std::unique_ptr<store::EventStore> events;
  std::unique_ptr<internal::CommandGate> gate;
  bus::CommandRouter router;
  std::shared_ptr<void> aggregates;
  std::unique_ptr<bus::EventPublisher> publisher;
  std::unique_ptr<bus::CommandConsumer> consumer;

  mutable absl::Mutex mu;
  bool stopping ABSL_GUARDED_BY(mu) = false;
  absl::Status topics ABSL_GUARDED_BY(mu);
  std::jthread topic_maker;
};

absl::Status CommandSide::Impl::Start(const CommandSideOptions& options) {
  DAYBOOK_ASSIGN_OR_RETURN(CommandLog log, OpenCommandLog(options));
  events = std::move(log.events);
  internal::CommandGate::Options gating;
  gating.data_dir = options.data_dir;
  gating.partition.outcome_retention = options.outcome_retention;
  gating.partition.epoch = log.epoch;
  gating.continues_last_run = log.continues_last_run;
  gate = std::make_unique<internal::CommandGate>(std::move(gating), *events);
  aggregates = options.service.aggregates.open(gate->partition(), router);
  if (options.topics == CommandSideOptions::Topics::kCreate) {
    {
      absl::MutexLock lock(&mu);
      topics = absl::UnavailableError("the topics are being checked");
    }
    topic_maker = std::jthread([this, specs = TopicsOf(options.service, options.replication)] { MakeTopics(specs); });
  }
  bus::EventPublisherOptions publishing;
  publishing.name = options.service.name;
  publishing.routes = options.service.routes;
  for (bus::EventRoute& route : publishing.routes) {
    const auto given = options.service.aggregates.upcasters.find(route.category);
    if (route.upcasters.empty() && given != options.service.aggregates.upcasters.end()) route.upcasters = given->second;
  }
  publishing.on_published = options.on_published;
  publishing.watch_interval = kTopicsWatchInterval;
  publishing.on_compared = [this](const absl::Status& result) { gate->OnCompared(result); };
  DAYBOOK_ASSIGN_OR_RETURN(publisher, bus::EventPublisher::Start(std::move(publishing), bus, *events));
  bus::CommandConsumerOptions consuming;
  consuming.name = options.service.name;
  consuming.topics = options.service.command_topics;
  consuming.isolation = kCommandIsolation;
  consuming.may_read = [this] { return gate->MayReadTopics(); };
  consuming.in_flight_max = options.in_flight_max;
  consuming.forget_positions = options.forget_positions;
  consuming.on_answered = options.on_answered;
  DAYBOOK_ASSIGN_OR_RETURN(consumer, bus::CommandConsumer::Start(std::move(consuming), bus, gate->partition(), router));
  return absl::OkStatus();
}

void CommandSide::Impl::MakeTopics(const std::vector<bus::TopicSpec>& specs) {
  while (true) {
    const absl::Status made = bus::EnsureTopics(bus.admin(), specs, kTopicsTimeout);
    absl::MutexLock lock(&mu);
    if (stopping) return;
    if (made != topics)
      Log(made.ok() || absl::IsUnavailable(made) ? LogLevel::kInfo : LogLevel::kWarning, "topics",
          {{"status", made.ToString()}});
    topics = made;
    if (made.ok()) return;
    const absl::Duration pause = absl::IsPermissionDenied(made) ? kTopicsRetryIfRefused : kTopicsRetry;
    if (mu.AwaitWithTimeout(absl::Condition(&stopping), pause)) return;
  }
}

CommandSide::CommandSide(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

CommandSide::~CommandSide() { Stop(absl::ZeroDuration()); }

absl::StatusOr<std::unique_ptr<CommandSide>> CommandSide::Start(const CommandSideOptions& options, bus::Bus& bus) {
  std::unique_ptr<CommandSide> side(new CommandSide(std::make_unique<Impl>(bus)));
  DAYBOOK_RETURN_IF_ERROR(side->impl_->Start(options));
  return side;
}

void CommandSide::Stop(absl::Duration grace) {
  {
    absl::MutexLock lock(&impl_->mu);
    impl_->stopping = true;
  }
  if (impl_->topic_maker.joinable()) impl_->topic_maker.join();
  if (impl_->consumer != nullptr) impl_->consumer->Stop(grace);
  if (impl_->gate != nullptr) impl_->gate->Stop(grace);
  if (impl_->publisher != nullptr) impl_->publisher->Stop(grace);
}

store::EventStore& CommandSide::store() { return *impl_->events; }
runtime::Partition& CommandSide::partition() { return impl_->gate->partition(); }
const bus::CommandRouter& CommandSide::router() const { return impl_->router; }
const bus::CommandConsumer& CommandSide::consumer() const { return *impl_->consumer; }
const bus::EventPublisher& CommandSide::publisher() const { return *impl_->publisher; }

absl::Status CommandSide::CommandsReadiness() const { return impl_->gate->Readiness(); }
std::optional<std::string> CommandSide::timelines() const { return impl_->gate->timelines(); }

absl::Status CommandSide::TopicsReadiness() const {
  absl::MutexLock lock(&impl_->mu);
  return impl_->topics;
}

}  // namespace daybook::topics
