// Which instances keep and lead the partitions.

#include <array>
#include <atomic>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "daybook/base/reason.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/cluster/internal/duties.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/instance_access.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/cluster/internal/peers.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/internal/noted_processes.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace daybook::cluster::placer_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Counts = std::vector<std::ptrdiff_t>;

constexpr std::size_t kPartitions = 12;

// Remembers across restarts which replicas exist, but not their contents.
struct Disk {
  ReplicaFolders Folders() {
    return {
        .has = [this](PartitionId id) { return has[id.value()].load(); },
        .open =
            [this](PartitionId id) {
              if (!has[id.value()].exchange(true)) ++created;
              return store::NewMemoryEventStore();
            },
        .remove =
            [this](PartitionId id) {
              has[id.value()] = false;
              return absl::OkStatus();
            },
        .free_bytes = [this] { return size - replica_bytes * static_cast<std::uint64_t>(absl::c_count(has, true)); }};
  }

  std::array<std::atomic<bool>, kPartitions> has = {};
  std::atomic<int> created = 0;
  std::atomic<std::uint64_t> size = std::uint64_t{1} << 40;
  std::uint64_t replica_bytes = 0;
};

struct Node {
  std::deque<MovingStore> moving;
  std::vector<std::unique_ptr<store::EventStore>> full;
  bus::CommandRouter router;
  std::unique_ptr<Instance> instance;
};

class PlacerTest : public ::testing::Test {
 protected:
  void SetUp() override {
    options_.copies = 2;
    UseJournal("journal", kPartitions);
  }
  void UseJournal(const std::string& name, std::int32_t partitions) {
    options_.journal = name;
    partitions_ = partitions;
    ASSERT_TRUE(bus_->admin().CreateTopic(JournalTopic(name, partitions, 1), absl::Minutes(1)).ok());
  }

  // Starts or restarts an instance with the current options.
  Instance& Start(int number) {
    nodes_.erase(number);
    Node& node = nodes_[number];
    std::vector<MovingStore*> moving;
    std::vector<store::EventStore*> full;
    for (int i = 0; i < partitions_; ++i) {
      moving.push_back(&node.moving.emplace_back());
      full.push_back(node.full.emplace_back(store::NewMemoryEventStore()).get());
    }
    options_.folders = disks_[number].Folders();
    options_.admission_file = directory_.path() + "/" + std::to_string(number);
    options_.share_file = options_.admission_file + ".share";
    node.instance =
        (options_.copies == 0 ? Instance::Open(options_, *bus_, full) : Instance::Open(options_, *bus_, moving))
            .value();
    EXPECT_EQ(node.instance->Start(node.router), absl::OkStatus());
    return *node.instance;
  }

  Counts Led() const {
    Counts led;
    for (const auto& [number, node] : nodes_)
      led.push_back(std::ranges::count(node.instance->Partitions(), true, &PartitionState::is_leader));
    return led;
  }
  Counts Stored() const {
    Counts stored;
    for (const auto& [number, node] : nodes_) stored.push_back(absl::c_count(disks_.at(number).has, true));
    return stored;
  }
  int Created() const {
    return absl::c_accumulate(disks_, 0, [](int sum, const auto& disk) { return sum + disk.second.created; });
  }
  ::testing::AssertionResult Reaches(const Counts& led, const Counts& stored = {}) const {
    return ::testing::AssertionResult(static_cast<bool>(
               testing::Eventually([&] { return Led() == led && (stored.empty() || Stored() == stored); })))
           << "led " << ::testing::PrintToString(Led()) << ", stored " << ::testing::PrintToString(Stored());
  }

  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  const testing::TemporaryDirectory directory_;
  InstanceOptions options_;
  int partitions_ = 0;
  std::map<int, Disk> disks_;
  std::map<int, Node> nodes_;
};

TEST_F(PlacerTest, ReplicasAndLeadersStayEvenWhileTheClusterGrowsAndShrinks) {
  options_.copies_move_after = absl::Milliseconds(100);
  for (const int number : {0, 1, 2}) Start(number);
  ASSERT_TRUE(Reaches(Counts(3, 4), Counts(3, 8)));
  for (const int number : {3, 4, 5}) Start(number);
  ASSERT_TRUE(Reaches(Counts(6, 2), Counts(6, 4)));
  for (const int number : {0, 2, 4}) nodes_.erase(number);
  EXPECT_TRUE(Reaches(Counts(3, 4), Counts(3, 8)));
}

