#include "daybook/topics/internal/publish/publishing.h"

#include <array>
#include <deque>
#include <map>
#include <optional>

#include "daybook/app/app.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/bus/internal/log_recovery.h"
#include "daybook/bus/internal/publisher_role.h"
#include "daybook/bus/internal/retention.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/internal/topic_event_source.h"
#include "daybook/bus/internal/topic_tail.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cloudevents/internal/binary_mode.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/store/internal/history_file.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/subscriptions/tests/forgetful_tab.h"
#include "daybook/subscriptions/tests/listening.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/topics/internal/topic_copies.h"
#include "daybook/topics/listen.h"
#include "daybook/topics/tests/cluster_instance.h"
#include "daybook_test/v1/tab_public.pb.h"

namespace daybook::listening {
namespace {

using ::testing::HasSubstr;
using topics::internal::Publishing;
using Revisions = std::map<std::string, std::vector<std::uint64_t>>;  // by stream

constexpr char kEvents[] = "tab.events.v1";
constexpr char kStates[] = "tab.state.v1";
constexpr char kQuiet[] = "account.events.v1";
constexpr absl::Duration kLimit = absl::Minutes(1);

// Adds one event to the log for each order.
struct Kitchen {
  static constexpr std::string_view kCategory = "kitchen";
  using State = pb::TabState;
  using Input = std::variant<pb::Ordered>;

  static Route RouteOf(const Recorded<pb::Ordered>& r) {
    return Route::Start(absl::StrCat(ToAbsl(r.stream.key()), "-", r.revision.value()));
  }
  static void React(State& state, const Recorded<pb::Ordered>&, Reaction&) { state.set_cents(1); }
  static void React(State&, const DeadlineReached&, Reaction&) {}
  static void React(State&, const CommandRefused&, Reaction&) {}
};

struct DiscreetTab : Tab {
  using PublicEvent = std::variant<pb::TabClosed>;
  using Tab::Evolve;

  static void Evolve(State& state, const pb::Ordered& event) { state.set_cents(state.cents() + event.cents()); }
  static std::optional<PublicEvent> PublicEventOf(const pb::Ordered&) { return std::nullopt; }
  static std::optional<PublicEvent> PublicEventOf(const State& after, const pb::Settled&) {
    pb::TabClosed closed;
    closed.set_total_cents(after.cents());
    return closed;
  }
};

struct OrderCount {
  static constexpr std::string_view kName = "orders.v1";
  static inline std::atomic<int> seen = 0;

  static void On(const Recorded<pb::Ordered>&, ViewWriter&) { ++seen; }
  static void On(const Recorded<pb::Settled>&, ViewWriter&) {}
};

class PublishingTest : public ::testing::Test {
 protected:
  PublishingTest() {
    const auto describe = [](const pb::TabState&, const bus::StateChange&) { return bus::StateKind{"tab.changed"}; };
    options_.routes = {{"tab", kEvents, kStates, bus::FoldStatesOf<Tab>(describe)}, {"account", kQuiet, "", nullptr}};
  }

  void CreateTopics() {
    const auto specs = topics::internal::PublishedTopics(options_.routes, partitions_, 1);
    ASSERT_EQ(bus::EnsureTopics(bus_->admin(), specs, kLimit), absl::OkStatus());
  }
  std::unique_ptr<app::Engine> Open(app::EngineOptions options = {}) {
    CreateTopics();
    options.partitions = partitions_;
    return app_.Open(std::move(options)).value();
  }
  std::unique_ptr<app::Engine> OpenInstance(std::size_t copies = 0) {
    options_.journal = "journal";
    return Open(topics::ClusterInstanceOptions(*bus_, partitions_, copies));
  }
  std::unique_ptr<Publishing> Publish(app::Engine& engine) {
    options_.aggregates = app::internal::EngineCore::Of(engine).aggregates();
    return Publishing::Start(options_, *bus_, engine.partitions()).value();
  }
  std::unique_ptr<bus::EventPublisher> PublishAs(bus::internal::PublisherRole role, store::EventStore& log) {
    bus::EventPublisherOptions options;
    options.routes = options_.routes;
    return bus::EventPublisher::StartAs(std::move(role), options, *bus_, log).value();
  }

