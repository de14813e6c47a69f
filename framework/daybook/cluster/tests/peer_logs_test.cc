// An instance reads the logs of a peer, and gains and loses replicas meanwhile. Only the network is left out.
#include "daybook/cluster/internal/peer_logs.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <iostream>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/log_server.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/tests/relay.h"
#include "daybook/runtime/internal/partition_set.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::cluster::peer_logs_test {
namespace {

using process::From;
using process::Relay;
using runtime::Account;
using ::testing::ElementsAre;
using testing::Eventually;
using ::testing::HasSubstr;

constexpr std::uint32_t kPartitions = 3;
constexpr absl::Duration kLong = absl::Minutes(1);
using List = process::TodoList<Relay, From::kNow>;
using Rows = std::map<std::string, std::string>;

// A replica whose barriers pass when the test says so.
class PeerReplica final : public HostedPartition {
 public:
  std::shared_ptr<store::EventStore> copy() override { return log; }
  std::uint64_t RequestBarrier() override { return ++barriers; }
  bool HasReachedBarrier(std::uint64_t asked) const override { return asked <= passed; }

  void Announce(std::string /*address*/) override {}
  void Assign(bus::Generation /*generation*/) override {}
  void Unassign() override {}
  runtime::Partition& partition() override { std::abort(); }
  PartitionState state() const override { return {}; }
  absl::Status health() const override { return absl::OkStatus(); }
  void Stop(absl::Duration /*grace*/) override {}
  runtime::Leader leader() const override { return {}; }

  const std::shared_ptr<store::EventStore> log = store::NewMemoryEventStore();
  std::atomic<std::uint64_t> barriers = 0;
  std::atomic<std::uint64_t> passed = UINT64_MAX;
};

class PeerLogsTest : public ::testing::Test {
 protected:
  PeerLogsTest() {
    for (std::uint32_t i = 0; i < kPartitions; ++i) {
      server_.partitions.push_back(&replicas_.at(i));
      server_.stores.push_back(&theirs_.at(i));
      theirs_.at(i).Use(replicas_.at(i).log);
    }
  }
  void TearDown() override { logs_->Stop(); }

  void Connect(const std::string& build = "same", absl::Duration failover_time = kLong) {
    const auto call = [this](const std::string&, const v1::ReadRequest& request, absl::Duration,
                             v1::ReadAnswer& response) {
      if (is_cut_) {
        ++cut_calls_;
        return absl::UnavailableError("cut");
      }
      server_.Serve(request.logs(), response);
      if (are_replies_held_) ++held_calls_;
      Eventually([this] { return !are_replies_held_; });
      for (const v1::LogReply& reply : response.logs()) events_sent_ += reply.events_size();
      ++calls_;
      return absl::OkStatus();
    };
    const std::vector<forwarding::ReplicaLocation> leaders(kPartitions, {[] { return "peer"; }});
    logs_ = std::make_shared<internal::PeerLogs>(internal::PeerLogs::Options{call, leaders, build, failover_time});
    for (std::uint32_t i = 0; i < kPartitions; ++i) {
      ours_.at(i).Connect({logs_, PartitionId(i), no_replica_.get(), nullptr});
      ours_.at(i).Use(no_replica_);
    }
  }

  // Each letter is the type of an event.
  static void Append(store::EventStore& log, const std::vector<std::string>& commands) {
    store::Batch batch;
    for (const std::string& command : commands) {
      store::StreamAppend& append = batch.appends.emplace_back();
      append.stream = StreamId("any", "1");
      for (const char type : command) append.events.push_back({std::string(1, type), "", ""});
    }
    ASSERT_EQ(log.Append(batch).status(), absl::OkStatus());
  }

  static std::vector<std::uint64_t> Next(store::Subscription& subscription, absl::Duration timeout = kLong) {
    std::vector<std::uint64_t> positions;
    const auto events = subscription.NextBatch({}, timeout).value();
    positions.reserve(events.size());
    for (const store::EventView& event : events) positions.push_back(event.position.value());
    return positions;
  }

  // Returns whether a barrier passes while the peer is behind the journal.
  bool PassesEarly() {
    replicas_[0].passed = 0;
    Connect();
    const std::uint64_t barrier = ours_[0].RequestPeerBarrier();
    const int calls = calls_;
    EXPECT_TRUE(Eventually([&] { return calls_ > calls + 3; }));
    if (ours_[0].HasReachedPeerBarrier(barrier)) return true;
    Append(*replicas_[0].log, {"a"});
    replicas_[0].passed = 1;  // the polls must repeat the first barrier, or a slow peer never passes
    EXPECT_TRUE(Eventually([&] { return ours_[0].HasReachedPeerBarrier(barrier); }));
    EXPECT_EQ(ours_[0].DurableWatermark(), Position(1));
    return false;
  }

