#include "daybook/topics/internal/publish/consuming.h"

#include <array>
#include <deque>
#include <iostream>
#include <map>
#include <random>
#include <set>
#include <stdexcept>

#include "absl/synchronization/notification.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/command_positions.h"
#include "daybook/bus/internal/direct_capture.h"
#include "daybook/bus/internal/fixed_input.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/runtime/tests/passing_store.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/subscriptions/tests/listening.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/topics/internal/cluster/cluster_import.h"
#include "daybook/topics/tests/cluster_instance.h"

namespace daybook::listening::consuming {
namespace {

using ::testing::HasSubstr;
using topics::internal::Consuming;
using Orders = std::map<std::string, std::vector<std::int64_t>>;  // the serial numbers, by key

constexpr char kCommands[] = "tab.commands.v1";
constexpr absl::Duration kLimit = absl::Minutes(1);

// Lets a test freeze the reader just before it submits a command.
struct HookedTab : Tab {
  static inline std::function<void()> on_placement;
  static std::string PlacementOf(std::string_view key) {
    on_placement();
    return std::string(key);
  }
};

struct GroupedTab : Tab {
  static std::string PlacementOf(std::string_view key) { return absl::StrCat("group of ", ToAbsl(key)); }
};

struct UnplaceableTab : Tab {
  static std::string PlacementOf(std::string_view /*key*/) { throw std::runtime_error("PlacementOf has a bug"); }
};

class ConsumingTest : public ::testing::Test {
 protected:
  ConsumingTest() {
    app_.Add<Tab>();
    options_.topics = {kCommands};
    options_.retry_delay_max = absl::Milliseconds(50);
    CreateTopics();
  }

  void CreateTopics() {
    EXPECT_EQ(bus::EnsureTopics(bus_->admin(), topics::internal::ConsumedTopics({kCommands}, 1), kLimit),
              absl::OkStatus());
    producer_ = bus_->NewProducer({.name = "test", .topics = {kCommands}}).value();
  }
  std::unique_ptr<app::Engine> Open(app::EngineOptions options = {}) {
    options.partitions = partitions_;
    options.partition.queue_commands_max = 8;  // often full
    return app_.Open(std::move(options)).value();
  }
  std::unique_ptr<app::Engine> OpenInstance(std::size_t copies = 0) {
    options_.log_is_shared = true;
    return Open(topics::ClusterInstanceOptions(*bus_, partitions_, copies));
  }
  std::unique_ptr<Consuming> Consume(app::Engine& engine) {
    return Consuming::Start(options_, *bus_, engine.partition(), engine.router()).value();
  }

  void Write(const bus::OutgoingRecord& record) {
    ASSERT_EQ(producer_->Send(record, [](const auto&) {}), absl::OkStatus());
    ASSERT_EQ(producer_->Flush(kLimit), absl::OkStatus());
  }
  void Send(std::uint64_t count, int keys = 10) {
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::string key = absl::StrCat(++serial_ % keys);
      pb::Order order;
      order.set_cents(serial_);
      order.set_times(1);
      bus::BusCommand command;
      command.id = CommandId(NameBasedUuid(Uuid(), absl::StrCat(serial_)));
      command.stream = StreamId("tab", key);
      command.type = order.GetTypeName();
      command.payload = order.SerializeAsString();
      command.source = "/test";
      command.actor = actor_;
      bus::HeaderList headers;
      Write(bus::EncodeCommand(kCommands, command, headers).value());
      sent_[key].push_back(serial_);
    }
  }

  Orders Executed(runtime::Partition& partition) const {
    Orders found;
    for (const auto& [key, serials] : sent_) {
      const auto events = partition.store().ReadStream(StreamId("tab", key), Revision(1), store::Direction::kForwards);
      pb::Ordered ordered;
      while (events->Next().value_or(false) && ordered.ParseFromString(std::string(events->event().data))) {
        found[key].push_back(ordered.cents());
      }
    }
    return found;
  }
  bool CatchesUp(const Consuming& role) {
    const auto end =
        bus_->NewConsumer({.name = "test"}).value()->Offsets({kCommands, bus::BusPartition(0)}, kLimit)->end;
    return Eventually([&] {
      const bus::CommandConsumerStats stats = role.consumer().stats();
      return std::cmp_equal(stats.offsets_reached, end.value()) && stats.lag_records == 0 &&
             role.consumer().Readiness().ok();
    });
  }
  void ExpectEveryCommandOnce(const Consuming& role, app::Engine& engine) {
    ASSERT_TRUE(CatchesUp(role)) << role.consumer().Readiness();
    EXPECT_EQ(Executed(engine.partition()), sent_) << testing::DataFault("commands were lost, repeated or reordered");
  }
  std::size_t DeadLetters() {
    return bus::ReadTail(*bus_, {absl::StrCat(kCommands, ".dlq"), bus::BusPartition(0)}, 100, kLimit)->size();
  }

