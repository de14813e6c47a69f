// Instances that have copies of some partitions only. Copies come and go with the instances.
#include "daybook/cluster/internal/movable_replica.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/cluster/tests/instance.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forwarding_bus.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::cluster::moving_copy_test {
namespace {

using forwarding::ReplicaState;
using runtime::Account;
using runtime::Outcome;

constexpr std::size_t kPartitions = 8;
constexpr int kAccounts = 24;
constexpr int kNodes = 4;

// Which copies a node has made and not removed. What is in them is gone when they are closed, so that the next one
// reads the whole journal.
class MemoryFolders {
 public:
  ReplicaFolders Folders() {
    return {.has =
                [this](PartitionId partition) {
                  absl::MutexLock lock(&mu_);
                  return there_.contains(partition);
                },
            .open =
                [this](PartitionId partition) {
                  absl::MutexLock lock(&mu_);
                  there_.insert(partition);
                  return store::NewMemoryEventStore();
                },
            .remove =
                [this](PartitionId partition) {
                  absl::MutexLock lock(&mu_);
                  there_.erase(partition);
                  return absl::OkStatus();
                }};
  }
  std::size_t count() const {
    absl::MutexLock lock(&mu_);
    return there_.size();
  }

 private:
  mutable absl::Mutex mu_;
  std::set<PartitionId> there_ ABSL_GUARDED_BY(mu_);
};

class Node {
 public:
  explicit Node(bus::Bus& bus, absl::Duration move_after = absl::Milliseconds(200)) {
    std::vector<MovingStore*> stores;
    for (std::size_t i = 0; i < kPartitions; ++i) {
      stores_.push_back(std::make_unique<MovingStore>());
      stores.push_back(stores_.back().get());
    }
    InstanceOptions options;
    options.journal = "journal";
    options.copies = 2;
    options.copies_move_after = move_after;
    options.folders = folders_.Folders();
    auto opened = Instance::Open(options, bus, stores);
    EXPECT_TRUE(opened.ok()) << opened.status();
    instance_ = *std::move(opened);
    accounts_ = std::make_unique<runtime::Executor<Account>>(instance_->partition());
    router_.Add(*accounts_);
    const absl::Status started = instance_->Start(router_);
    EXPECT_TRUE(started.ok()) << started;
  }
  ~Node() { instance_->Stop(grace_); }

  Outcome Do(int account, Account::Command command, runtime::CommandOptions options = {}) {
    options.deadline = absl::Now() + absl::Minutes(2);
    return accounts_->ExecuteAndWait(absl::StrCat(account), std::move(command), std::move(options));
  }
  runtime::Executor<Account>& accounts() { return *accounts_; }
  Instance& instance() { return *instance_; }
  std::size_t folders() const { return folders_.count(); }
  // It waits for nobody to take over.
  void EndAtOnce() { grace_ = absl::ZeroDuration(); }

 private:
  absl::Duration grace_ = absl::Seconds(10);
  MemoryFolders folders_;
  std::vector<std::unique_ptr<MovingStore>> stores_;
  std::unique_ptr<Instance> instance_;
  std::unique_ptr<runtime::Executor<Account>> accounts_;
  bus::CommandRouter router_;
};

class MovableReplicaTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const absl::Status made = bus_->admin().CreateTopic(JournalTopic("journal", kPartitions, 1), absl::Minutes(1));
    ASSERT_TRUE(made.ok()) << made;
    for (int i = 0; i < kNodes; ++i) nodes_.push_back(std::make_shared<Node>(*bus_));
    for (int account = 0; account < kAccounts; ++account) Expect(AnyNode(account)->Do(account, runtime::Open()));
  }

  void TearDown() override { EndAll(); }

  void EndAll() {
    std::vector<std::jthread> ending;
    for (std::shared_ptr<Node>& node : nodes_) {
      node->EndAtOnce();
      ending.emplace_back([last = std::move(node)]() mutable { last.reset(); });
    }
    nodes_.clear();
  }
  std::shared_ptr<Node> AnyNode(int number) {
    absl::MutexLock lock(&mu_);
    return nodes_[static_cast<std::size_t>(number) % nodes_.size()];
  }
  void Replace(std::size_t node, std::shared_ptr<Node> by) {
    std::shared_ptr<Node> old;
    {
      absl::MutexLock lock(&mu_);
      old = std::exchange(nodes_[node], std::move(by));
      if (nodes_[node] == nullptr) nodes_.erase(nodes_.begin() + static_cast<std::ptrdiff_t>(node));
    }
  }
  static void Expect(const Outcome& outcome) {
    ASSERT_TRUE(outcome.ok()) << outcome.status();
    EXPECT_EQ(outcome->result, runtime::Result::kCommitted);
  }

  // How many nodes have a copy of each partition that is up to date.
  std::vector<int> ReplicaCounts() {
    std::vector<int> copies(kPartitions);
    for (const auto& node : nodes_) {
      const std::vector<PartitionState> known = node->instance().Partitions();
      for (std::size_t i = 0; i < kPartitions; ++i) copies[i] += known[i].kind == ReplicaState::Kind::kKept ? 1 : 0;
    }
    return copies;
  }
  // Each partition is on two nodes, and nothing else is on any disk.
  void ExpectShares() {
    const auto is_shared = [&] {
      const std::vector<int> copies = ReplicaCounts();
      std::size_t folders = 0;
      for (const auto& node : nodes_) folders += node->folders();
      return copies == std::vector<int>(kPartitions, 2) && folders == 2 * kPartitions;
    };
    EXPECT_TRUE(testing::Eventually(is_shared)) << ::testing::PrintToString(ReplicaCounts());
  }
  // Over all partitions, whoever has their copies.
  void ExpectEvents(std::uint64_t count) {
    std::uint64_t sum = 0;
    const auto have_all = [&] {
      sum = 0;
      for (std::size_t i = 0; i < kPartitions; ++i) {
        std::uint64_t events = 0;
        for (const auto& node : nodes_) events = std::max(events, node->instance().Partitions()[i].position.value());
        sum += events;
      }
      return sum >= count;
    };
    EXPECT_TRUE(testing::Eventually(have_all));
    EXPECT_EQ(sum, count) << testing::DataFault("a command was done twice, or not at all");
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  absl::Mutex mu_;
  std::vector<std::shared_ptr<Node>> nodes_;  // changed under the lock
};

