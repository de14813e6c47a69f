#ifndef DAYBOOK_TOPICS_COMMAND_SIDE_H_
#define DAYBOOK_TOPICS_COMMAND_SIDE_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/bus/admin.h"
#include "daybook/bus/bus.h"
#include "daybook/bus/command_consumer.h"
#include "daybook/bus/command_router.h"
#include "daybook/bus/event_publisher.h"
#include "daybook/core/aggregate.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/partition.h"
#include "daybook/runtime/stored_tags.h"
#include "daybook/store/event_store.h"

namespace daybook {
class App;
}  // namespace daybook

namespace daybook::topics {

// The aggregates of a service.
struct ServiceAggregates {
  // Opens the aggregates on a partition, and registers their commands with the router. The returned object is kept
  // alive as long as they are in use.
  std::function<std::shared_ptr<void>(runtime::Partition&, bus::CommandRouter&)> open;
  std::vector<runtime::TaggedCategory> tagged;                        // the aggregates whose events have tags
  std::vector<const google::protobuf::FileDescriptor*> schemas = {};  // the schemas of the events
  std::map<std::string, codec::Upcasters> upcasters = {};             // by category, for the state topics
  std::vector<app::internal::AggregatePart> parts = {};               // internal to the framework: for public events
};

namespace internal {
class TopicStages;
ServiceAggregates AggregatesIn(const App& app, const std::vector<std::string_view>& categories);
}  // namespace internal

// Returns the app's aggregates with the upcasters and snapshot policies that App::Add was given. Without template
// arguments, it returns all of them. The result does not refer to `app`. Precondition (checked): the app has them.
//
//   service.aggregates = AggregatesOf<Payee, Client>(PayeeApp());
template <Aggregate... As>
ServiceAggregates AggregatesOf(const App& app) {
  return internal::AggregatesIn(app, {As::kCategory...});
}

// Returns the aggregates without upcasters, and with the default snapshot policy.
template <Aggregate... As>
ServiceAggregates AggregatesOf() {
  static_assert((!app::internal::HasPublicEvents<As> && ...), "aggregates with public events need AggregatesOf(app)");
  ServiceAggregates aggregates;
  aggregates.open = [](runtime::Partition& partition, bus::CommandRouter& router) -> std::shared_ptr<void> {
    auto executors = std::make_shared<std::tuple<std::unique_ptr<runtime::Executor<As>>...>>(
        std::make_unique<runtime::Executor<As>>(partition)...);
    std::apply([&router](auto&... executor) { (router.Add(*executor), ...); }, *executors);
    return executors;
  };
  const auto add_tags = [&]<Aggregate A>(std::type_identity<A>) {
    if constexpr (kHasTags<A>) aggregates.tagged.push_back(runtime::TaggedCategoryOf<A>());
  };
  (add_tags(std::type_identity<As>()), ...);
  const auto add_schemas = [&]<class... Es>(const std::variant<Es...>*) {
    (aggregates.schemas.push_back(Es::descriptor()->file()), ...);
  };
  (add_schemas(static_cast<const typename As::Event*>(nullptr)), ...);
  return aggregates;
}

// Declares the topics from which a service consumes commands, and the topics to which it publishes events.
struct CommandService {
  std::string name;  // "payee-command": identifies it to the brokers and in dead letters
  ServiceAggregates aggregates;
  std::vector<std::string> command_topics;
  std::vector<bus::EventRoute> routes;  // one for every aggregate
  // Empty = bus::DecodeCommand.
  std::function<absl::StatusOr<bus::BusCommand>(const bus::Record&)> decode = nullptr;
};

// Returns the required configuration of all topics of the service: one partition for its single log, unlimited
// retention for events, compaction for states, and a dead-letter topic for each topic that it consumes.
std::vector<bus::TopicSpec> TopicsOf(const CommandService& service, int replication);

struct CommandSideOptions {
  CommandService service;
  std::string data_dir;  // holds events/0; "" = in memory, for tests
  absl::Duration outcome_retention = absl::Hours(168);
  // Checks the log's last position once the log is open, and may return an error to prevent the start. May be empty.
  std::function<absl::Status(Position)> check_log;
  std::size_t in_flight_max = 4096;
  std::vector<std::string> forget_positions;  // see bus::CommandConsumerOptions
  // Whether to create missing topics.
  enum class Topics { kExpect, kCreate } topics = Topics::kCreate;
  int replication = 1;                                            // see bus::TopicSpec
  std::function<void(const bus::AnsweredCommand&)> on_answered;   // may be empty
  std::function<void(const bus::PublishedRecord&)> on_published;  // may be empty
};

// The command side of a CQRS service on topics. It consumes commands, commits them to one log, and publishes events and
// states. An App gets the same from Kafka() (kafka.h), together with process managers, partitions and failover.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto side, CommandSide::Start({.service = Payees(), .data_dir = "/var/lib/payee"}, *bus));
//   …
//   side->Stop(absl::Seconds(10));
//
// Thread safety: every method from any thread. The bus must outlive it.
// Invariant: it executes no commands while its topics have events that the log lacks. Commands wait until the topics
// have been compared with the log. If the brokers are unreachable, it accepts commands only if the log continues the
// last run.
class CommandSide {
 public:
  // Starts without waiting for the brokers; the readiness methods report what is missing. Fails like
  // OpenRocksEventStore and CommandConsumer::Start. kFailedPrecondition: another OS process has the directory open, or
  // process managers have run on its log.
  static absl::StatusOr<std::unique_ptr<CommandSide>> Start(const CommandSideOptions& options, bus::Bus& bus);

