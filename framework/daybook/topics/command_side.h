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
  // Opens them on a partition, and makes the router pass their commands to them. What it returns is kept as long as
  // they are used.
  std::function<std::shared_ptr<void>(runtime::Partition&, bus::CommandRouter&)> open;
  std::vector<runtime::TaggedCategory> tagged;                        // those whose events have tags
  std::vector<const google::protobuf::FileDescriptor*> schemas = {};  // of the events
  std::map<std::string, codec::Upcasters> upcasters = {};             // by category, for the state topics
};

namespace internal {
ServiceAggregates AggregatesIn(const App& app, const std::vector<std::string_view>& categories);
}  // namespace internal

// Aggregates with the upcasters and snapshot policies that App::Add was given; without template arguments, all of them.
// The result does not refer to `app`. Precondition (checked): the app has these aggregates.
//
//   service.aggregates = AggregatesOf<Payee, Client>(PayeeApp());
template <Aggregate... As>
ServiceAggregates AggregatesOf(const App& app) {
  return internal::AggregatesIn(app, {As::kCategory...});
}

// Aggregates without upcasters, and with the default snapshot policy.
template <Aggregate... As>
ServiceAggregates AggregatesOf() {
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

// Which commands a service takes from topics, and where its events go.
struct CommandService {
  std::string name;  // "payee-command": for the brokers and in dead letters
  ServiceAggregates aggregates;
  std::vector<std::string> command_topics;
  std::vector<bus::EventRoute> routes;  // of every aggregate
};

// All topics of the service, as they must be: one partition for the one log, events kept for ever, states compacted,
// and dead letters next to each topic that is read.
std::vector<bus::TopicSpec> TopicsOf(const CommandService& service, int replication);

struct CommandSideOptions {
  CommandService service;
  std::string data_dir;  // holds events/0; "" = in memory, for tests
  absl::Duration outcome_retention = absl::Hours(168);
  // Is given the last position of the log when it has been opened, and may refuse it; may be empty.
  std::function<absl::Status(Position)> check_log;
  std::size_t in_flight_max = 4096;
  std::vector<std::string> forget_positions;  // as bus::CommandConsumerOptions
  // Whether to make the topics that are not there.
  enum class Topics { kExpect, kCreate } topics = Topics::kCreate;
  int replication = 1;                                            // as bus::TopicSpec
  std::function<void(const bus::AnsweredCommand&)> on_answered;   // may be empty
  std::function<void(const bus::PublishedRecord&)> on_published;  // likewise
};

// The command side with topics on both ends: commands in, one committer, events and states out.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto side, CommandSide::Start({.service = Payees(), .data_dir = "/var/lib/payee"}, *bus));
//   …
//   side->Stop(absl::Seconds(10));
//
// Thread safety: every method from any thread. The bus outlives it.
// Invariant: it executes no commands while its topics have events that the log lacks. Commands wait until the topics
// have been compared with the log. If the brokers are away, only a log that continues the last run takes commands.
class CommandSide {
 public:
  // Does not wait for the brokers: the readinesses say what is missing. Errors as OpenRocksEventStore:
  // kFailedPrecondition says that another process has the directory open, or that process managers have run on its log;
  // and as CommandConsumer::Start.
  static absl::StatusOr<std::unique_ptr<CommandSide>> Start(const CommandSideOptions& options, bus::Bus& bus);

  // As Stop(zero).
  ~CommandSide();
  CommandSide(const CommandSide&) = delete;
  CommandSide& operator=(const CommandSide&) = delete;

  // Reads no more commands, lets those that were read finish, publishes what is durable; each as far as it gets in
  // `grace`. Idempotent.
  void Stop(absl::Duration grace);

  store::EventStore& store();
  runtime::Partition& partition();
  // Takes every command of the service's aggregates, by its type.
  const bus::CommandRouter& router() const;
  const bus::CommandConsumer& consumer() const;
  const bus::EventPublisher& publisher() const;

  // OK once the topics are as they must be; kFailedPrecondition names those that are not.
  absl::Status TopicsReadiness() const;
  // OK while commands are executed. Otherwise the cause, for operators: TOPICS_NOT_COMPARED, TOPIC_AHEAD_OF_LOG,
  // TOPIC_OF_ANOTHER_LOG, or the partition's health.
  absl::Status CommandsReadiness() const;
  // The log's timelines, as forwarding::CommandServerOptions wants them. nullopt until commands may be executed.
  std::optional<std::string> timelines() const;

 private:
  struct Impl;
  explicit CommandSide(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// What RecoverFromTopics has appended.
struct RecoveredEvents {
  Position after;  // the end of the log before
  Position end;    // and now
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