TEST_F(PlacerTest, AStaggeredStartARestartAndAStaggeredStopMoveNothing) {
  for (std::size_t i = 0; i < kPartitions; ++i) {
    for (const int number : {0, 1, 2}) disks_[number].has[i] = static_cast<int>(i % 3) != number;
  }
  Start(0);
  ASSERT_TRUE(Reaches({8}));
  Start(1);
  Start(2);
  for (const int number : {0, 1, 2}) {
    ASSERT_TRUE(Reaches({4, 4, 4}));
    nodes_.erase(number);
    ASSERT_TRUE(Reaches({6, 6}));
    Start(number);  // at another address
  }
  nodes_.erase(0);
  nodes_.erase(1);
  EXPECT_TRUE(Reaches({8}));
  EXPECT_EQ(Created(), 0);
}

TEST_F(PlacerTest, AFullInstanceLeadsAnEqualShareAndIsNamed) {
  options_.copies_move_after = absl::Milliseconds(100);
  Start(0);
  Start(1);
  options_.copies = 0;
  const Instance& full = Start(2);
  EXPECT_TRUE(Reaches({4, 4, 4}, {8, 8, 0}));
  EXPECT_THAT(full.disagreement(), HasSubstr("--copies is 0 at " + full.address()));
}

TEST_F(PlacerTest, AMemberWithoutAnAssignmentKeepsAReplica) {
  UseJournal("small", 1);
  Start(0);
  ASSERT_TRUE(Reaches({1}));
  Start(1);
  EXPECT_TRUE(Reaches({1, 0}, {1, 1}));
}

TEST_F(PlacerTest, APeerThatIsTooOldFailsReadinessUnlessAnotherPeerResponds) {
  Instance& first = Start(0);
  const auto serve = [&](const absl::Status& status) {
    forwarding::CommandServerOptions options;
    options.check_log = [status](const v1::LogName& /*name*/) { return status; };
    return forwarding::CommandServer::Start(options, nodes_[0].router, first.partition()).value();
  };
  const auto old = serve(WithReason(absl::UnavailableError("too old"), "PEER_TOO_OLD"));
  const auto current = serve(absl::OkStatus());
  const std::string old_address = "127.0.0.1:" + std::to_string(old->port());
  const auto links = forwarding::CommandLinks::Open({.name_log = [](v1::LogName& /*name*/) {}}).value();
  internal::Peers peers(*links, absl::Seconds(1), [](absl::Duration /*pause*/) {}, [] {});
  v1::PeerReport report;
  report.set_address("127.0.0.1:1");
  peers.SetReport(report);
  peers.Watch({old_address});
  ASSERT_TRUE(testing::Eventually([&] { return !peers.CheckProtocols().ok(); }));
  EXPECT_THAT(peers.CheckProtocols().ToString(), AllOf(HasSubstr(old_address), HasSubstr("too old")));
  peers.Watch({old_address, "127.0.0.1:" + std::to_string(current->port())});
  EXPECT_TRUE(testing::Eventually([&] { return peers.CheckProtocols().ok(); }));
}

TEST_F(PlacerTest, AReplayThatFillsTheDiskIsDeletedAndWaitsForMoreRoom) {
  UseJournal("small", 1);
  disks_[0].replica_bytes = disks_[0].size;
  const Instance& instance = Start(0);
  ASSERT_TRUE(testing::Eventually([&] { return absl::IsResourceExhausted(instance.move_error()); }));
  EXPECT_EQ(Stored(), Counts{0});
  disks_[0].size += disks_[0].replica_bytes;
  EXPECT_TRUE(Reaches({1}));
  EXPECT_EQ(Created(), 2);
}

TEST_F(PlacerTest, WorkThatWaitsForARolloutIsNamedAndCopiesNothing) {
  for (std::size_t i = 0; i < kPartitions; ++i) {
    for (const int number : {0, 1, 2}) disks_[number].has[i] = static_cast<int>(i % 3) != number;
  }
  const Instance& old = Start(1);
  Start(2);
  options_.roles = {"--publish_events"};
  Start(0);
  ASSERT_TRUE(Reaches({8, 2, 2}));
  EXPECT_TRUE(testing::Eventually([&] {
    return old.stalled_work().description.starts_with(
        "In partitions 0, 3, 6, 9, work waits, because the leader lacks --publish_events.");
  }));
  const Instance& second = Start(2);
  EXPECT_TRUE(Reaches({6, 0, 6}));
  EXPECT_TRUE(testing::Eventually([&] { return second.stalled_work().description.empty(); }));
  EXPECT_EQ(Created(), 0);
}