  std::array<PeerReplica, kPartitions> replicas_;
  std::array<MovingStore, kPartitions> theirs_;
  internal::LogServer server_ = {{}, {}, "same", &Clock::System()};
  std::atomic<bool> is_cut_ = false;
  std::atomic<bool> are_replies_held_ = false;
  std::atomic<int> held_calls_ = 0;
  std::atomic<int> cut_calls_ = 0;
  std::atomic<int> calls_ = 0;
  std::atomic<int> events_sent_ = 0;
  const std::shared_ptr<store::EventStore> no_replica_ = store::NewMemoryEventStore();
  std::shared_ptr<internal::PeerLogs> logs_;
  std::array<MovingStore, kPartitions> ours_;
};

TEST_F(PeerLogsTest, ACursorReadsAllPagesFromInsideACommand) {
  Append(*replicas_[0].log, std::vector<std::string>(1000, "abc"));
  Connect();
  std::uint64_t position = 1;
  for (const auto cursor = ours_[0].ReadAll(Position(2)); cursor->Next().value();) {
    ASSERT_EQ(cursor->event().position.value(), ++position);
  }
  EXPECT_EQ(position, 3000U);
  EXPECT_FALSE(ours_[0].ReadAll(Position(3001))->Next().value());
  replicas_[0].passed = 0;
  EXPECT_EQ(ReasonOf(ours_[0].ReadAll(Position(3001))->Next().status()), "PARTITION_UNAVAILABLE");
}

TEST_F(PeerLogsTest, AFeedSkipsWholeCommandsOfKnownTypesExceptTheLast) {
  Append(*replicas_[0].log, {"s"});
  Connect();
  const auto feed = ours_[0].SubscribeTo(Position(1), {.skips = [](std::string_view type) { return type == "s"; }});
  EXPECT_THAT(Next(*feed), ElementsAre(1));
  Append(*replicas_[0].log, {"ss", "sa", "s", "u", "s", "ss"});
  EXPECT_THAT(Next(*feed), ElementsAre(4, 5, 7, 9, 10));
}

TEST_F(PeerLogsTest, ASubscriptionContinuesWhenItsReplicaComesAndGoes) {
  Append(*replicas_[0].log, {"a", "a"});
  Connect();
  const auto subscription = ours_[0].Subscribe(Position(1));
  EXPECT_THAT(Next(*subscription), ElementsAre(1, 2));
  ours_[0].Use(store::NewMemoryEventStore());
  EXPECT_EQ(ours_[0].DurableWatermark(), Position(2));
  EXPECT_TRUE(ours_[0].ReadAll(Position(2))->Next().value());
  Append(ours_[0], {"a", "a", "a"});
  EXPECT_THAT(Next(*subscription), ElementsAre(3));
  ours_[0].Use(no_replica_);
  EXPECT_EQ(ours_[0].DurableWatermark(), Position(3));
  Append(*replicas_[0].log, {"a", "a"});
  EXPECT_THAT(Next(*subscription), ElementsAre(4));
  subscription->Cancel();
  EXPECT_TRUE(absl::IsCancelled(subscription->NextBatch({}, kLong).status()));
}

TEST_F(PeerLogsTest, AModelsFeedEndsItsWaitWhenAReplicaComes) {
  Connect();
  const auto feed = ours_[0].SubscribeTo(Position(1), {.model = "any"});
  const std::jthread mover([this] { ours_[0].Use(replicas_[0].log); });
  EXPECT_THAT(Next(*feed, absl::Hours(1)), ElementsAre());
  Append(*replicas_[0].log, {"a"});
  EXPECT_THAT(Next(*feed), ElementsAre(1));
}

TEST_F(PeerLogsTest, AnUnreachablePartitionIsNamedAndItsSubscriptionsWait) {
  Append(*replicas_[2].log, {"a"});
  Connect("same", absl::Milliseconds(400));
  ASSERT_TRUE(Eventually([&] { return ours_[2].CheckReachable().ok(); }));
  is_cut_ = true;
  const auto subscription = ours_[2].Subscribe(Position(1));
  EXPECT_THAT(Next(*subscription, absl::ZeroDuration()), ElementsAre());
  EXPECT_THAT(ours_[2].ReadAll(Position(1))->Next().status().ToString(), HasSubstr("Partition 2 is unavailable"));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(ours_[2].CheckReachable()) == "PARTITION_UNAVAILABLE"; }));
  is_cut_ = false;
  EXPECT_THAT(Next(*subscription), ElementsAre(1));
}

