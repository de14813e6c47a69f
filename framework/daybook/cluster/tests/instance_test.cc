// Whole instances, with connections between them. Clients send each command once, to any of them.
#include "daybook/cluster/internal/instance.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forwarding_bus.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/tests/reserved_address.h"

namespace daybook::cluster::instance_test {
namespace {

using runtime::Account;
using runtime::Outcome;

constexpr int kPartitions = 4;
constexpr int kAccounts = 10;

// One process. What it stores is gone with it, so that a new one copies the journal.
class Node {
 public:
  explicit Node(bus::Bus& bus, InstanceOptions options = {}) {
    std::vector<store::EventStore*> stores;
    for (int i = 0; i < kPartitions; ++i) {
      stores_.push_back(store::NewMemoryEventStore());
      stores.push_back(stores_.back().get());
    }
    options.journal = "journal";
    options.drain_timeout = absl::Seconds(1);  // the last one waits for nobody
    auto opened = Instance::Open(options, bus, stores);
    EXPECT_TRUE(opened.ok()) << opened.status();
    instance_ = *std::move(opened);
    accounts_ = std::make_unique<runtime::Executor<Account>>(instance_->partition());
    router_.Add(*accounts_);
    const absl::Status started = instance_->Start(router_);
    EXPECT_TRUE(started.ok()) << started;
  }
  ~Node() { instance_->Stop(absl::Seconds(10)); }

  Outcome Do(int account, Account::Command command, runtime::CommandOptions options = {}) {
    options.deadline = absl::Now() + absl::Minutes(2);
    return accounts_->ExecuteAndWait(absl::StrCat(account), std::move(command), std::move(options));
  }
  runtime::Executor<Account>& accounts() { return *accounts_; }
  Instance& instance() { return *instance_; }
  Position events() const {
    Position sum;
    for (const auto& store : stores_) sum = sum.Plus(store->DurableWatermark().value());
    return sum;
  }

 private:
  std::vector<std::unique_ptr<store::EventStore>> stores_;
  std::unique_ptr<Instance> instance_;
  std::unique_ptr<runtime::Executor<Account>> accounts_;
  bus::CommandRouter router_;
};

class InstanceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const absl::Status made = bus_->admin().CreateTopic(JournalTopic("journal", kPartitions, 1), absl::Minutes(1));
    ASSERT_TRUE(made.ok()) << made;
    for (int i = 0; i < 3; ++i) nodes_.push_back(std::make_shared<Node>(*bus_));
    for (int account = 0; account < kAccounts; ++account) Expect(AnyNode(account)->Do(account, runtime::Open()));
  }

