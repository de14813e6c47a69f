#include "daybook/topics/internal/publish/command_role.h"

#include <atomic>
#include <filesystem>

#include "absl/flags/commandlineflag.h"
#include "absl/flags/reflection.h"
#include "absl/strings/str_split.h"
#include "daybook/app/internal/json/status_json.h"
#include "daybook/app/ticks.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/subscriptions/tests/listening.h"
#include "daybook/testing/forwarding_bus.h"
#include "daybook/topics/internal/publish/recorded_roles.h"
#include "daybook/topics/internal/publish/recovery.h"
#include "daybook/topics/internal/query/query_source_file.h"
#include "daybook/topics/kafka.h"
#include "daybook/topics/listen.h"
#include "daybook/topics/tests/cluster_instance.h"
#include "daybook/topics/tests/topic_service.h"

namespace daybook::listening {
namespace {

using ::testing::HasSubstr;

// Stores one event for each order.
struct Waiter {
  static constexpr std::string_view kCategory = "waiter";
  using State = pb::TabState;
  using Input = std::variant<pb::Ordered>;

  static Route RouteOf(const Recorded<pb::Ordered>& r) { return Route::Start(std::string(r.stream.key())); }
  static void React(State& state, const Recorded<pb::Ordered>&, Reaction&) { state.set_cents(state.cents() + 1); }
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
};

App TabsAndAccounts() {
  App app({.name = "tabs", .about = "", .version = ""});
  app.Add<Tab>().Add<Account>();
  return app;
}

struct UnreachableBus final : testing::ForwardingBus {
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    return is_down ? absl::UnavailableError("the brokers are down") : ForwardingBus::NewConsumer(options);
  }

  std::atomic<bool> is_down = true;
};

class CommandRoleTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  CommandRoleTest() {
    options_.stages.publishes = true;
    options_.stages.consumes = true;
    options_.gate_timeout = absl::Minutes(1);
    options_.stages.service = topics::internal::ServiceTopicsOf(
        TabsAndAccounts(),
        {{"commands"}, {{"tab", "tab.events", "", nullptr}, {"account", "account.events", "", nullptr}}});
  }