TEST_F(PeerLogsTest, ADelayedReplyDoesNotMakeAPartitionReachable) {
  constexpr absl::Duration kFailoverTime = absl::Seconds(1);
  Connect("same", kFailoverTime);
  ASSERT_TRUE(Eventually([&] { return ours_[0].CheckReachable().ok(); }));
  are_replies_held_ = true;
  ours_[0].Expedite(Position(1));
  EXPECT_TRUE(Eventually([&] { return held_calls_ > 0; }));
  const absl::Duration outdated_at = MonotonicNow() + kFailoverTime;  // the held call began earlier
  EXPECT_TRUE(Eventually([&] { return MonotonicNow() > outdated_at; }));
  EXPECT_FALSE(ours_[0].CheckReachable().ok());
  is_cut_ = true;
  are_replies_held_ = false;
  EXPECT_TRUE(Eventually([&] { return cut_calls_ > 0; }));
  EXPECT_FALSE(ours_[0].CheckReachable().ok());
}

TEST_F(PeerLogsTest, APartitionIsUnreachableAtTheStartAndSoonAfterItsReplicaHasLeft) {
  constexpr absl::Duration kFailoverTime = absl::Milliseconds(200);
  is_cut_ = true;
  Connect("same", kFailoverTime);
  EXPECT_FALSE(ours_[0].CheckReachable().ok());
  ours_[0].Use(replicas_[0].log);
  EXPECT_TRUE(ours_[0].CheckReachable().ok());
  ours_[0].Use(no_replica_);
  const absl::Duration deadline = MonotonicNow() + kFailoverTime;
  EXPECT_TRUE(Eventually([&] { return MonotonicNow() > deadline || !ours_[0].CheckReachable().ok(); }));
  EXPECT_FALSE(ours_[0].CheckReachable().ok());
}

TEST_F(PeerLogsTest, ABarrierWaitsUntilThePeerHasCaughtUp) { EXPECT_FALSE(PassesEarly()); }

TEST_F(PeerLogsTest, TheCheckSeesAPeerThatSkipsTheBarrier) {
  const testing::SeededBug bug("peer_skips_barrier");
  EXPECT_TRUE(PassesEarly());
}

// The peer runs relays. This instance only follows them, in its to-do list.
class PartialListTest : public PeerLogsTest {
 protected:
  struct Lists {
    Lists(const std::vector<store::EventStore*>& logs, store::KeyValue& rows, runtime::Partition& partition,
          bus::CommandRouter& router)
        : models(logs, rows, {}), processes(partition, router, models, {}) {
      EXPECT_EQ((models.Add<List, Account, process::ProcessAggregate<Relay>>()), absl::OkStatus());
      EXPECT_EQ((processes.Add<Relay, From::kNow>()), absl::OkStatus());
      models.Start();
    }

    projection::ProjectionRunner models;
    process::ProcessRunner processes;
  };

  void SetUp() override {
    std::vector<std::unique_ptr<runtime::Partition>> parts;
    for (std::uint32_t i = 0; i < kPartitions; ++i) {
      runtime::PartitionOptions options;
      options.partition = PartitionId(i);
      parts.push_back(runtime::Partition::Start(options, theirs_.at(i)).value());
    }
    partition_ = runtime::PartitionSet::Join(std::move(parts)).value();
    router_.Add(accounts_.emplace(*partition_));
    for (int i = 0; i < 9; ++i) Begin();  // before the manager's start, so a replay must ignore them too
    peer_.emplace(Pointers(theirs_), *peer_rows_, *partition_, router_);
  }

  static std::vector<store::EventStore*> Pointers(std::array<MovingStore, kPartitions>& stores) {
    return {stores.data(), &stores[1], &stores[2]};
  }
  void Follow() { own_.emplace(Pointers(ours_), *own_rows_, *partition_, router_); }
  void Begin() {
    const std::string first = Relay::KeyOf(absl::StrCat("r", ++relays_), 0);
    ASSERT_EQ(accounts_->ExecuteAndWait(first, runtime::Open(), {}).status(), absl::OkStatus());
    ASSERT_EQ(accounts_->ExecuteAndWait(first, runtime::Deposit(1, "first"), {}).status(), absl::OkStatus());
  }
  void Keep(std::size_t partition) { ours_.at(partition).Use(replicas_.at(partition).log); }

  Rows RowsOf(Lists& lists, std::string_view prefix = "") {
    LogPlaces ends;
    for (std::uint32_t i = 0; i < kPartitions; ++i) {
      ends.push_back({PartitionId(i), theirs_.at(i).DurableWatermark()});
      EXPECT_TRUE(Eventually([&] { return ours_.at(i).has_settled_readers(); }));
    }
    EXPECT_EQ(lists.models.CatchUp(ends, kLong), absl::OkStatus());
    Rows rows;
    for (const auto cursor = lists.models.Model(List::kName)->ScanPrefix(prefix); cursor->Next().value();) {
      const bool is_checkpoint = cursor->key().starts_with(std::string_view("\0c", 2));
      if (!is_checkpoint) rows.emplace(cursor->key(), cursor->value());
    }
    return rows;
  }