  template <class A = Tab>
  void Order(app::Engine& engine, int count, const std::string& item = "tea") {
    pb::Order order;
    order.set_item(item);
    order.set_cents(5);
    order.set_times(1);
    for (int i = 0; i < count; ++i) {
      const std::string key = absl::StrCat(orders_++ % 10);
      runtime::CommandOptions command;
      command.id = CommandId(NameBasedUuid(Uuid(), absl::StrCat(orders_)));
      command.actor = "anna";
      ASSERT_TRUE(Eventually([&] { return engine.executor<A>().ExecuteAndWait(key, order, command).ok(); }));
      std::vector<std::uint64_t>& revisions = ordered_["tab/" + key];
      revisions.push_back(revisions.size() + 1);
    }
  }
  void OrderAndCook(app::Engine& engine, int count) {
    Order(engine, count);
    ASSERT_TRUE(Eventually([&] { return engine.partition().stats().durable.value() == 2 * orders_; }));
  }

  bus::RecordBatch Committed(const std::string& topic, std::uint32_t partition = 0) {
    return bus::ReadTail(*bus_, {topic, bus::BusPartition(static_cast<std::int32_t>(partition))}, 10'000, kLimit)
        .value();
  }
  Revisions RevisionsOn(const std::string& topic) {
    Revisions found;
    for (std::uint32_t i = 0; i < partitions_; ++i) {
      const bus::RecordBatch batch = Committed(topic, i);
      for (const bus::Record& record : batch.records()) {
        const cloudevents::Context context = cloudevents::DecodeBinary(record.headers).value();
        if (context.type != bus::kOmittedType) found[context.subject].push_back(context.revision.value());
      }
    }
    return found;
  }
  void ExpectEveryOrderOnce() {
    for (const char* const topic : {kEvents, kStates}) {
      ASSERT_TRUE(Eventually([&] {
        std::size_t records = 0;
        for (const auto& stream : RevisionsOn(topic)) records += stream.second.size();
        return records >= orders_;
      }));
      EXPECT_EQ(RevisionsOn(topic), ordered_) << testing::DataFault("records are repeated or out of order");
    }
  }

  bus::TopicEventSourceOptions SourceOptions(std::uint32_t partition) const {
    bus::TopicEventSourceOptions options;
    options.topics = {kQuiet, kEvents};
    options.partition = PartitionId(partition);
    options.partitions = partitions_;
    return options;
  }
  // Continues a read model from the topics, until it reaches the engine's positions.
  void ExpectReadModelToReach(const app::Engine& engine) {
    std::deque<bus::TopicEventSource> owned;
    std::vector<projection::EventSource*> sources;
    for (std::uint32_t i = 0; i < partitions_; ++i) sources.push_back(&owned.emplace_back(*bus_, SourceOptions(i)));
    projection::ProjectionRunner runner(sources, *models_, {});
    ASSERT_EQ((runner.Add<OrderCount, Tab>()), absl::OkStatus());
    runner.Start();
    ASSERT_EQ(runner.CatchUp(engine.LogEnds(), kLimit), absl::OkStatus());
    EXPECT_EQ(OrderCount::seen - seen_before_, static_cast<int>(orders_));
  }
  std::string RefusalOfRecovery() {
    const std::unique_ptr<store::EventStore> empty = store::NewMemoryEventStore();
    bus::internal::LogRecoveryOptions recovery;
    recovery.routes = options_.routes;
    recovery.before_writing = [] { return absl::InternalError("it began to write"); };
    return ReasonOf(bus::internal::RecoverLog(recovery, *bus_, *empty));
  }

  // Both publishers believe that they lead, as after a freeze.
  void RunTwoLeaders() {
    app_.Add<Tab>();
    options_.journal = "journal";
    options_.watch_interval = absl::InfiniteDuration();
    const auto engine = Open();
    const std::array leaders = {Publish(*engine), Publish(*engine)};
    for (int round = 0; round < 4; ++round) {
      for (const auto& one : leaders) ASSERT_TRUE(Eventually([&] { return one->Readiness().ok(); }));
      Order(*engine, 50);
    }
    for (const auto& one : leaders) one->Stop(kLimit);
  }
  void RunFailovers(std::size_t copies) {
    partitions_ = 4;
    app_.Add<Tab>();
    std::deque<std::unique_ptr<app::Engine>> engines;
    std::deque<std::unique_ptr<Publishing>> roles;
    for (int round = 0; round < 4; ++round) {
      roles.push_back(Publish(*engines.emplace_back(OpenInstance(copies))));
      Order(*engines.back(), 30);
      if (engines.size() < 3) continue;
      roles.pop_front();
      Order(*engines.back(), 10);  // its successors must publish these
      engines.pop_front();
    }
    ExpectEveryOrderOnce();
    for (const auto& one : roles) EXPECT_TRUE(Eventually([&] { return one->Readiness().ok(); })) << one->Readiness();
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  const int seen_before_ = OrderCount::seen;
  testing::TemporaryDirectory directory_;
  App app_{{.name = "tabs", .about = "Tabs.", .version = "1"}};
  topics::internal::PublishingOptions options_;
  std::uint32_t partitions_ = 1;
  std::uint64_t orders_ = 0;
  Revisions ordered_;
};

std::string TextOf(const bus::Record& record) {
  std::string text = std::string(*record.key) + "=" + std::string(*record.value);
  for (const bus::Header& header : record.headers)
    absl::StrAppend(&text, " ", ToAbsl(header.name), "=", ToAbsl(*header.value));
  return text;
}

TEST_F(PublishingTest, ASingleLogHasTheSameRecordsWithAndWithoutACluster) {
  app_.Add<Tab>();
  const auto engine = Open();
  Order(*engine, 2);
  PublishAs({}, engine->store())->Stop(kLimit);
  const std::string plain = TextOf(Committed(kEvents).records().back());
  EXPECT_THAT(plain, HasSubstr(" ce_source=/daybook/tab/0 "));
  for (const char* const journal : {"", "journal"}) {
    ASSERT_EQ(bus_->admin().DeleteTopic(kEvents, kLimit), absl::OkStatus());
    CreateTopics();
    options_.journal = journal;
    Publish(*engine)->Stop(kLimit);
    EXPECT_EQ(TextOf(Committed(kEvents).records().back()), plain);
  }
}

TEST_F(PublishingTest, ReadModelsReachTheEndOfPartitionsThatEndInProcessEvents) {
  partitions_ = 3;
  app_.Add<Tab>().Process<Kitchen, process::From::kBeginning, Tab>();
  const auto engine = Open();
  for (int round = 0; round < 3; ++round) {
    OrderAndCook(*engine, 20);
    const auto publishing = Publish(*engine);
    ExpectReadModelToReach(*engine);
    publishing->Stop(kLimit);
    EXPECT_EQ(publishing->stats().published, Position(2 * orders_));
    std::swap(options_.routes[0], options_.routes[1]);  // moves the placeholders to the other topic
  }
  ExpectEveryOrderOnce();
}

TEST_F(PublishingTest, ReadersOfASingleLogRefuseSeveralPartitions) {
  partitions_ = 3;
  app_.Add<Tab>();
  const auto engine = Open();
  Order(*engine, 10);
  Publish(*engine)->Stop(kLimit);
  EXPECT_THAT(TextOf(Committed(kEvents).records().back()), HasSubstr(" ce_source=/daybook/tab/0-of-3 "));
  EXPECT_EQ(bus::PartitionsOnTopics(*bus_, {kQuiet}, kLimit).value(), 3U);
  ASSERT_EQ(bus_->admin().AddPartitions(kEvents, 5, kLimit), absl::OkStatus());
  EXPECT_EQ(bus::PartitionsOnTopics(*bus_, {kEvents}, kLimit).value(), 3U);
  partitions_ = 1;
  EXPECT_EQ(ReasonOf(bus::TopicEventSource(*bus_, SourceOptions(0)).Open({}).status()), "PARTITION_COUNT_MISMATCH");
  EXPECT_EQ(RefusalOfRecovery(), "PARTITION_COUNT_MISMATCH");
  const auto single = PublishAs({}, engine->partitions()[0]->store());
  EXPECT_TRUE(Eventually([&] { return ReasonOf(single->Readiness()) == "TOPIC_OF_ANOTHER_LOG"; }));
}

TEST_F(PublishingTest, EachPartitionCarriesItsOwnTimelines) {
  partitions_ = 3;
  app_.Add<Tab>();
  app::EngineOptions on_disk;
  on_disk.data_dir = directory_.path();
  Order(*Open(on_disk), 10);
  ASSERT_EQ(store::internal::RequestTimeline(on_disk.data_dir), absl::OkStatus());
  const auto engine = Open(on_disk);
  Order(*engine, 10);
  Publish(*engine)->Stop(kLimit);
  for (std::uint32_t i = 0; i < partitions_; ++i) {
    std::string seen = "nothing";
    bus::TopicEventSourceOptions source = SourceOptions(i);
    source.on_timelines = [&seen](std::string_view timelines) {
      seen = timelines;
      return absl::OkStatus();
    };
    ASSERT_EQ(bus::TopicEventSource(*bus_, source).Open({}).status(), absl::OkStatus());
    EXPECT_EQ(seen, store::internal::ReadTimelines(engine->partitions()[i]->store())->ToString());
  }
}

TEST_F(PublishingTest, ListenersSkipPlaceholdersAndRecoveryRefusesThem) {
  app_.Add<Tab>().Process<Kitchen, process::From::kBeginning, Tab>();
  const auto engine = Open();
  for (const int count : {10, 1}) OrderAndCook(*engine, count);
  Publish(*engine)->Stop(kLimit);
  EXPECT_EQ(RefusalOfRecovery(), "TOPICS_INCOMPLETE");
  Service accounts;
  accounts.Start(topics::Listen<OnTabs>(*bus_, {kEvents}));
  accounts.AwaitDeposits("0", "5 5");
  accounts.AwaitCount("events", "handled", 11);
  accounts.AwaitCount("events", "skipped", 0);
}

TEST_F(PublishingTest, AggregatesNeedARouteAndProcessManagersMustNotHaveOne) {
  app_.Add<Tab>().Process<Kitchen, process::From::kBeginning, Tab>();
  const auto check = [this] {
    return topics::internal::CheckEveryAggregateHasRoute(options_.routes, app::internal::PartsOf(app_).aggregates)
        .ToString();
  };
  EXPECT_EQ(check(), "OK");
  options_.routes[1].category = "kitchen";
  EXPECT_THAT(check(), HasSubstr("kitchen is a process manager"));
  options_.routes.clear();
  EXPECT_THAT(check(), HasSubstr("tab has no event topic"));
}

TEST_F(PublishingTest, ASplitIsRefusedWherePublicEventsGoToATopic) {
  AggregateOptions splitting;
  splitting.upcasters.Split<pb::OrderedInEuros>([](const auto&) { return Emit(pb::Ordered(), pb::Settled()); });
  app_.Add<DiscreetTab>(splitting);
  const auto engine = Open();
  options_.aggregates = app::internal::EngineCore::Of(*engine).aggregates();
  EXPECT_THAT(Publishing::Start(options_, *bus_, engine->partitions()).status().ToString(),
              HasSubstr("tab splits daybook_test.v1.OrderedInEuros"));
}

TEST_F(PublishingTest, TopicsRevealOnlyPublicEvents) {
  app_.Add<DiscreetTab>();
  const auto engine = Open();
  options_.aggregates = app::internal::EngineCore::Of(*engine).aggregates();
  EXPECT_THAT(Publishing::Start(options_, *bus_, engine->partitions()).status().ToString(),
              HasSubstr("state_is_public"));
  options_.routes[0].state_is_public = true;
  bus::TopicEventSource source(*bus_, SourceOptions(0));
  const auto feed = source.Open({}).value();
  Order<DiscreetTab>(*engine, 1, "whisky");
  ASSERT_TRUE(engine->executor<DiscreetTab>().ExecuteAndWait("0", pb::Settle(), {}).ok());
  Publish(*engine)->Stop(kLimit);

  const bus::RecordBatch batch = Committed(kEvents);
  ASSERT_EQ(batch.size(), 2U);
  EXPECT_THAT(TextOf(batch.records()[0]), ::testing::Not(::testing::ContainsRegex("whisky|anna|Ordered|tab")));
  const bus::EventRecord event = bus::DecodeEvent(batch.records()[1]).value();
  pb::TabClosed closed;
  closed.set_total_cents(5);
  EXPECT_EQ(event.type, closed.GetTypeName());
  EXPECT_EQ(event.data, closed.SerializeAsString());
  EXPECT_EQ(event.previous, Position(1));

  EXPECT_EQ(RefusalOfRecovery(), "PUBLIC_EVENTS_ONLY");
  for (const absl::Status& refusal :
       {feed->NextBatch({}, kLimit).status(), source.Open({}).status(),
        topics::internal::CheckTopicsHaveStoredEvents(app::internal::PartsOf(app_).aggregates)}) {
    EXPECT_THAT(refusal.ToString(), HasSubstr("--events_from=command_side"));
  }
}

TEST_F(PublishingTest, OnlyAnErasingEventHasTheAttributeErases) {
  app_.Add<pb::PublicForgetfulTab>();
  options_.routes = {{"tab", kEvents, "", nullptr}};
  const auto engine = Open();
  Order<pb::PublicForgetfulTab>(*engine, 1);
  ASSERT_TRUE(engine->executor<pb::PublicForgetfulTab>().ExecuteAndWait("0", pb::Settle(), {}).ok());
  Publish(*engine)->Stop(kLimit);
  const bus::RecordBatch batch = Committed(kEvents);
  ASSERT_EQ(batch.size(), 2U);
  EXPECT_EQ(cloudevents::FindHeader(batch.records()[0].headers, "ce_erases"), std::nullopt);
  EXPECT_EQ(cloudevents::FindHeader(batch.records()[1].headers, "ce_erases"), "true");
}

// The parameter is the journal.
class ExpiringTopicsTest : public PublishingTest, public ::testing::WithParamInterface<const char*> {
 protected:
  ExpiringTopicsTest() {
    app_.Add<Tab>();
    options_.journal = GetParam();
    options_.topics_expire = true;
    options_.watch_interval = absl::Milliseconds(5);
  }
  bus::Offset End() { return bus_->NewConsumer({}).value()->Offsets(events_.partition, kLimit).value().end; }
  void Expire(bus::Offset before) { ASSERT_TRUE(bus_->admin().DeleteRecords(events_.partition, before, kLimit).ok()); }
  void AwaitReceipt(app::Engine& engine) {
    ASSERT_TRUE(Eventually([&] {
      store::EventStore& log = engine.partitions()[0]->store();
      return bus::internal::LastExpiredEvent(log, events_, {End(), End()}).value() == Position(orders_);
    }));
  }

  const bus::internal::LogTopic events_ = {.partition = {kEvents, bus::BusPartition(0)}};
};
INSTANTIATE_TEST_SUITE_P(AloneAndFenced, ExpiringTopicsTest, ::testing::Values("", "journal"));

TEST_P(ExpiringTopicsTest, ThePublisherContinuesAfterExpiredRecords) {
  const auto engine = Open();
  auto publishing = Publish(*engine);
  Order(*engine, 5);
  AwaitReceipt(*engine);
  Expire(bus::Offset(2));
  for (int round = 0; round < 2; ++round) {  // first some records are left, then none
    publishing.reset();
    publishing = Publish(*engine);
    Order(*engine, 1);
    AwaitReceipt(*engine);
    if (round == 0) Expire(End());
  }
  const bus::RecordBatch batch = Committed(kEvents);
  ASSERT_EQ(batch.size(), 1U) << testing::DataFault("events were published again");
  EXPECT_EQ(bus::DecodeEvent(batch.records()[0])->position, Position(7));
  EXPECT_EQ(bus::DecodeEvent(batch.records()[0])->previous, Position(6));
  Expire(End());
  Order(*engine, 1);
  AwaitReceipt(*engine);
  EXPECT_EQ(publishing->stats().restarts, 0U);
}

TEST_P(ExpiringTopicsTest, ExpiredRecordsThatTheLogCannotAccountForStopThePublisher) {
  const auto engine = Open();
  auto publishing = Publish(*engine);
  Order(*engine, 2);
  AwaitReceipt(*engine);
  publishing.reset();
  const bus::OutgoingRecord later = {.topic = kEvents, .value = "an event that a restore has lost"};
  ASSERT_EQ(bus::SendAndWait(*bus_, "test", {&later, 1}, kLimit), absl::OkStatus());
  Expire(End());
  publishing = Publish(*engine);
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publishing->Readiness()) == "TOPIC_EXPIRED"; }));
  EXPECT_TRUE(Committed(kEvents).empty());
}