  void RunFailovers(std::size_t copies) {
    const int seed = ::testing::UnitTest::GetInstance()->random_seed();
    std::cout << "--gtest_random_seed=" << seed << "\n";
    std::minstd_rand random(static_cast<unsigned>(seed));
    std::deque<std::unique_ptr<app::Engine>> engines;
    std::deque<std::unique_ptr<Consuming>> roles;
    for (int round = 0; round < 6; ++round) {
      roles.push_back(Consume(*engines.emplace_back(OpenInstance(copies))));
      Send(10);
      ASSERT_TRUE(CatchesUp(*roles.back()));
      Send(100 + random() % 400);
      if (engines.size() < 3) continue;
      engines.front()->Leave();  // with commands in flight
      roles.pop_front();
      engines.pop_front();
    }
    if (copies == 0) {
      for (std::size_t i = 0; i < roles.size(); ++i) ExpectEveryCommandOnce(*roles[i], *engines[i]);
    }
    EXPECT_TRUE(Eventually([&] { return Executed(engines.front()->partition()) == sent_; }));
    EXPECT_EQ(DeadLetters(), 0U);
  }

  // The first command is lost with its term, and the reader resumes with the second one in the next term.
  Orders RunFrozenReader() {
    const std::array stores = {store::NewMemoryEventStore(), store::NewMemoryEventStore()};
    const std::uint32_t used = runtime::PartitionOf(StreamId("tab", "0"), {}, 2)->value();
    runtime::GatedCommitPoint commits(*stores.at(used));
    std::vector<std::unique_ptr<runtime::Partition>> parts;
    for (std::uint32_t i = 0; i < 2; ++i) {
      const runtime::PartitionOptions options = {.partition = PartitionId(i)};
      parts.push_back(std::make_unique<runtime::StandingPartition>(options, *stores.at(i)));
    }
    auto& log = static_cast<runtime::StandingPartition&>(*parts[used]);
    auto& idle = static_cast<runtime::StandingPartition&>(*parts[1 - used]);
    EXPECT_TRUE(idle.Begin(runtime::Partition::Start(idle.options(), idle.store()).value()).ok());
    const auto all = runtime::PartitionSet::Join(std::move(parts)).value();
    runtime::Executor<HookedTab> tabs(*all);
    bus::CommandRouter router;
    router.Add(tabs);
    EXPECT_TRUE(log.Begin(runtime::Partition::Start(log.options(), log.store(), commits).value()).ok());
    commits.Close();
    std::atomic<int> placements = 0;  // two per command
    absl::Notification resumed;
    HookedTab::on_placement = [&] {
      if (++placements == 3) resumed.WaitForNotification();
    };
    Send(2, 1);
    const auto role = Consuming::Start(options_, *bus_, *all, router).value();
    EXPECT_TRUE(commits.WaitForArrivals(1) && Eventually([&] { return placements == 3; }));
    commits.Fail(runtime::GatedCommitPoint::Failure::kBeforeWriting);
    commits.Open();
    log.End(kLimit);
    EXPECT_TRUE(log.Begin(runtime::Partition::Start(log.options(), log.store()).value()).ok());
    resumed.Notify();
    EXPECT_TRUE(CatchesUp(*role));
    return Executed(log);
  }

