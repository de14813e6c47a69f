// Instances that share out the partitions of a journal, and take over from each other.
#include "daybook/cluster/internal/member.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/cluster/internal/replica.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::cluster::member_test {
namespace {

using runtime::Account;

constexpr std::size_t kPartitions = 4;

// One process. What it stores is gone with it, so that a new one copies the journal.
class Node {
 public:
  Node(bus::Bus& bus, std::string address) : producer_(*bus.NewProducer({.name = "journal"})) {
    std::vector<HostedPartition*> replicas;
    for (std::size_t i = 0; i < kPartitions; ++i) {
      stores_[i] = store::NewMemoryEventStore();
      ReplicaOptions options;
      options.follower.journal = {"journal", bus::BusPartition(static_cast<std::int32_t>(i))};
      options.partition.partition = PartitionId(static_cast<std::uint32_t>(i));
      options.address = address;
      options.drain_timeout = absl::Seconds(1);  // the last one waits for nobody
      auto replica = Replica::Open(options, bus, *producer_, *stores_[i]);
      EXPECT_TRUE(replica.ok()) << replica.status();
      replicas_[i] = *std::move(replica);
      accounts_[i] = std::make_unique<runtime::Executor<Account>>(replicas_[i]->partition());
      replicas.push_back(replicas_[i].get());
    }
    const auto assign = [replicas](bus::Generation generation, const std::vector<bool>& is_ours) {
      for (std::size_t i = 0; i < replicas.size(); ++i)
        is_ours[i] ? replicas[i]->Assign(generation) : replicas[i]->Unassign();
    };
    auto member = Member::Join({.group = "nodes", .topics = {"journal"}}, bus, replicas, assign);
    EXPECT_TRUE(member.ok()) << member.status();
    member_ = *std::move(member);
  }
  ~Node() {
    member_->Leave();
    for (const auto& replica : replicas_) replica->Stop(absl::Seconds(10));
  }

  runtime::Executor<Account>& accounts(std::size_t partition) { return *accounts_[partition]; }
  Replica& replica(std::size_t partition) { return *replicas_[partition]; }
  store::EventStore& store(std::size_t partition) { return *stores_[partition]; }
  int owned() const {
    int owned = 0;
    for (const auto& replica : replicas_) owned += replica->is_leader() ? 1 : 0;
    return owned;
  }

 private:
  const std::unique_ptr<bus::Producer> producer_;
  std::array<std::unique_ptr<store::EventStore>, kPartitions> stores_;
  std::array<std::unique_ptr<Replica>, kPartitions> replicas_;
  std::array<std::unique_ptr<runtime::Executor<Account>>, kPartitions> accounts_;
  std::unique_ptr<Member> member_;
};

class MemberTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const absl::Status made = bus_->admin().CreateTopic(JournalTopic("journal", kPartitions, 1), absl::Minutes(1));
    ASSERT_TRUE(made.ok()) << made;
    for (int i = 0; i < 3; ++i) AddNode();
  }

  void AddNode() {
    const std::string address = absl::StrCat("node", ++last_node_, ":7000");
    nodes_.push_back(std::make_unique<Node>(*bus_, address));
  }

  // As a client would: the same id again, anywhere, until it is done.
  void Deposit() {
    const std::size_t partition = sent_ % kPartitions;
    const CommandId id = runtime::IdOf(++sent_, Clock::System().Now());
    const bool is_first = sent_ <= kPartitions;
    const Account::Command command = is_first ? Account::Command(runtime::Open()) : runtime::Deposit(1);
    std::size_t node = sent_;
    EXPECT_TRUE(testing::Eventually([&] {
      const runtime::Outcome outcome =
          nodes_[node++ % nodes_.size()]->accounts(partition).ExecuteAndWait("1", command, {.id = id});
      return outcome.ok() && outcome->result == runtime::Result::kCommitted;
    })) << "command "
        << sent_ << " was not done";
  }

  void CheckCopies() {
    for (std::size_t i = 0; i < kPartitions; ++i) {
      const Position expected((sent_ + kPartitions - 1 - i) / kPartitions);
      for (const auto& node : nodes_) {
        EXPECT_TRUE(testing::Eventually([&] { return node->store(i).DurableWatermark() >= expected; }));
        EXPECT_EQ(node->store(i).DurableWatermark(), expected)
            << testing::DataFault("a command was done twice, or not at all");
      }
    }
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  std::vector<std::unique_ptr<Node>> nodes_;
  int last_node_ = 0;
  std::uint64_t sent_ = 0;
};