TEST_P(ExpiringTopicsTest, AFollowerKnowsThatExpiredEventsWerePublished) {
  const std::array engines = {OpenInstance(), OpenInstance()};
  const std::array roles = {Publish(*engines[0]), Publish(*engines[1])};
  Order(*engines[0], 3);
  for (const auto& engine : engines) AwaitReceipt(*engine);
  Expire(End());
  for (const auto& engine : engines) {
    const auto restarted = engine->partitions()[0]->term() == 0 ? Publish(*engine) : nullptr;
    EXPECT_TRUE(!restarted || Eventually([&] { return restarted->HasPublished({PartitionId(), Position(3)}); }));
  }
}

TEST_F(PublishingTest, AConflictInOnePartitionIsNeverReportedAsSuccess) {
  partitions_ = 3;
  app_.Add<Tab>();
  const auto engine = Open();
  Order(*engine, 1);
  Publish(*engine)->Stop(kLimit);
  const auto restored = Open();
  std::vector<std::string> results;
  options_.on_compared = [&](const absl::Status& result) { results.push_back(result.ToString()); };
  Publish(*restored)->Stop(kLimit);
  ASSERT_FALSE(results.empty());
  EXPECT_THAT(results, ::testing::Each(HasSubstr("this log cannot be recovered from topics")));
}