  // Calls Stop without a grace period.
  ~CommandSide();
  CommandSide(const CommandSide&) = delete;
  CommandSide& operator=(const CommandSide&) = delete;

  // Stops consuming commands, finishes the commands in flight, and publishes the durable events. Each of these steps is
  // limited to `grace`. Idempotent.
  void Stop(absl::Duration grace);

  store::EventStore& store();
  runtime::Partition& partition();
  // Returns the router that dispatches any command of the service's aggregates by its type.
  const bus::CommandRouter& router() const;
  const bus::CommandConsumer& consumer() const;
  const bus::EventPublisher& publisher() const;

  // Returns OK once the topics have the required configuration. kFailedPrecondition names the topics that do not.
  absl::Status TopicsReadiness() const;
  // Returns OK while commands are executed. Otherwise returns the cause for operators: TOPICS_NOT_COMPARED,
  // TOPIC_AHEAD_OF_LOG, TOPIC_OF_ANOTHER_LOG, or the partition's health.
  absl::Status CommandsReadiness() const;
  // Returns the log's timelines for forwarding::CommandServerOptions, or nullopt until commands may be executed.
  std::optional<std::string> timelines() const;
  // Internal to this module.
  const internal::TopicStages& stages() const;

 private:
  struct Impl;
  explicit CommandSide(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// The range of events that RecoverFromTopics has appended.
struct RecoveredEvents {
  Position after;  // the end of the log before the recovery
  Position end;    // the end of the log after it
};

// Appends the events that the service's topics have and its log lacks: after a restore, or to an empty directory. It
// rebuilds their tags and outcomes, so that no command is executed twice. The next start begins a new timeline. It
// changes no topic, and can be interrupted and repeated. Errors as CommandSide::Start, those of the brokers, and:
//   TOPIC_OF_ANOTHER_LOG  the topics do not continue this log. Nothing was appended
//   EVENTS_MISSING        the topics have a gap. All commands before it were appended
//   TOPIC_AHEAD_OF_LOG    a state topic is ahead of the event topics
absl::StatusOr<RecoveredEvents> RecoverFromTopics(const CommandSideOptions& options, bus::Bus& bus);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_COMMAND_SIDE_H_