  std::shared_ptr<Node> AnyNode(int number) {
    absl::MutexLock lock(&mu_);
    return nodes_[static_cast<std::size_t>(number) % nodes_.size()];
  }
  static void Expect(const Outcome& outcome) {
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    EXPECT_EQ(outcome->result, runtime::Result::kCommitted);
  }
  void ExpectEvents(std::uint64_t count) {
    for (const auto& node : nodes_) {
      EXPECT_TRUE(testing::Eventually([&] { return node->events() >= Position(count); }));
      EXPECT_EQ(node->events(), Position(count)) << testing::DataFault("a command was done twice, or not at all");
    }
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  absl::Mutex mu_;
  std::vector<std::shared_ptr<Node>> nodes_;  // changed under the lock
};

TEST_F(InstanceTest, EveryInstanceTakesEveryCommand) {
  for (int account = 0; account < kAccounts; ++account) {
    for (int node = 0; node < 3; ++node) Expect(AnyNode(node)->Do(account, runtime::Deposit(1)));
    const Outcome refused = AnyNode(account)->Do(account, runtime::Withdraw(100));
    ASSERT_TRUE(refused.ok()) << refused.status();
    EXPECT_EQ(refused->rejection->reason, "OVERDRAWN");
  }
  ExpectEvents(4 * kAccounts);
}

TEST_F(InstanceTest, APauseForABackupReachesTheOtherLeaders) {
  Instance& asking = AnyNode(0)->instance();
  ASSERT_TRUE(testing::Eventually([&] { return asking.PeerReplicas().size() == 2; }));
  asking.Leave();
  ASSERT_TRUE(
      testing::Eventually([&] { return std::ranges::none_of(asking.Partitions(), &PartitionState::is_leader); }));
  Expect(AnyNode(1)->Do(0, runtime::Deposit(1)));
  EXPECT_TRUE(testing::Eventually([&] {
    const absl::Duration begun = MonotonicNow();
    asking.RequestPause(absl::Milliseconds(600));
    Expect(AnyNode(1)->Do(0, runtime::Deposit(1)));
    return MonotonicNow() - begun > absl::Milliseconds(400);
  }));
}

TEST_F(InstanceTest, ARepeatedIdHasOneOutcomeWhereverItIsSent) {
  const CommandId id = runtime::IdOf(1, Clock::System().Now());
  for (int node = 0; node < 3; ++node) {
    const Outcome outcome = AnyNode(node)->Do(1, runtime::Deposit(5), {.id = id});
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    EXPECT_EQ(outcome->revision, Revision(2));
    EXPECT_EQ(outcome->duplicate, node > 0);
    EXPECT_EQ(ReasonOf(AnyNode(node)->Do(1, runtime::Deposit(6), {.id = id}).status()), "COMMAND_ID_REUSED");
  }
  ExpectEvents(kAccounts + 1);
}

TEST_F(InstanceTest, ARepeatedIdHasItsOutcomeAlthoughItHasChangedWhatItsConditionWantsToSee) {
  const CommandId id = runtime::IdOf(1, Clock::System().Now());
  const auto admits = [](Revision revision) { return revision == Revision(1); };
  for (int node = 0; node < 3; ++node) {
    const Outcome outcome = AnyNode(node)->Do(1, runtime::Deposit(5), {.id = id, .admits = admits});
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    EXPECT_EQ(outcome->revision, Revision(2));
    for (const auto& each : nodes_) {  // so that the next instance sees the change
      EXPECT_TRUE(testing::Eventually([&] { return each->events() >= Position(kAccounts + 1); }));
    }
  }
  ExpectEvents(kAccounts + 1);
}

TEST_F(InstanceTest, WhoIsKeptOutDoesNotLearnThatAnIdWasUsed) {
  const CommandId id = runtime::IdOf(1, Clock::System().Now());
  Expect(AnyNode(0)->Do(1, runtime::Deposit(5), {.id = id}));
  for (int node = 0; node < 3; ++node) {
    absl::Notification answered;
    absl::Status status;
    AnyNode(node)->accounts().ExecuteGuarded(
        "1", runtime::Deposit(6), {.id = id}, [](const auto&) { return absl::PermissionDeniedError("not yours"); },
        [&](const Outcome& outcome) {
          status = outcome.status();
          answered.Notify();
        });
    answered.WaitForNotification();
    EXPECT_TRUE(absl::IsPermissionDenied(status)) << status;
  }
}

TEST_F(InstanceTest, ConditionsHoldWhereverACommandIsSent) {
  for (int node = 0; node < 3; ++node) {
    for (int account = 0; account < kAccounts; ++account) {
      const auto admits = [](Revision revision) { return revision == Revision(1); };
      const Outcome outcome = AnyNode(node)->Do(account, runtime::Deposit(1), {.admits = admits});
      if (node == 0) {
        Expect(outcome);
      } else {
        EXPECT_EQ(ReasonOf(outcome.status()), "REVISION_MISMATCH") << outcome.status();
      }
    }
  }
  ExpectEvents(2 * kAccounts);
}

TEST_F(InstanceTest, ARollingRestartRefusesNothing) {
  std::atomic<bool> is_over = false;
  std::atomic<std::uint64_t> done = 0;
  std::vector<std::jthread> clients;
  for (int client = 0; client < 4; ++client) {
    clients.emplace_back([&, client] {
      for (int i = client; !is_over || done < 400; ++i) {
        Expect(AnyNode(i)->Do(i % kAccounts, runtime::Deposit(1)));
        ++done;
      }
    });
  }
  for (int restart = 0; restart < 3; ++restart) {
    const std::uint64_t before = done;
    EXPECT_TRUE(testing::Eventually([&] { return done >= before + 50; }));
    std::shared_ptr<Node> old = AnyNode(0);
    old->instance().Leave();  // and still takes commands
    {
      absl::MutexLock lock(&mu_);
      nodes_.erase(nodes_.begin());
    }
    old.reset();  // its last client's command keeps it until then
    auto next = std::make_shared<Node>(*bus_);
    absl::MutexLock lock(&mu_);
    nodes_.push_back(std::move(next));
  }
  is_over = true;
  clients.clear();
  ExpectEvents(kAccounts + done);
}

std::unique_ptr<bus::Bus> NewBusWithJournal() {
  std::unique_ptr<bus::Bus> bus = bus::NewMemoryBus();
  EXPECT_EQ(bus->admin().CreateTopic(JournalTopic("journal", kPartitions, 1), absl::Minutes(1)), absl::OkStatus());
  return bus;
}

bool ComesToLead(Node& node, int partitions) {
  return testing::Eventually(
      [&] { return std::ranges::count(node.instance().Partitions(), true, &PartitionState::is_leader) == partitions; });
}

// Its producers fail while `refuses` is set.
class RefusingBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Producer>> NewProducer(const bus::ProducerOptions& options) override {
    return std::make_unique<Producer>(ForwardingBus::NewProducer(options).value(), refuses);
  }