TEST_F(PublishingTest, AQuietTopicCausesNoRereadButARecreatedOneIsRefilled) {
  app_.Add<Tab>().Process<Kitchen, process::From::kBeginning, Tab>();
  const auto engine = Open();
  options_.checkpoint_events = 10;
  OrderAndCook(*engine, 50);
  Publish(*engine)->Stop(kLimit);
  OrderAndCook(*engine, 1);
  ASSERT_TRUE(Eventually([&] { return engine->store().FindInputPosition("daybook.publisher.0-of-1")->has_value(); }));
  int process_events_read = 0;
  PublishAs({.is_internal = [&](std::string_view) { return ++process_events_read > 0; }}, engine->store())
      ->Stop(kLimit);
  EXPECT_EQ(process_events_read, 1);
  for (const char* const topic : {kEvents, kStates}) {
    ASSERT_EQ(bus_->admin().DeleteTopic(topic, kLimit), absl::OkStatus());
    CreateTopics();
    Publish(*engine)->Stop(kLimit);
    ExpectEveryOrderOnce();
  }
}

TEST_F(PublishingTest, TwoLeadersPublishEveryEventOnce) {
  RunTwoLeaders();
  ExpectEveryOrderOnce();
}

TEST_F(PublishingTest, GoesRedWhenLeadersAreNotFenced) {
  const testing::SeededBug bug("publisher_not_fenced");
  RunTwoLeaders();
  EXPECT_GT(Committed(kEvents).size(), orders_);
}