  // Leaves finished relays with their deadlines, and new ones with pending inputs.
  void RunRelays() {
    peer_->processes.Start();
    for (int i = 0; i < 9; ++i) Begin();
    ASSERT_TRUE(Eventually([&] { return peer_->processes.Status().front().deadlines == 9; }));
    peer_->processes.Stop();
    for (int i = 0; i < 9; ++i) Begin();
  }

  // Returns how many events the peer sends for 300 that concern no other partition.
  int EventsSentTo(const std::string& build) {
    Connect(build);
    Follow();
    RowsOf(*own_);
    own_.reset();
    for (int i = 0; i < 300; ++i) EXPECT_TRUE(accounts_->ExecuteAndWait(absl::StrCat(i), runtime::Open(), {}).ok());
    RowsOf(*peer_);
    events_sent_ = 0;
    Follow();
    RowsOf(*own_);
    return events_sent_;
  }

  int relays_ = 0;
  const std::unique_ptr<store::KeyValue> peer_rows_ = store::NewMemoryKeyValue();
  const std::unique_ptr<store::KeyValue> own_rows_ = store::NewMemoryKeyValue();
  std::unique_ptr<runtime::Partition> partition_;
  std::optional<runtime::Executor<Account>> accounts_;
  bus::CommandRouter router_;
  std::optional<Lists> peer_;
  std::optional<Lists> own_;
};

TEST_F(PartialListTest, LocalRowsComeAndGoWithTheirReplica) {
  RunRelays();
  Connect();
  Follow();
  const Rows shared_inputs = RowsOf(*own_, "e");
  EXPECT_THAT(shared_inputs.size(), ::testing::AllOf(::testing::Gt(0U), ::testing::Lt(9U)));
  EXPECT_EQ(RowsOf(*own_, "d"), Rows());
  for (std::size_t i = 0; i < kPartitions; ++i) Keep(i);
  EXPECT_EQ(RowsOf(*own_), RowsOf(*peer_));
  for (MovingStore& store : ours_) store.Use(no_replica_);
  EXPECT_EQ(RowsOf(*own_, "e"), shared_inputs);
  for (const char* const prefix : {"c", "d", "i"}) EXPECT_EQ(RowsOf(*own_, prefix), Rows());
}

TEST_F(PartialListTest, TheCheckSeesAReplayThatRepeatsSharedRows) {
  const testing::SeededBug bug("replay_repeats_shared_rows");
  RunRelays();
  Connect();
  Follow();
  RowsOf(*own_);
  for (std::size_t i = 0; i < kPartitions; ++i) Keep(i);
  EXPECT_NE(RowsOf(*own_), RowsOf(*peer_));
  own_.reset();
}

TEST_F(PartialListTest, AfterAnyMovesAndRestartsAFullInstanceCompletesTheList) {
  const auto seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  std::mt19937 random(seed);
  Connect();
  Follow();
  peer_->processes.Start();
  for (int step = 0; step < 16; ++step) {
    const std::size_t partition = random() % kPartitions;
    ours_.at(partition).Use(random() % 2 == 0 ? no_replica_ : replicas_.at(partition).log);
    for (int i = 0; i < 4; ++i) Begin();
    if (random() % 2 == 0) RowsOf(*own_);
    if (random() % 3 == 0) Follow();
  }
  peer_->processes.Stop();
  own_.emplace(std::vector{replicas_[0].log.get(), replicas_[1].log.get(), replicas_[2].log.get()}, *own_rows_,
               *partition_, router_);
  const Rows expected = RowsOf(*peer_);
  EXPECT_TRUE(Eventually([&] { return RowsOf(*own_) == expected; }));
}

TEST_F(PartialListTest, AStoppedListMakesEveryReplicaAPoorChoiceAsLeader) {
  Connect();
  for (std::size_t i = 0; i < kPartitions; ++i) Keep(i);
  Follow();
  RowsOf(*own_);
  store::Batch unknown;
  unknown.epoch = ours_[0].ClaimEpoch().value();
  unknown.appends.push_back({StreamId("any", "1"), store::ExpectedRevision::Any(), {{"unknown", "", ""}}});
  ASSERT_EQ(ours_[0].Append(unknown).status(), absl::OkStatus());
  ASSERT_TRUE(Eventually([&] { return own_->models.AnyStopped(); }));
  for (const MovingStore& store : ours_) EXPECT_TRUE(store.is_being_replayed());
}

TEST_F(PartialListTest, APeerLeavesOutTheEventsThatStayInTheirPartition) { EXPECT_LT(EventsSentTo("same"), 100); }

TEST_F(PartialListTest, APeerOfAnotherBuildSendsAllInputs) { EXPECT_GE(EventsSentTo("another"), 300); }

}  // namespace
}  // namespace daybook::cluster::peer_logs_test