TEST_F(MovableReplicaTest, EachInstanceHasItsShareAndTakesEveryCommand) {
  ExpectShares();
  const CommandId id = runtime::IdOf(1, Clock::System().Now());
  const auto at_first = [](Revision revision) { return revision == Revision(1); };
  for (int node = 0; node < kNodes; ++node) {
    for (int account = 1; account < kAccounts; ++account) {
      const Outcome outcome = AnyNode(node)->Do(account, runtime::Deposit(1), {.admits = at_first});
      EXPECT_EQ(ReasonOf(outcome.status()), node == 0 ? "" : "REVISION_MISMATCH") << outcome.status();
    }
    const Outcome repeated = AnyNode(node)->Do(0, runtime::Deposit(5), {.id = id});
    ASSERT_TRUE(repeated.ok()) << repeated.status();
    EXPECT_EQ(repeated->duplicate, node > 0);
    for (int account = 0; account < kAccounts; ++account) {  // each is somewhere else
      const auto is_seen = [&] {
        const auto loaded = AnyNode(node)->accounts().Load(absl::StrCat(account));
        EXPECT_TRUE(loaded.ok()) << loaded.status();
        return loaded.ok() && loaded->revision == Revision(2);
      };
      EXPECT_TRUE(testing::Eventually(is_seen));
    }
    const auto found = AnyNode(node)->accounts().FindOutcome(id);
    ASSERT_TRUE(found.ok()) << found.status();
    EXPECT_EQ(found->revision, Revision(2));
  }
  ExpectEvents(2 * kAccounts);

  for (runtime::Partition* const part : nodes_[0]->instance().partition().parts()) {
    EXPECT_TRUE(testing::Eventually([&] { return part->store().ReadAll(Position(1))->Next().ok(); }));
  }
}

TEST_F(MovableReplicaTest, CopiesMoveWithTheInstancesAndNothingIsLostOrDoneTwice) {
  std::atomic<bool> is_over = false;
  std::atomic<std::uint64_t> done = 0;
  std::vector<std::jthread> clients;
  for (int client = 0; client < 4; ++client) {
    clients.emplace_back([&, client] {
      for (int i = client; !is_over; ++i) {
        Expect(AnyNode(i)->Do(i % kAccounts, runtime::Deposit(1)));
        ++done;
      }
    });
  }
  const auto await_some = [&] {
    const std::uint64_t before = done;
    EXPECT_TRUE(testing::Eventually([&] { return done >= before + 50; }));
  };
  await_some();
  Replace(1, std::make_shared<Node>(*bus_));  // with an empty directory
  await_some();
  Replace(2, nullptr);  // for good
  await_some();
  {
    absl::MutexLock lock(&mu_);
    nodes_.push_back(std::make_shared<Node>(*bus_));
    nodes_.push_back(std::make_shared<Node>(*bus_));
  }
  await_some();
  is_over = true;
  clients.clear();
  ExpectEvents(kAccounts + done);
  ExpectShares();
}