TEST_F(PublishingTest, ANewLeaderIgnoresTheOpenTransactionOfADeadOne) {
  app_.Add<Tab>();
  options_.journal = "journal";
  const auto engine = Open();
  for (int round = 0; round < 2; ++round) {  // on an empty topic, and at the end of a used one
    const auto dead = bus_->NewTransactionalProducer({.id = "journal.publisher.0"}).value();
    ASSERT_TRUE(dead->Init(kLimit).ok() && dead->Begin().ok());
    Order(*engine, 100);
    for (const auto events = engine->store().ReadAll(Position(orders_ - 99)); events->Next().value();) {
      bus::HeaderList headers;
      ASSERT_EQ(dead->Send(bus::EncodeEvent(kEvents, {.event = &events->event()}, headers).value()), absl::OkStatus());
    }
    Publish(*engine)->Stop(kLimit);
    EXPECT_FALSE(dead->Commit(kLimit).ok());
    ExpectEveryOrderOnce();
    ExpectReadModelToReach(*engine);
  }
}

TEST_F(PublishingTest, AStaleLeaderDoesNotMistakeItsSuccessorsEventsForAConflict) {
  app_.Add<Tab>();
  options_.journal = "journal";
  const auto engine = Open();
  const auto successor = Publish(*engine);
  Order(*engine, 5);
  ExpectEveryOrderOnce();
  // It froze after its first read of the journal, and learns of its successor from the second.
  std::atomic<std::uint64_t> reads = 0;
  const std::unique_ptr<store::EventStore> replica = store::NewMemoryEventStore();
  const auto stale = PublishAs({.transactional_id = "journal.publisher.0",
                                .term = [&] { return reads < 2 ? 1 : 0; },
                                .ask_for_all = [&] { return ++reads; }},
                               *replica);
  ASSERT_TRUE(Eventually([&] { return !absl::IsUnavailable(stale->Readiness()); }));
  EXPECT_EQ(stale->Readiness(), absl::OkStatus());
  Order(*engine, 5);
  ExpectEveryOrderOnce();
  EXPECT_GE(successor->stats().restarts, 1U);  // it was fenced
}