  // Each of two releases leads one partition. Only the new one can place the commands.
  template <class OldAggregate>
  void RunTwoReleases() {
    partitions_ = 2;
    App old_release({.name = "tabs", .about = "Tabs.", .version = "1"});
    App new_release({.name = "tabs", .about = "Tabs.", .version = "2"});
    old_release.Add<OldAggregate>();
    new_release.Add<GroupedTab>();
    const std::array engines = {new_release.Open(topics::ClusterInstanceOptions(*bus_, partitions_)).value(),
                                old_release.Open(topics::ClusterInstanceOptions(*bus_, partitions_)).value()};
    ASSERT_TRUE(EachLeadsOne(engines));
    options_.log_is_shared = true;
    Send(20, 20);
    const std::array roles = {Consume(*engines[0]), Consume(*engines[1])};
    ASSERT_TRUE(CatchesUp(*roles[0]) && CatchesUp(*roles[1]));
    std::set<std::string> missing;
    const Orders executed = Executed(engines[0]->partition());
    for (const auto& [key, serials] : sent_) {
      if (!executed.contains(key)) missing.insert(key);
    }
    EXPECT_FALSE(executed.empty() || missing.empty());
    const auto letters = bus::ReadTail(*bus_, {absl::StrCat(kCommands, ".dlq"), bus::BusPartition(0)}, 100, kLimit);
    for (const bus::Record& letter : letters->records()) missing.erase(std::string(*letter.key));
    EXPECT_THAT(missing, ::testing::IsEmpty()) << testing::DataFault("commands were skipped");
  }
  static bool EachLeadsOne(const std::array<std::unique_ptr<app::Engine>, 2>& engines) {
    const auto leads = [&](std::size_t i, std::size_t log) { return engines.at(i)->partitions()[log]->term() != 0; };
    return Eventually(
        [&] { return leads(0, 0) != leads(0, 1) && leads(0, 0) != leads(1, 0) && leads(0, 1) != leads(1, 1); });
  }