TEST_F(MemberTest, EachPartitionHasOneLeaderAndTheOthersSayWhereItIs) {
  for (int i = 0; i < 40; ++i) Deposit();
  EXPECT_TRUE(testing::Eventually([&] {
    int owned = 0;
    for (const auto& node : nodes_) owned += node->owned();
    return owned == static_cast<int>(kPartitions);
  }));
  int refused = 0;
  for (const auto& node : nodes_) {
    if (node->replica(0).is_leader()) continue;
    const absl::Status status = node->accounts(0).ExecuteAndWait("1", runtime::Deposit(1), {}).status();
    EXPECT_EQ(ReasonOf(status), "NOT_OWNER");
    EXPECT_NE(std::string(status.message()).find(":7000"), std::string::npos) << status;
    ++refused;
  }
  EXPECT_EQ(refused, 2);
  CheckCopies();
}

// So a new leader does not have to load each aggregate from its first event.
TEST_F(MemberTest, AllCopiesHaveTheSnapshots) {
  for (int i = 0; i < 450; ++i) Deposit();
  const StreamId stream("account", "1");
  for (const auto& node : nodes_) {
    EXPECT_TRUE(testing::Eventually([&] { return node->store(0).FindSnapshot(stream)->has_value(); }));
  }
}

TEST_F(MemberTest, ARollingRestartLosesNothing) {
  for (int round = 0; round < 4; ++round) {
    for (int i = 0; i < 30; ++i) Deposit();
    nodes_.erase(nodes_.begin());
    for (int i = 0; i < 30; ++i) Deposit();
    AddNode();
  }
  CheckCopies();
}

TEST(ReplicaTest, AnIdleLeaderCommitsTheSnapshotsOfQuietStreams) {
  const std::unique_ptr<bus::Bus> bus = bus::NewMemoryBus();
  ASSERT_TRUE(bus->admin().CreateTopic(JournalTopic("journal", 1, 1), absl::Minutes(1)).ok());
  const std::unique_ptr<bus::Producer> producer = *bus->NewProducer({.name = "journal"});
  const std::unique_ptr<store::EventStore> store = store::NewMemoryEventStore();
  testing::FakeClock clock(Clock::System().Now());
  ReplicaOptions options;
  options.follower.journal = {"journal", bus::BusPartition(0)};
  options.partition.clock = &clock;
  const std::unique_ptr<Replica> replica = *Replica::Open(options, *bus, *producer, *store);
  runtime::Executor<Account> accounts(replica->partition(), {.snapshots = runtime::SnapshotPolicy::WhenQuiet(1)});
  replica->Assign(bus::Generation(1));
  ASSERT_TRUE(accounts.ExecuteAndWait("1", runtime::Open(), {}).ok());

  clock.Advance(absl::Seconds(10));
  // A cluster's store gets a snapshot only through the journal.
  EXPECT_TRUE(testing::Eventually([&] { return store->FindSnapshot(StreamId("account", "1"))->has_value(); }));
  EXPECT_EQ(store->DurableWatermark(), Position(1));
  EXPECT_TRUE(accounts.ExecuteAndWait("1", runtime::Deposit(1), {}).ok());
}

// Each attempt writes to the journal, and a mistake in the domain does not go away.
TEST(ReplicaTest, ATermThatCannotBePreparedIsTriedAgainAfterLongerAndLongerPauses) {
  const std::unique_ptr<bus::Bus> bus = bus::NewMemoryBus();
  ASSERT_TRUE(bus->admin().CreateTopic(JournalTopic("journal", 1, 1), absl::Minutes(1)).ok());
  const std::unique_ptr<bus::Producer> producer = *bus->NewProducer({.name = "journal"});
  const std::unique_ptr<store::EventStore> store = store::NewMemoryEventStore();
  ReplicaOptions options;
  options.follower.journal = {"journal", bus::BusPartition(0)};
  const std::unique_ptr<Replica> replica = *Replica::Open(options, *bus, *producer, *store);
  std::vector<absl::Duration> attempts;  // by the replica's thread, until the command is decided
  const absl::Status noted = replica->partition().AtEachTerm([&](runtime::Partition&) {
    attempts.push_back(MonotonicNow());
    return attempts.size() < 5 ? absl::InternalError("a mistake") : absl::OkStatus();
  });
  ASSERT_TRUE(noted.ok()) << noted;
  runtime::Executor<Account> accounts(replica->partition());
  replica->Assign(bus::Generation(1));
  const runtime::Outcome outcome = accounts.ExecuteAndWait("1", runtime::Open(), {});
  ASSERT_TRUE(outcome.ok()) << outcome.status();
  ASSERT_EQ(attempts.size(), 5U);
  EXPECT_EQ(replica->follower().term().epoch, WriterEpoch(5));
  absl::Duration pause = absl::Milliseconds(50);
  for (std::size_t i = 1; i < attempts.size(); ++i, pause *= 2) EXPECT_GE(attempts[i] - attempts[i - 1], pause);
}

}  // namespace
}  // namespace daybook::cluster::member_test