TEST_F(PublishingTest, ALeaderNoticesThatItsTopicHasLostRecords) {
  app_.Add<Tab>();
  options_.journal = "journal";
  options_.watch_interval = absl::Milliseconds(1);
  const auto engine = Open();
  const auto publishing = Publish(*engine);
  Order(*engine, 5);
  ExpectEveryOrderOnce();
  EXPECT_EQ(publishing->stats().restarts, 0U);
  ASSERT_EQ(bus_->admin().DeleteRecords({kEvents, bus::BusPartition(0)}, bus::Offset(1), kLimit), absl::OkStatus());
  EXPECT_TRUE(Eventually([&] { return ReasonOf(publishing->Readiness()) == "EVENTS_MISSING"; }));
}

TEST_F(PublishingTest, AClusterPublishesEveryEventOnceAcrossFailovers) { RunFailovers(0); }

TEST_F(PublishingTest, AClusterWithFewerReplicasPublishesEveryEventOnce) { RunFailovers(2); }

TEST_F(PublishingTest, AFollowerReportsTheBacklogOfNewTopics) {
  app_.Add<Tab>();
  partitions_ = 2;
  const std::array engines = {OpenInstance(), OpenInstance()};
  const auto leads = [&](std::size_t i, std::size_t number) {
    return engines.at(i)->partitions()[number]->term() != 0;
  };
  ASSERT_TRUE(Eventually([&] { return leads(0, 0) != leads(0, 1) && leads(1, 0) != leads(1, 1); }));
  Order(*engines[0], 10);
  const auto has_every_event = [&] {
    const auto& partitions = engines[0]->partitions();
    return partitions[0]->store().DurableWatermark().value() + partitions[1]->store().DurableWatermark().value() ==
           orders_;
  };
  ASSERT_TRUE(Eventually(has_every_event));
  const auto first = Publish(*engines[0]);
  ASSERT_TRUE(Eventually([&] { return first->stats(Publishing::Backlog::kOwn).published == Position(orders_); }));
  EXPECT_LT(first->stats().published, first->stats().durable);
  const auto has_published_all = [&] {
    const LogPlaces ends = engines[0]->LogEnds();
    return first->HasPublished(ends[0]) && first->HasPublished(ends[1]);
  };
  EXPECT_FALSE(has_published_all());
  const auto second = Publish(*engines[1]);
  EXPECT_TRUE(Eventually([&] { return first->stats().published == Position(orders_); }));
  Order(*engines[0], 10);
  ASSERT_TRUE(Eventually(has_every_event));
  EXPECT_TRUE(Eventually(has_published_all));
}