TEST_F(PlacerTest, AnInstanceIsUnreadyUntilItHasItsShareEvenAfterARestart) {
  const Instance& first = Start(0);
  ASSERT_TRUE(testing::Eventually([&] { return first.share_readiness().ok(); }));
  disks_[1].size = 0;
  for (int start = 0; start < 2; ++start) {
    const Instance& small = Start(1);
    ASSERT_TRUE(testing::Eventually([&] { return absl::IsResourceExhausted(small.move_error()); }));
    EXPECT_EQ(ReasonOf(small.share_readiness()), "REPLICAS_MISSING");
    EXPECT_EQ(first.share_readiness(), absl::OkStatus());
    disks_[1].has[0] = true;  // a part of the share
  }
  disks_[1].size = disks_[0].size.load();
  ASSERT_TRUE(testing::Eventually([&] { return nodes_[1].instance->share_readiness().ok(); }));
  EXPECT_EQ(Stored(), Counts(2, 12));
  nodes_.erase(1);
  disks_[1].has[3] = false;  // somebody has deleted a folder
  const Instance& restarted = Start(1);
  ASSERT_TRUE(testing::Eventually([&] { return restarted.share_readiness().ok(); }));
  EXPECT_EQ(Stored(), Counts(2, 12));
}

// Work that is due only in partition 0.
struct FakeWork {
  runtime::internal::LeaderWork Describe() {
    const auto progress = [this](PartitionId id) {
      return runtime::internal::WorkProgress{0, is_broken && id == PartitionId()};
    };
    const auto probe = [this] {
      ++probes;
      return is_broken ? absl::UnavailableError("broken") : absl::OkStatus();
    };
    return {"the listener mirror", progress, probe};
  }

  std::atomic<bool> is_broken = false;
  std::atomic<int> probes = 0;
};

class MismatchTest : public PlacerTest, public ::testing::WithParamInterface<std::size_t> {
 protected:
  void SetUp() override {
    PlacerTest::SetUp();
    options_.copies = GetParam();
  }

  Instance& StartWith(int number, std::vector<std::string> processes) {
    options_.partition.processes = std::move(processes);
    return Start(number);
  }
  static bool IsAdmitted(const Instance& instance) {
    return testing::Eventually([&] { return instance.admission().ok(); });
  }
  static bool IsKeptOut(const Instance& instance) {
    absl::Status admission;
    testing::Eventually([&] { return !absl::IsUnavailable(admission = instance.admission()); });
    return ::testing::Value(admission.ToString(), HasSubstr("--cluster_retired=payout"));
  }
  static bool RequiresPayout(Instance& instance) {
    return testing::Eventually([&] {
      return absl::c_all_of(instance.partition().parts(), [](runtime::Partition* part) {
        return runtime::RequiredProcesses(part->store()).value_or(std::set<std::string>()).contains("payout");
      });
    });
  }
};
INSTANTIATE_TEST_SUITE_P(Copies, MismatchTest, ::testing::Values(0, 2));

TEST_P(MismatchTest, AnInstanceWithoutARoleLeadsOnlyIfNoneHasIt) {
  const Instance& lacking = Start(0);
  options_.roles = {"--publish_events"};
  const Instance& publisher = Start(1);
  ASSERT_TRUE(Reaches({0, 12}));
  EXPECT_THAT(publisher.disagreement(), HasSubstr(lacking.address() + " lacks --publish_events"));
  nodes_.erase(1);
  EXPECT_TRUE(Reaches({12}));
}

TEST_P(MismatchTest, StalledWorkMovesItsPartitionOnlyToAHolderThatCanDoIt) {
  options_.session_timeout = absl::Milliseconds(600);
  UseJournal("small", 2);
  std::map<int, FakeWork> work;
  const auto first = internal::InstanceAccess::Watch(Start(0), work[0].Describe());
  const auto second = internal::InstanceAccess::Watch(Start(1), work[1].Describe());
  ASSERT_TRUE(Reaches({1, 1}));
  const auto leads = [&](int number) { return nodes_[number].instance->Partitions()[0].is_leader; };
  const int other = leads(0) ? 1 : 0;
  work[0].is_broken = work[1].is_broken = true;
  ASSERT_TRUE(testing::Eventually([&] { return work[other].probes > 10; }));
  EXPECT_THAT(nodes_[other].instance->stalled_work().description,
              HasSubstr("In partition 0, the listener mirror makes no progress"));
  EXPECT_FALSE(leads(other));
  work[other].is_broken = false;
  EXPECT_TRUE(testing::Eventually([&] { return leads(other); }));
}