  void Start() { service_.Start(topics::internal::NewCommandRole(options_, bus_.get())); }
  std::uint64_t Events() const { return service_.engine->partition().stats().durable.value(); }
  std::size_t Published() const {
    std::size_t count = 0;
    for (std::int32_t i = 0; i < static_cast<std::int32_t>(GetParam()); ++i) {
      count += bus::ReadTail(*bus_, {"tab.events", bus::BusPartition(i)}, 10'000, absl::Minutes(1))->records().size();
    }
    return count;
  }
  void ExpectEveryPartitionRefuses() const {
    for (int key = 0; key < 20; ++key) {
      const auto outcome = service_.engine->executor<Tab>().ExecuteAndWait(absl::StrCat(key), pb::Settle(), {});
      EXPECT_EQ(ReasonOf(outcome.status()), "COMMAND_SERVICE_AWAY") << key;
    }
  }
  void StartInstance(bus::Bus& brokers, std::size_t copies = 0) {
    topics::internal::CommandRoleOptions role = options_;
    role.stages.journal = "journal";
    role.drain_timeout = absl::ZeroDuration();
    service_.settings.edges.drain_timeout = absl::ZeroDuration();
    service_.configure = [this, copies](app::EngineOptions& engine) {
      engine.shared_log = topics::ClusterInstanceOptions(*bus_, GetParam(), copies).shared_log;
      cluster_ = dynamic_cast<topics::internal::ClusterLog*>(engine.shared_log.get());
    };
    service_.Start(topics::internal::NewCommandRole(role, &brokers));
  }
  bool ClusterReports(const std::string& reason) const {
    return Eventually([&] { return ReasonOf(cluster_->instance()->health()) == reason; });
  }
  void PublishAnotherLog() const {
    Service other(GetParam());
    other.Start(topics::internal::NewCommandRole(options_, bus_.get()));
    other.Order("a", 1);
  }
  // Leaves two events on the topics, and only the first in the log.
  void PublishAndRollBack() {
    const std::string& data = service_.settings.data_dir;
    Start();
    service_.Order("a", 1);
    service_.Stop();
    std::filesystem::copy(data, data + ".old", std::filesystem::copy_options::recursive);
    Start();
    service_.Order("a", 2);
    service_.Stop();
    std::filesystem::remove_all(data);
    std::filesystem::rename(data + ".old", data);
  }

  std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  Service service_{GetParam()};
  topics::internal::CommandRoleOptions options_;
  const topics::internal::ClusterLog* cluster_ = nullptr;  // the engine's
};

TEST_P(CommandRoleTest, PublishesAnExistingLogAndTheLastEventsBeforeShutdown) {
  service_.Start();
  for (const char* key : {"a", "b", "c"}) service_.Order(key, 1);
  Start();
  service_.Await("/status", R"("durable_position":3,"published_position":3)");
  service_.Await("/status", R"("error":null)");
  EXPECT_EQ(app::CountIn(service_.Get("/status"), "/stages/commands/dead_letters"), 0U);
  EXPECT_EQ(service_.engine->history().timeline(), 0U);
  service_.Order("d", 1, "tea", 2000);
  service_.Stop();
  EXPECT_EQ(Published(), 2003U);
}

TEST_P(CommandRoleTest, ARetentionAppliesToNewTopicsAndLeavesExistingOnesAlone) {
  const auto config = [&](const char* topic) { return bus_->admin().DescribeTopic(topic, absl::Minutes(1))->config; };
  const bus::TopicSpec kept = {"account.events", static_cast<std::int32_t>(GetParam()), 1, {{"retention.ms", "-1"}}};
  ASSERT_EQ(bus_->admin().CreateTopic(kept, absl::Minutes(1)), absl::OkStatus());
  options_.stages.retention = {.events = absl::Hours(48), .dead_letters = absl::Hours(1)};
  Start();
  service_.Await("/readyz?verbose", "[+]topics ok");
  service_.Await("/status", R"("error":null)");
  EXPECT_EQ(config("account.events"), kept.config);
  EXPECT_EQ(config("tab.events")["retention.ms"], "172800000");
  EXPECT_EQ(config("tab.events")["segment.ms"], "86400000");
  EXPECT_EQ(config("commands.dlq")["retention.ms"], "3600000");
  options_.stages.retention = {};
  Start();
  service_.Await("/readyz?verbose", "set --events_retention");
}

TEST_P(CommandRoleTest, NothingIsExecutedWhileTheTopicsAreAheadOfAnyPartition) {
  PublishAndRollBack();
  Service source;
  source.Start();
  source.Order("b", 5);
  service_.declare = [&](App& app) {
    app.Process<Waiter, process::From::kBeginning, Tab>().With(subscriptions::Listen<OnTabs>({{source.address()}}));
  };
  Start();
  service_.Await("/readyz?verbose", "[-]partition: TOPIC_AHEAD_OF_LOG");
  service_.Await("/status", R"("caught_up":true)");
  ExpectEveryPartitionRefuses();
  EXPECT_FALSE(Eventually([&] { return Events() > 1; }, absl::Milliseconds(300)));
  service_.Stop();

  bus_ = bus::NewMemoryBus();  // the operator gives up the topics
  Start();
  service_.AwaitDeposits("b", "5");
  EXPECT_TRUE(
      Eventually([&] { return service_.engine->store().Head(StreamId("waiter", "a"))->revision != Revision(); }));
  EXPECT_NE(service_.engine->history().timeline(), 0U);
  service_.Stop();
}

TEST_P(CommandRoleTest, AClusterExecutesNothingWhileTheTopicsAreAheadOfItsJournal) {
  PublishAnotherLog();
  StartInstance(*bus_);
  ExpectEveryPartitionRefuses();
  EXPECT_EQ(Events(), 0U);
  ASSERT_TRUE(ClusterReports("TOPIC_AHEAD_OF_LOG"));
  service_.Stop();

  ASSERT_EQ(bus_->admin().DeleteTopic("tab.events", absl::Minutes(1)), absl::OkStatus());
  StartInstance(*bus_);
  service_.Order("a", 1);
  service_.Stop();
}

TEST_P(CommandRoleTest, AClusterComparesAReplicaThatArrivesLaterBeforeItLeads) {
  PublishAnotherLog();
  StartInstance(*bus_, 2);
  const auto outcome = service_.engine->executor<Tab>().ExecuteAndWait("a", pb::Settle(), {});
  EXPECT_TRUE(absl::IsUnavailable(outcome.status())) << outcome.status();
  ASSERT_TRUE(ClusterReports("TOPIC_AHEAD_OF_LOG"));
  ExpectEveryPartitionRefuses();
  service_.Stop();
}

TEST_P(CommandRoleTest, AnInstanceWithSomeReplicasStoresTheTicksThatItLeads) {
  struct Joining final : app::Extension {
    absl::Status Configure(app::EngineOptions& options, app::Host&) override {
      options.shared_log = std::move(log);
      return absl::OkStatus();
    }
    absl::Status Start(app::Engine& engine, app::Host&) override {
      ticks = &engine.executor<Ticks>();
      return absl::OkStatus();
    }
    std::shared_ptr<app::SharedLog> log;
    runtime::Executor<Ticks>* ticks = nullptr;
  };
  auto extension = std::make_unique<Joining>();
  Joining& joining = *extension;
  joining.log = topics::ClusterInstanceOptions(*bus_, GetParam(), 2).shared_log;
  service_.settings.edges.drain_timeout = absl::ZeroDuration();  // no other instance takes over
  App app = TabsAndAccounts();
  const auto running = app.Every("second", absl::Seconds(1)).With(std::move(extension)).Start(service_.settings);
  ASSERT_EQ(running.status(), absl::OkStatus());
  EXPECT_TRUE(Eventually([&] {
    const auto loaded = joining.ticks->Load("second");
    return loaded.ok() && loaded->revision > Revision(1);
  }));
}

TEST_P(CommandRoleTest, AClusterStopsWhenAnotherLogPublishesToItsTopics) {
  StartInstance(*bus_);
  ASSERT_TRUE(Eventually([&] { return service_.Send("GET", "/readyz").status == 200; }));
  PublishAnotherLog();
  ASSERT_TRUE(ClusterReports("TOPIC_AHEAD_OF_LOG"));
  ExpectEveryPartitionRefuses();
  service_.Stop();
}

TEST_P(CommandRoleTest, AClusterLeadsNothingUntilItHasComparedTheTopics) {
  UnreachableBus brokers(*bus_);
  StartInstance(brokers);
  runtime::CommandOptions brief;
  brief.deadline = ToAbslTime(Clock::System().Now()) + absl::Milliseconds(500);
  EXPECT_FALSE(service_.engine->executor<Tab>().ExecuteAndWait("a", pb::Settle(), brief).ok());
  EXPECT_TRUE(ClusterReports("TOPICS_NOT_COMPARED"));
  brokers.is_down = false;
  service_.Order("a", 1);
  EXPECT_EQ(Events(), 1U);
  service_.Stop();
}

TEST_P(CommandRoleTest, WithoutTopicsOnlyTheLogOfTheLastRunAcceptsCommands) {
  options_.stages.creates_topics = false;
  options_.gate_timeout = absl::ZeroDuration();
  options_.drain_timeout = absl::ZeroDuration();
  Start();
  service_.Await("/readyz?verbose", "compared with the log: ");
  ExpectEveryPartitionRefuses();
  EXPECT_TRUE(service_.engine->may_fork());
  service_.Start();
  options_.gate_timeout = absl::Minutes(1);
  Start();
  service_.Order("a", 1);
  EXPECT_FALSE(service_.engine->may_fork());
}

TEST_P(CommandRoleTest, ACopyOfTheDirectoryAcceptsNoCommandsUntilItIsCompared) {
  PublishAndRollBack();
  options_.drain_timeout = absl::ZeroDuration();
  UnreachableBus brokers(*bus_);
  options_.gate_timeout = absl::Milliseconds(100);
  service_.Start(topics::internal::NewCommandRole(options_, &brokers));
  service_.Await("/readyz?verbose", "compared with the log: ");
  ExpectEveryPartitionRefuses();
  brokers.is_down = false;
  service_.Await("/readyz?verbose", "TOPIC_AHEAD_OF_LOG");
  service_.Stop();
}

// The command role does not write the file of the roles, which a backup lacks too.
TEST_P(CommandRoleTest, ARestoredLogKnowsItsRolesUntilTheyAreDropped) {
  const auto check = [&] {
    service_.Stop();
    return topics::internal::CheckRecordedRoles(service_.settings.data_dir, {}).ToString();
  };
  Start();
  EXPECT_THAT(check(), HasSubstr("--drop_roles=consume_commands,publish_events"));
  options_.stages.publishes = options_.stages.consumes = false;
  Start();
  EXPECT_EQ(check(), "OK");
}

TEST_P(CommandRoleTest, ACommandWhoseEventOrStateCannotBePublishedIsNotStored) {
  const auto deposit = [&](char letter, std::size_t bytes) {
    const pb::Deposit command = runtime::Deposit(1, std::string(bytes, letter));
    return service_.engine->executor<Account>().ExecuteAndWait("a", command, {}).status();
  };
  const auto describe = [](const pb::AccountState&, const bus::StateChange&) { return bus::StateKind{"changed"}; };
  options_.stages.service.routes[1] = {"account", "account.events", "states", bus::FoldStatesOf<Account>(describe)};
  options_.stages.publishes = false;  // the limit holds before the log is published
  Start();
  ASSERT_EQ(service_.engine->executor<Account>().ExecuteAndWait("a", runtime::Open(), {}).status(), absl::OkStatus());
  EXPECT_THAT(deposit('a', 900'000).ToString(),
              HasSubstr("Deposited would have 900006 bytes, but the limit is 900000"));
  EXPECT_EQ(deposit('a', 500'000), absl::OkStatus());
  EXPECT_THAT(deposit('b', 500'000).ToString(), HasSubstr("the published state of this account"));
  EXPECT_EQ(deposit('b', 399'000), absl::OkStatus());
  EXPECT_EQ(Events(), 3U);

  options_.stages.publishes = true;
  Start();
  const std::string longest(4096, 'x');
  service_.Order("a", 1, std::string(899'994, 'x'), 1,
                 {.actor = longest, .correlation_id = longest, .causation_id = longest});
  service_.Await("/status", R"("durable_position":4,"published_position":4)");
  service_.Stop();
}

TEST_P(CommandRoleTest, ACommandFromATopicWhoseEventIsTooLargeBecomesADeadLetter) {
  Start();
  service_.Await("/readyz?verbose", "[+]topics ok");
  pb::Order order;
  order.set_item(std::string(950'000, 'x'));
  order.set_times(1);
  const bus::BusCommand command = {.id = CommandId(NameBasedUuid(Uuid(), "large")),
                                   .stream = StreamId("tab", "a"),
                                   .type = std::string(order.GetTypeName()),
                                   .payload = order.SerializeAsString(),
                                   .source = "/test"};
  bus::HeaderList headers;
  const bus::OutgoingRecord record = bus::EncodeCommand("commands", command, headers).value();
  ASSERT_EQ(bus::SendAndWait(*bus_, "test", {&record, 1}, absl::Minutes(1)), absl::OkStatus());
  service_.Await("/dead-letters", "EVENT_TOO_LARGE");
  EXPECT_EQ(Events(), 0U);
  service_.Stop();
}

TEST_P(CommandRoleTest, ATopicThatCannotTakeEveryEventIsReportedWithItsCorrection) {
  const bus::TopicSpec narrow = {.topic = "tab.events",
                                 .partitions = static_cast<std::int32_t>(GetParam()),
                                 .config = {{"retention.ms", "-1"}, {"max.message.bytes", "999999"}}};
  ASSERT_EQ(bus_->admin().CreateTopic(narrow, absl::Minutes(1)), absl::OkStatus());
  Start();
  service_.Await("/readyz?exclude=follows", "--entity-name tab.events --add-config max.message.bytes=1048588");
  service_.Stop();
}

// Its public events are twice as large as the stored ones.
struct VerboseTab : Tab {
  using PublicEvent = std::variant<pb::Ordered>;

  static std::optional<PublicEvent> PublicEventOf(const pb::Settled&) { return std::nullopt; }
  static std::optional<PublicEvent> PublicEventOf(const pb::Ordered& stored) {
    pb::Ordered shown;
    shown.set_item(stored.item() + stored.item());
    return shown;
  }
};

TEST(PublishedSizeTest, TheLimitAppliesToPublicEvents) {
  App app({.name = "tabs", .about = "", .version = ""});
  const auto engine = app.Add<VerboseTab>().Open({.published_events = {"tab"}}).value();
  const auto order = [&](std::size_t bytes) {
    pb::Order command;
    command.set_item(std::string(bytes, 'x'));
    command.set_times(1);
    return engine->executor<VerboseTab>().ExecuteAndWait("a", command, {}).status();
  };
  EXPECT_EQ(order(440'000), absl::OkStatus());
  EXPECT_EQ(ReasonOf(order(460'000)), "EVENT_TOO_LARGE");
}

TEST_P(CommandRoleTest, RecoversOnlyALogWithOnePartition) {
  PublishAndRollBack();
  const auto recovered =
      topics::internal::RecoverFromTopics(TabsAndAccounts(), options_.stages.service, service_.settings, *bus_);
  ASSERT_EQ(recovered.ok(), GetParam() == 1) << recovered.status();
  if (!recovered.ok()) return;
  Start();
  service_.Order("a", 3);
  EXPECT_NE(service_.engine->history().timeline(), 0U);
  service_.Stop();
  EXPECT_EQ(Published(), 3U);
}

TEST_P(CommandRoleTest, ABrokerOutageDoesNotTakeTheApiOutOfService) {
  Start();
  options_.drain_timeout = absl::ZeroDuration();
  UnreachableBus unreachable(*bus_);
  service_.Start(topics::internal::NewCommandRole(options_, &unreachable));
  service_.Await("/readyz", "the brokers are down");
  EXPECT_EQ(service_.Send("GET", "/readyz?exclude=follows").status, 200) << service_.Get("/readyz");
  service_.Order("a", 1);
  service_.Stop();
}

INSTANTIATE_TEST_SUITE_P(Partitions, CommandRoleTest, ::testing::Values(1, 3));

std::string KafkaSettingsError(const std::string& flags, std::size_t partitions = 1, topics::KafkaTopics names = {},
                               App app = TabsAndAccounts()) {
  const absl::FlagSaver saved;
  for (const absl::string_view flag : absl::StrSplit(flags, ' ', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(flag, '=');
    std::string error;
    EXPECT_TRUE(
        absl::FindCommandLineFlag(parts.first)->ParseFrom(parts.second.empty() ? "true" : parts.second, &error));
  }
  app.With(topics::Kafka(std::move(names))).Process<Waiter, process::From::kBeginning, Tab>();
  app.With(topics::Listen<OnTabs>());
  app::Settings settings;
  settings.partitions = partitions;
  return std::string(app.ReadExtensionSettings(settings).message());
}

TEST(KafkaSettingsTest, CombinationsThatCannotWorkAreRefused) {
  const std::string brokers = " kafka_brokers=127.0.0.1:1";  // never contacted
  EXPECT_EQ(KafkaSettingsError("publish_events consume_commands" + brokers), "");
  EXPECT_EQ(KafkaSettingsError("queries_only" + brokers), "");
  EXPECT_EQ(KafkaSettingsError("queries_only events_from=command_side writes_address=1"), "");
  for (const char* flag : {"publish_events", "consume_commands", "queries_only", "recover_from_topics"}) {
    EXPECT_THAT(KafkaSettingsError(flag), HasSubstr(absl::StrCat("--", flag, " needs --kafka_brokers")));
  }
  for (const char* flag : {"publish_events", "consume_commands", "listen_topics=a"}) {
    EXPECT_THAT(KafkaSettingsError(flag + brokers + " queries_only"), HasSubstr("combined with --queries_only"));
  }
  EXPECT_EQ(KafkaSettingsError("events_from=command_side writes_address=1"), "--events_from needs --queries_only");
  EXPECT_THAT(KafkaSettingsError("upstream_admin=127.0.0.1:1"), HasSubstr("needs --consume_commands"));
  EXPECT_THAT(KafkaSettingsError("drop_roles=publish"), HasSubstr("takes consume_commands and publish_events"));
  EXPECT_THAT(KafkaSettingsError("publish_events drop_roles=publish_events" + brokers), HasSubstr("contradicts"));
  EXPECT_THAT(KafkaSettingsError("recover_from_topics" + brokers, 2), HasSubstr("one partition"));
  EXPECT_THAT(KafkaSettingsError("publish_events" + brokers, 1, {.routes = {{"tab", "events", "", nullptr}}}),
              HasSubstr("account has no event topic"));
}

TEST(KafkaSettingsTest, ExplicitRoutesMustIncludeTheTicks) {
  topics::KafkaTopics names = {.routes = {{"tab", "tabs", "", nullptr}, {"account", "accounts", "", nullptr}}};
  const auto error = [&] {
    return KafkaSettingsError("publish_events kafka_brokers=127.0.0.1:1", 1, names,  // never contacted
                              std::move(TabsAndAccounts().Every("hour", absl::Hours(1))));
  };
  EXPECT_THAT(error(), HasSubstr("clock has no event topic"));
  names.routes.push_back({"clock", "ticks", "", nullptr});
  EXPECT_EQ(error(), "");
}

TEST(RecoverFromTopicsTest, AcceptsAnAppWithSchedules) {
  const testing::TemporaryDirectory directory;
  App app = TabsAndAccounts();
  app.Every("hour", absl::Hours(1));
  const auto brokers = bus::NewMemoryBus();
  ASSERT_EQ(bus::EnsureTopics(brokers->admin(), topics::TopicsOf(app, {}), absl::Minutes(1)), absl::OkStatus());
  EXPECT_EQ(topics::internal::RecoverFromTopics(app, {}, app::Settings::ForTests(directory.path()), *brokers).status(),
            absl::OkStatus());
}

TEST(KafkaSettingsTest, TheDirectoryOfAQueryServiceNeedsItsFlag) {
  const testing::TemporaryDirectory directory;
  topics::internal::QuerySourceFile file;
  file.partitions.resize(1);
  ASSERT_EQ(file.Write(directory.path()), absl::OkStatus());
  const absl::Status read =
      TabsAndAccounts().With(topics::Kafka()).ReadExtensionSettings(app::Settings::ForTests(directory.path()));
  EXPECT_THAT(read.ToString(), HasSubstr("Add --queries_only"));
}

TEST(KafkaSettingsTest, AQueryServiceWithoutASourceFileIsToldFromALostLog) {
  const testing::TemporaryDirectory directory;
  const auto read = [&] {
    return TabsAndAccounts().With(topics::Kafka()).ReadExtensionSettings(app::Settings::ForTests(directory.path()));
  };
  ASSERT_TRUE(TabsAndAccounts().Open({.data_dir = directory.path()}).ok());
  std::filesystem::remove_all(directory.path() + "/events");
  EXPECT_EQ(read(), absl::OkStatus()) << "the start explains the loss";
  ASSERT_EQ(store::internal::WriteHistoryFile(directory.path(), {.identity = 7}), absl::OkStatus());
  EXPECT_THAT(read().ToString(), HasSubstr("Add --queries_only"));
}

TEST(RecordedRolesTest, ARoleEndsOnlyOnRequest) {
  using topics::internal::CheckRecordedRoles;
  const testing::TemporaryDirectory directory;
  const std::string& path = directory.path();
  ASSERT_EQ(topics::internal::RecordRoles(path, {{"consume_commands", "publish_events"}}), absl::OkStatus());
  EXPECT_THAT(CheckRecordedRoles(path, {}).ToString(), HasSubstr("--drop_roles=consume_commands,publish_events"));
  topics::internal::TopicRoles consumer = {.active = {"consume_commands"}};
  EXPECT_THAT(CheckRecordedRoles(path, consumer).ToString(), HasSubstr("last ran with --publish_events."));
  consumer.dropped = {"publish_events"};
  EXPECT_EQ(CheckRecordedRoles(path, consumer), absl::OkStatus());
  ASSERT_EQ(topics::internal::RecordRoles(path, {}), absl::OkStatus());
  EXPECT_EQ(CheckRecordedRoles(path, {}), absl::OkStatus());
}

TEST(RecordedRolesTest, MissingReadModelsImplyNoRoleOnceRolesAreRecorded) {
  const testing::TemporaryDirectory directory;
  const std::string& path = directory.path();
  const topics::internal::TopicRoles publisher = {.active = {"publish_events"}};
  ASSERT_TRUE(TabsAndAccounts().Open({.data_dir = path}).ok());
  EXPECT_EQ(topics::internal::CheckRecordedRoles(path, publisher), absl::OkStatus());
  std::filesystem::remove_all(path + "/read-models");
  EXPECT_THAT(topics::internal::CheckRecordedRoles(path, publisher).ToString(), HasSubstr("--consume_commands"));
  ASSERT_EQ(topics::internal::RecordRoles(path, publisher), absl::OkStatus());
  EXPECT_EQ(topics::internal::CheckRecordedRoles(path, publisher), absl::OkStatus());
}

TEST(KafkaSettingsTest, WithoutSettingsItDoesNothing) {
  Service service;
  service.Start(topics::Kafka());
  service.Order("a", 1);
  service.Await("/readyz?verbose", "[+]partition ok\n[+]read_models ok\nok");
}

}  // namespace
}  // namespace daybook::listening