TEST_F(PublishingTest, ACopyOnATopicHasTheLifetimeThatTheBrokersReport) {
  const auto lifetime = [&](const bus::internal::TopicConfig& config) {
    const std::string topic = absl::StrCat("topic-", orders_++);
    EXPECT_EQ(bus_->admin().CreateTopic({.topic = topic, .config = config}, kLimit), absl::OkStatus());
    return topics::internal::CopyOnTopics(bus_->admin(), "", {"missing", topic}, "").lifetime();
  };
  const absl::Duration day = absl::Hours(24);
  EXPECT_EQ(lifetime(bus::internal::RetentionConfig(daybook::internal::ParseRetention("", "21d").value())), 22 * day);
  EXPECT_EQ(lifetime({{"retention.ms", "-1"}}), absl::InfiniteDuration());
  EXPECT_EQ(lifetime({{"retention.ms", "5"}}), std::nullopt);
  EXPECT_EQ(lifetime({{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "86400000"}, {"retention.ms", "5"}}),
            day);
  EXPECT_EQ(lifetime({{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "9223372036854775807"}}),
            absl::InfiniteDuration());
  for (const char* const wrong : {"21", "0d", "-1d", "d", "inf", "10ms"}) {
    EXPECT_FALSE(daybook::internal::ParseRetention("", wrong).ok()) << wrong;
  }
}

TEST_F(PublishingTest, AClusterWarnsOfALeaderThatDoesNotPublish) {
  app_.Add<Tab>();
  options_.stall_timeout = absl::Milliseconds(20);
  partitions_ = 2;
  const std::array engines = {OpenInstance(), OpenInstance()};
  const auto leads = [&](std::size_t i, std::size_t number) {
    return engines.at(i)->partitions()[number]->term() != 0;
  };
  ASSERT_TRUE(Eventually([&] { return leads(0, 0) != leads(0, 1) && leads(1, 0) != leads(1, 1); }));
  const auto first = Publish(*engines[0]);
  Order(*engines[0], 10);
  ASSERT_TRUE(Eventually([&] { return ReasonOf(first->OtherLeaders()) == "PARTITION_NOT_PUBLISHED"; }));
  EXPECT_LT(first->stats().published, first->stats().durable);
  const auto second = Publish(*engines[1]);
  ExpectEveryOrderOnce();
  EXPECT_TRUE(Eventually([&] { return first->OtherLeaders().ok(); }));
}

}  // namespace
}  // namespace daybook::listening