  std::atomic<bool> refuses = false;

 private:
  struct Producer final : testing::ForwardingProducer {
    Producer(std::unique_ptr<bus::Producer> inner, const std::atomic<bool>& flag)
        : ForwardingProducer(std::move(inner)), refuses(flag) {}
    std::size_t SendTogether(std::span<ToSend> records, absl::Status& error) override {
      if (!refuses) return ForwardingProducer::SendTogether(records, error);
      error = absl::UnavailableError("no route to the broker");
      return 0;
    }
    const std::atomic<bool>& refuses;
  };
};

TEST(IsolationTest, AnotherClusterAtALeadersAddressExecutesNothing) {
  const auto production = NewBusWithJournal();
  const auto staging = NewBusWithJournal();  // the journals have the same name
  InstanceOptions reused;
  reused.address = testing::ReserveAddress();
  auto leader = std::make_unique<Node>(*production, reused);
  Node sender(*production);
  sender.instance().Leave();
  ASSERT_TRUE(ComesToLead(*leader, kPartitions) && ComesToLead(sender, 0));
  leader.reset();
  Node stranger(*staging, reused);
  ASSERT_TRUE(ComesToLead(stranger, kPartitions));
  ASSERT_TRUE(testing::Eventually(
      [&] { return ReasonOf(sender.instance().PeerReplicas()[reused.address].status()) == "WRONG_CLUSTER"; }));

  const Outcome outcome =
      sender.accounts().ExecuteAndWait("1", runtime::Open(), {.deadline = absl::Now() + absl::Milliseconds(300)});
  EXPECT_FALSE(outcome.ok());
  EXPECT_EQ(stranger.events(), Position()) << testing::DataFault("a write went to another cluster");
}

TEST(IsolationTest, ALeaderThatCannotCommitHandsOver) {
  const auto bus = NewBusWithJournal();
  RefusingBus faulty(*bus);
  InstanceOptions options;
  options.session_timeout = absl::Seconds(1);
  options.journal_check_interval = absl::Milliseconds(100);
  Node stuck(faulty, options);
  Node sound(*bus, options);
  ASSERT_TRUE(ComesToLead(sound, kPartitions / 2) && ComesToLead(stuck, kPartitions / 2));
  faulty.refuses = true;
  for (int account = 0; account < kAccounts; ++account)
    EXPECT_EQ(sound.Do(account, runtime::Open()).status(), absl::OkStatus());
  ASSERT_TRUE(ComesToLead(stuck, 0));
  EXPECT_EQ(ReasonOf(stuck.instance().isolation()), "INSTANCE_ISOLATED");
  EXPECT_TRUE(
      testing::Eventually([&] { return ReasonOf(stuck.Do(0, runtime::Deposit(1)).status()) == "INSTANCE_ISOLATED"; }));
}

TEST(IsolationTest, AnInstanceThatItsPeerCannotReachJoinsOnlyIfItIsTheLastOne) {
  const auto bus = NewBusWithJournal();
  InstanceOptions wrong;
  wrong.advertised_address = testing::ReserveAddress();  // nothing listens there
  auto first = std::make_unique<Node>(*bus);
  Node hidden(*bus, wrong);
  EXPECT_EQ(ReasonOf(hidden.instance().isolation()), "INSTANCE_ISOLATED");
  EXPECT_TRUE(ComesToLead(*first, kPartitions));
  first.reset();
  EXPECT_TRUE(ComesToLead(hidden, kPartitions));
  EXPECT_EQ(hidden.instance().isolation(), absl::OkStatus());
}

}  // namespace
}  // namespace daybook::cluster::instance_test