  void ImportOneLog(std::uint32_t into) {
    const testing::TemporaryDirectory directory;
    app::EngineOptions alone;
    alone.data_dir = directory.path() + "/alone";
    partitions_ = 1;
    Send(30);
    ASSERT_TRUE(CatchesUp(*Consume(*Open(alone))));
    app::Settings settings;
    settings.data_dir = directory.path() + "/first";
    settings.outcome_retention = alone.outcome_retention;
    ASSERT_EQ(topics::ImportIntoCluster({alone.data_dir, "journal", into, 1}, app_, settings, *bus_), absl::OkStatus());
    partitions_ = into;
    const auto engine = OpenInstance();
    const auto role = Consume(*engine);
    Send(10);
    ExpectEveryCommandOnce(*role, *engine);
    EXPECT_EQ(role->consumer().stats().answered, 10U);
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  std::unique_ptr<bus::Producer> producer_;
  App app_{{.name = "tabs", .about = "Tabs.", .version = "1"}};
  bus::CommandConsumerOptions options_;
  std::uint32_t partitions_ = 4;
  int serial_ = 0;
  std::string actor_ = "shop";
  Orders sent_;
};

// With --copies, the first partition may be on a peer, and commands wait for these look-ups after each failover.
TEST(CommandPositionsTest, OtherPartitionsCauseFewLookUpsInTheFirstOne) {
  struct CountingStore : runtime::PassingStore {
    using PassingStore::PassingStore;
    absl::StatusOr<std::optional<std::string>> FindInputPosition(std::string_view source) override {
      ++look_ups;
      return PassingStore::FindInputPosition(source);
    }
    int look_ups = 0;
  };
  const auto count_look_ups = [](std::size_t logs) {
    const std::array stores = {store::NewMemoryEventStore(), store::NewMemoryEventStore()};
    CountingStore counting(*stores[0]);
    runtime::StandingPartition first({.partition = PartitionId(0)}, counting);
    runtime::StandingPartition second({.partition = PartitionId(1)}, *stores[1]);
    std::vector<runtime::Partition*> parts = {&first, &second};
    parts.resize(logs);
    EXPECT_EQ(bus::internal::CommandPositions(parts, {0, 0}).Load(kCommands, 3), absl::OkStatus());
    return counting.look_ups;
  };
  EXPECT_LT(count_look_ups(2) - count_look_ups(1), 32);
}

TEST_F(ConsumingTest, SeveralPartitionsResumeWithoutRepeatsAndDeadLetterOnce) {
  const auto engine = Open();
  for (std::size_t round = 1; round <= 3; ++round) {
    Send(100);
    Write({.topic = kCommands, .key = "k", .value = "not a command"});
    const auto role = Consume(*engine);
    ExpectEveryCommandOnce(*role, *engine);
    EXPECT_EQ(role->consumer().stats().answered, 100U);
    EXPECT_EQ(DeadLetters(), round);
  }
}

TEST_F(ConsumingTest, AnIdlePartitionKeepsAheadOfRetention) {
  const auto engine = Open();
  Send(10);
  ExpectEveryCommandOnce(*Consume(*engine), *engine);
  Send(20, 1);
  ExpectEveryCommandOnce(*Consume(*engine), *engine);
  ASSERT_EQ(bus_->admin().DeleteRecords({kCommands, bus::BusPartition(0)}, bus::Offset(30), kLimit), absl::OkStatus());
  Send(10);
  ExpectEveryCommandOnce(*Consume(*engine), *engine);
}

// A backup copies the partitions at different times.
TEST_F(ConsumingTest, EachPartitionResumesAtItsOwnPosition) {
  std::array stores = {store::NewMemoryEventStore(), store::NewMemoryEventStore()};
  const auto run = [&](const std::string& error) {
    std::vector<std::unique_ptr<runtime::Partition>> parts;
    for (std::uint32_t i = 0; i < 2; ++i) {
      parts.push_back(runtime::Partition::Start({.partition = PartitionId(i)}, *stores.at(i)).value());
    }
    const auto all = runtime::PartitionSet::Join(std::move(parts)).value();
    runtime::Executor<Tab> tabs(*all);
    bus::CommandRouter router;
    router.Add(tabs);
    const auto role = Consuming::Start(options_, *bus_, *all, router).value();
    ASSERT_TRUE(Eventually([&] { return ReasonOf(role->consumer().Readiness()) == error; }));
    if (!error.empty()) return;
    ASSERT_TRUE(CatchesUp(*role));
    EXPECT_EQ(Executed(*all), sent_) << testing::DataFault("commands were lost, repeated or reordered");
    EXPECT_EQ(role->consumer().stats().duplicates, 0U);
  };
  for (auto& lost : stores) {
    Send(20);
    run("");
    lost = store::NewMemoryEventStore();
  }
  // The reader starts at the first record, and must still notice that the other position is of another topic.
  ASSERT_EQ(bus_->admin().DeleteTopic(kCommands, kLimit), absl::OkStatus());
  CreateTopics();
  Send(5);
  run("TOPIC_RECREATED");
}

// The commands before that position have no outcomes here, as if those had expired.
TEST_F(ConsumingTest, AllPartitionsStartAtAPositionThatWasImportedIntoTheFirst) {
  Send(20);
  const auto tail = bus::ReadTail(*bus_, {kCommands, bus::BusPartition(0)}, 1, kLimit).value();
  const auto engine = Open();
  const std::string source = absl::StrCat(kCommands, "/0");
  runtime::Partition& first = *engine->partitions()[0];
  bus::internal::StoreInputLater(first, {source, absl::StrCat("19 ", tail.records()[0].timestamp.millis())});
  ASSERT_TRUE(Eventually([&] { return first.store().FindInputPosition(source)->has_value(); }));
  sent_.clear();
  Send(20);
  ExpectEveryCommandOnce(*Consume(*engine), *engine);
  EXPECT_THAT(**first.store().FindInputPosition(source), ::testing::MatchesRegex("39 [0-9]+ 19 [0-9]+"));
}

TEST_F(ConsumingTest, AGatewaysCommandsFromBeforeADirectCaptureAreRefused) {
  Send(1, 1);  // of another sender, so it is executed
  actor_ = "gateway";
  Send(5, 1);
  const std::int64_t sent_ms = Clock::System().Now().millis();
  ASSERT_TRUE(Eventually([&] { return Clock::System().Now().millis() > sent_ms; }));
  const auto engine = Open();
  ASSERT_TRUE(engine->executor<Tab>().ExecuteAndWait("captured", pb::Settle(), {}).ok());
  ASSERT_EQ(bus::internal::DirectCapture::Advance(engine->partitions(), actor_), absl::OkStatus());
  store::EventStore& first = engine->partitions()[0]->store();
  ASSERT_TRUE(Eventually([&] { return bus::internal::DirectCapture::Read(first)->actor == actor_; }));
  for (int start = 0; start < 2; ++start) {
    const auto role = Consume(*engine);
    absl::Status readiness;
    ASSERT_TRUE(Eventually([&] { return !absl::IsUnavailable(readiness = role->consumer().Readiness()); }));
    EXPECT_EQ(ReasonOf(readiness), "STALE_COMMANDS");
  }
  sent_["0"].resize(1);
  EXPECT_EQ(Executed(engine->partition()), sent_) << testing::DataFault("stale commands were executed");

  ASSERT_EQ(bus_->admin().DeleteTopic(kCommands, kLimit), absl::OkStatus());
  CreateTopics();
  options_.forget_positions = {kCommands};
  Send(5);
  ExpectEveryCommandOnce(*Consume(*engine), *engine);
}

TEST_F(ConsumingTest, AFrozenReaderKeepsTheOrder) {
  EXPECT_EQ(RunFrozenReader(), sent_);
  EXPECT_EQ(DeadLetters(), 0U);
}

TEST_F(ConsumingTest, GoesRedWhenACommandOutlivesItsTerm) {
  const testing::SeededBug bug("input_outlives_term");
  EXPECT_EQ(RunFrozenReader()["0"].at(0), 2);
}

TEST_F(ConsumingTest, AClusterKeepsTheOrderAcrossFailovers) { RunFailovers(0); }

TEST_F(ConsumingTest, AClusterWithFewerReplicasKeepsTheOrder) { RunFailovers(2); }

TEST_F(ConsumingTest, AClusterWithOnePartitionKeepsTheOrder) {
  partitions_ = 1;
  RunFailovers(0);
}

TEST_F(ConsumingTest, AClusterSkipsNoCommandOfAnAggregateThatOneInstanceLacks) { RunTwoReleases<Account>(); }

TEST_F(ConsumingTest, AClusterSkipsNoCommandThatOneInstanceCannotPlace) { RunTwoReleases<UnplaceableTab>(); }

TEST_F(ConsumingTest, AClusterResumesWhereTheImportedLogStopped) { ImportOneLog(4); }

TEST_F(ConsumingTest, AClusterCanBeImportedWithOnePartition) { ImportOneLog(1); }

TEST_F(ConsumingTest, AClusterReportsALeaderThatDoesNotConsume) {
  partitions_ = 2;
  const std::array engines = {OpenInstance(), OpenInstance()};
  ASSERT_TRUE(EachLeadsOne(engines));
  Send(20);
  const auto first = Consume(*engines[0]);
  const std::uint32_t awaited = engines[0]->partitions()[0]->term() != 0 ? 1 : 0;
  ASSERT_TRUE(Eventually([&] {
    const bus::CommandConsumerStats stats = first->consumer().stats();
    return stats.awaited && stats.awaited->partition.value() == awaited && stats.answered + stats.lag_records == 20;
  }));
  const std::string culprit = absl::StrCat("partition ", awaited, ", which must run with --consume");
  EXPECT_THAT(first->consumer().Readiness().ToString(), HasSubstr(culprit));
  EXPECT_THAT(first->CheckLag(MonotonicNow() + kLimit).ToString(), HasSubstr(culprit));
  const auto second = Consume(*engines[1]);
  ExpectEveryCommandOnce(*first, *engines[0]);
  EXPECT_EQ(first->CheckLag(MonotonicNow() + kLimit), absl::OkStatus());
}

TEST_F(ConsumingTest, AClusterForgetsOnlyThePositionsOfARecreatedTopic) {
  const auto engine = OpenInstance();
  Send(50);
  ExpectEveryCommandOnce(*Consume(*engine), *engine);
  ASSERT_EQ(bus_->admin().DeleteTopic(kCommands, kLimit), absl::OkStatus());
  CreateTopics();
  options_.forget_positions = {kCommands};
  for (int start = 0; start < 2; ++start) {
    Send(10);
    const auto role = Consume(*engine);
    ExpectEveryCommandOnce(*role, *engine);
    EXPECT_EQ(role->consumer().stats().answered, 10U);
  }
}

}  // namespace
}  // namespace daybook::listening::consuming