TEST_F(MovableReplicaTest, NothingIsRemovedBeforeTheGroupHasSettled) {
  EndAll();
  nodes_.push_back(std::make_shared<Node>(*bus_, absl::Hours(1)));  // decides everything at first
  EXPECT_TRUE(testing::Eventually([&] { return ReplicaCounts() == std::vector<int>(kPartitions, 1); }));
  nodes_.push_back(std::make_shared<Node>(*bus_));
  nodes_.push_back(std::make_shared<Node>(*bus_));
  nodes_.push_back(std::make_shared<Node>(*bus_));
  for (int account = 0; account < kAccounts; ++account) Expect(AnyNode(account)->Do(account, runtime::Deposit(1)));
  const auto is_free = [&] {
    const std::vector<PartitionState> known = nodes_[0]->instance().Partitions();
    return std::any_of(known.begin(), known.end(),
                       [](const PartitionState& one) { return one.kind == ReplicaState::Kind::kUnneeded; });
  };
  EXPECT_TRUE(testing::Eventually(is_free));
  EXPECT_EQ(nodes_[0]->folders(), kPartitions);
}

// Knows whether any of its consumers still exists.
class CountingBus final : public testing::ForwardingBus {
 public:
  using ForwardingBus::ForwardingBus;
  absl::StatusOr<std::unique_ptr<bus::Consumer>> NewConsumer(const bus::ConsumerOptions& options) override {
    DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<bus::Consumer> inner, ForwardingBus::NewConsumer(options));
    return std::make_unique<Counted>(std::move(inner), token_);
  }
  bool has_consumers() const { return token_.use_count() > 1; }

 private:
  class Counted final : public testing::ForwardingConsumer {
   public:
    Counted(std::unique_ptr<bus::Consumer> inner, std::shared_ptr<int> token)
        : ForwardingConsumer(std::move(inner)), token_(std::move(token)) {}

   private:
    const std::shared_ptr<int> token_;
  };

  const std::shared_ptr<int> token_ = std::make_shared<int>();
};

// A journal with one partition, which the test writes to.
class OneMovableReplicaTest : public ::testing::Test {
 protected:
  void SetUp() override { MakeJournal(bus_); }

  void BeginTermAt(std::string address) {
    JournalCommitPointOptions options;
    options.address = std::move(address);
    OnePartition(bus_, options).Begin();
  }

  const std::unique_ptr<bus::Bus> memory_ = bus::NewMemoryBus();
  CountingBus bus_{*memory_};
  MemoryFolders folders_;
  MovingStore store_;
};

TEST_F(OneMovableReplicaTest, TheStoresNeedNoBusOnceTheInstanceIsGone) {
  InstanceOptions options;
  options.journal = Journal().topic;
  options.copies = 2;
  options.folders = folders_.Folders();
  ASSERT_TRUE(Instance::Open(options, bus_, std::vector{&store_}).ok());
  EXPECT_FALSE(bus_.has_consumers());
  EXPECT_EQ(ReasonOf(store_.Head(StreamId("payee", "1")).status()), "LINK_BROKEN");
}

TEST_F(OneMovableReplicaTest, APeersFilesAreKeptUntilEnoughOtherReplicasAreVerified) {
  BeginTermAt("peer");
  std::optional<MovableReplica> copy;
  MovableReplicaOptions options;
  options.replica.follower.journal = Journal();
  options.folders = folders_.Folders();
  options.replicas_elsewhere = [] { return 0; };
  options.elsewhere = store::NewMemoryEventStore();
  options.fetch = [&](const auto& /*is_over*/) {
    copy->SetNeed(MovableReplica::Need::kNone);
    return folders_.Folders().open(PartitionId()).status();
  };
  const std::unique_ptr<bus::Producer> producer = *bus_.NewProducer({.name = "journal"});
  copy.emplace(options, bus_, *producer, *LeaderWatch::Start(bus_, Journal().topic, 1), store_);
  copy->SetNeed(MovableReplica::Need::kNow);
  EXPECT_TRUE(testing::Eventually([&] { return copy->copy() != nullptr; }));
  copy.reset();
  EXPECT_EQ(folders_.count(), 1U);
}

TEST_F(OneMovableReplicaTest, TheLeaderIsNotForgottenWithTheCopy) {
  BeginTermAt("former");
  MovableReplicaOptions options;
  options.replica.follower.journal = Journal();
  options.folders = folders_.Folders();
  options.move_after = absl::ZeroDuration();
  options.replicas_elsewhere = [] { return 2; };
  options.elsewhere = store::NewMemoryEventStore();
  const std::unique_ptr<bus::Producer> producer = *bus_.NewProducer({.name = "journal"});
  MovableReplica copy(options, bus_, *producer, *LeaderWatch::Start(bus_, Journal().topic, 1), store_);
  copy.SetNeed(MovableReplica::Need::kSoon);
  ASSERT_TRUE(testing::Eventually([&] { return copy.copy() != nullptr; }));
  BeginTermAt("present");
  ASSERT_TRUE(testing::Eventually([&] { return copy.leader().address == "present"; }));
  copy.SetNeed(MovableReplica::Need::kNone);
  std::set<std::string> leaders;
  EXPECT_TRUE(testing::Eventually([&] {
    leaders.insert(copy.leader().address);
    return folders_.count() == 0;
  }));
  EXPECT_EQ(leaders, std::set<std::string>{"present"});
}

}  // namespace
}  // namespace daybook::cluster::moving_copy_test