TEST_P(MismatchTest, WorkThatIsTurnedOffLeavesTheLeadershipToAnInstanceThatHasIt) {
  FakeWork work;
  const auto off = internal::InstanceAccess::Watch(Start(0), {work.Describe().name});
  const auto on = internal::InstanceAccess::Watch(Start(1), work.Describe());
  EXPECT_TRUE(Reaches({0, 12}));
}

TEST_P(MismatchTest, RollingUpgradesAddAndRetireAManager) {
  Start(0);
  options_.partition.processes = {"payout"};
  Start(1);
  ASSERT_TRUE(Reaches({0, 12}));
  Start(0);
  ASSERT_TRUE(Reaches({6, 6}));

  nodes_.clear();
  options_.partition.processes = {};
  const Instance& lacking = Start(0);
  ASSERT_TRUE(testing::Eventually([&] { return lacking.disagreement().find("manager payout") != std::string::npos; }));
  EXPECT_EQ(Led(), Counts{0});

  options_.retired_processes = {"payout"};
  Start(1);
  EXPECT_TRUE(Reaches({6, 6}));  // its terms have ended the requirement
  EXPECT_TRUE(testing::Eventually([&] { return lacking.disagreement().empty(); }));
}

TEST_P(MismatchTest, ARolloutThatDropsAManagerStopsAtItsFirstInstance) {
  ASSERT_TRUE(RequiresPayout(StartWith(0, {"payout"})));
  ASSERT_TRUE(IsAdmitted(StartWith(1, {"payout"})));
  EXPECT_TRUE(IsKeptOut(StartWith(1, {})));
  EXPECT_TRUE(IsKeptOut(StartWith(1, {})));  // a restart changes nothing
  EXPECT_TRUE(IsKeptOut(StartWith(2, {})));  // nor does an empty directory
  options_.retired_processes = {"payout"};
  EXPECT_TRUE(IsAdmitted(Start(1)));
}

TEST_P(MismatchTest, OldInstancesStayAdmittedWhileARolloutAddsAManager) {
  Instance& old = StartWith(0, {});
  ASSERT_TRUE(IsAdmitted(old));
  ASSERT_TRUE(IsAdmitted(StartWith(1, {"payout"})));
  ASSERT_TRUE(RequiresPayout(old));
  EXPECT_EQ(old.admission(), absl::OkStatus());
  const Instance& restarted = StartWith(0, {});
  EXPECT_TRUE(IsAdmitted(restarted));
  EXPECT_TRUE(IsKeptOut(StartWith(1, {})));  // a rollback
  EXPECT_EQ(restarted.admission(), absl::OkStatus());
}

TEST_P(MismatchTest, CommandsAreRefusedWithTheCauseWhileNobodyHasTheManager) {
  Instance& old = StartWith(0, {});
  runtime::Executor<runtime::Account> accounts(old.partition());
  StartWith(1, {"payout"});
  ASSERT_TRUE(RequiresPayout(old));
  nodes_.erase(1);
  ASSERT_TRUE(testing::Eventually([&] { return old.stalled_work().leaderless.size() == kPartitions; }));
  const absl::Status refusal = accounts.ExecuteAndWait("a", runtime::Open(), {}).status();
  EXPECT_EQ(ReasonOf(refusal), "PROCESS_MANAGER_MISSING");
  EXPECT_THAT(refusal.ToString(), AllOf(HasSubstr("lacks payout"), HasSubstr("--cluster_retired")));
  EXPECT_EQ(old.partition().health(), absl::OkStatus());  // it still serves reads

  options_.retired_processes = {"payout"};
  StartWith(1, {});
  ASSERT_TRUE(Reaches({6, 6}));
  nodes_.erase(1);
  ASSERT_TRUE(Reaches({12}));
  EXPECT_EQ(accounts.ExecuteAndWait("a", runtime::Open(), {}).status(), absl::OkStatus());
}

}  // namespace
}  // namespace daybook::cluster::placer_test
