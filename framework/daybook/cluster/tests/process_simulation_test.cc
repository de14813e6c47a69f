// Processes move balances between accounts of different partitions, while the instances that work for them hang, die
// and take over from each other, and the journal delays, repeats and reorders records. All but the topic is real.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <iostream>
#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/tests/simulated_topic.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/tests/relay.h"
#include "daybook/projection/projector.h"
#include "daybook/runtime/executor.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/fake_ids.h"

namespace daybook::cluster::process_simulation_test {
namespace {

using process::From;
using process::Relay;
using runtime::Account;
using testing::Eventually;

constexpr std::size_t kInstances = 3;
constexpr std::size_t kPartitions = 3;
constexpr int kRelays = 16;
constexpr int kFailures = 6;
constexpr absl::Duration kPatience = absl::Minutes(2);
constexpr Timestamp kStart = Timestamp::FromMillis(1'700'000'000'000);

// The clock of one machine, which is wrong by some seconds.
class WrongClock final : public Clock {
 public:
  WrongClock(const Clock& clock, absl::Duration by) : clock_(clock), by_(by) {}
  Timestamp Now() const override { return FromAbslTime(ToAbslTime(clock_.Now()) + by_); }
  absl::Duration Monotonic() const override { return MonotonicNow(); }

 private:
  const Clock& clock_;
  const absl::Duration by_;
};

// What a machine keeps when its process is killed.
struct Disk {
  Disk() {
    for (auto& log : logs) log = store::NewMemoryEventStore();
  }
  std::array<std::unique_ptr<store::EventStore>, kPartitions> logs;
  std::unique_ptr<store::KeyValue> models = store::NewMemoryKeyValue();
};

// One instance of a service with accounts and relays.
class Node {
 public:
  using List = process::TodoList<Relay, From::kNow>;

  Node(SimulatedTopic& topic, std::size_t who, Disk& disk, const Clock& clock) : bus_(topic.NewBus(who)) {
    for (const auto& log : disk.logs) logs_.push_back(log.get());
    InstanceOptions options;
    options.journal = "journal";
    options.partition.clock = &clock;
    options.drain_timeout = absl::Seconds(1);
    auto opened = Instance::Open(options, *bus_, logs_);
    EXPECT_TRUE(opened.ok()) << opened.status();
    instance_ = *std::move(opened);
    accounts_.emplace(instance_->partition());
    relays_.emplace(instance_->partition());
    router_.Add(*accounts_);
    router_.Add(*relays_);
    models_ = std::make_unique<projection::ProjectionRunner>(logs_, *disk.models, projection::ProjectorOptions());
    EXPECT_EQ((models_->Add<List, Account, process::ProcessAggregate<Relay>>()), absl::OkStatus());
    process::ProcessRunnerOptions process;
    process.clock = &clock;
    process.tick = absl::Milliseconds(10);
    processes_ = std::make_unique<process::ProcessRunner>(instance_->partition(), router_, *models_, process);
    EXPECT_EQ((processes_->Add<Relay, From::kNow, Account>()), absl::OkStatus());
    models_->Start();
    processes_->Start();
    const absl::Status started = instance_->Start(router_);
    EXPECT_TRUE(started.ok()) << started;
  }
  ~Node() {
    processes_->BeginStop();
    instance_->Stop(absl::ZeroDuration());
    processes_->Stop();
    models_->Stop();
  }

  absl::Status Do(const std::string& account, Account::Command command, int id) {
    const CommandId command_id(testing::FakeIds::Numbered(static_cast<std::uint64_t>(id), kStart));
    return accounts_->ExecuteAndWait(account, std::move(command), {.id = command_id}).status();
  }
  auto Load(const std::string& account) { return *accounts_->Load(account); }
  process::ProcessStatus Status() { return processes_->Status().front(); }
  bool HasNothingToDo() {
    LogPlaces ends;
    for (std::uint32_t i = 0; i < logs_.size(); ++i) ends.push_back({PartitionId(i), logs_[i]->DurableWatermark()});
    const process::ProcessStatus status = Status();
    return status.inputs == 0 && status.commands == 0 && models_->Pending(models_->Names(), ends).empty();
  }
  std::size_t OwnedPartitions() const {
    const std::vector<PartitionState> all = instance_->Partitions();
    return static_cast<std::size_t>(
        std::count_if(all.begin(), all.end(), [](const PartitionState& one) { return one.is_leader; }));
  }
  const std::vector<store::EventStore*>& logs() const { return logs_; }

 private:
  const std::unique_ptr<bus::Bus> bus_;
  std::vector<store::EventStore*> logs_;
  std::unique_ptr<Instance> instance_;
  std::optional<runtime::Executor<Account>> accounts_;
  std::optional<runtime::Executor<process::ProcessAggregate<Relay>>> relays_;
  bus::CommandRouter router_;
  std::unique_ptr<projection::ProjectionRunner> models_;
  std::unique_ptr<process::ProcessRunner> processes_;
};

class ProcessSimulationTest : public ::testing::Test {
 public:
  ~ProcessSimulationTest() override { SetLogLevel(LogLevel::kInfo); }

 protected:
  ProcessSimulationTest() {
    SetLogLevel(LogLevel::kError);
    std::cout << "seed " << seed_ << "\n";
    for (std::size_t who = 0; who < kInstances; ++who) Start(who);
  }

  std::size_t Random(std::size_t limit) { return random_() % limit; }

  void Start(std::size_t who) {
    topic_.Restart(who);
    nodes_[who] = std::make_unique<Node>(topic_, who, disks_[who], clocks_[who]);
  }
  void Kill(std::size_t who) {
    topic_.Crash(who);
    nodes_[who].reset();
    if (Random(3) == 0) disks_[who] = Disk();
  }
  // It hangs until the others have taken over, and does not know that when it is woken.
  void HangForLong(std::size_t who) {
    topic_.Hang(who);
    EXPECT_TRUE(Eventually(
        [&] {
          std::size_t owned = 0;
          for (std::size_t other = 0; other < kInstances; ++other) {
            if (other != who) owned += nodes_[other]->OwnedPartitions();
          }
          return owned == kPartitions;
        },
        kPatience));
    topic_.Wake(who);
  }
  // After repeated faults, an instance can isolate itself. Its callers then use another one.
  absl::Status DoAnywhere(const std::string& account, const Account::Command& command, int id) {
    absl::Status status;
    const auto is_served = [&] {
      status = nodes_[Random(kInstances)]->Do(account, command, id);
      return ReasonOf(status) != "INSTANCE_ISOLATED";
    };
    EXPECT_TRUE(Eventually(is_served, kPatience));
    return status;
  }
  void Begin(int relay) {
    const std::string first = Relay::KeyOf(absl::StrCat("r", relay), 0);
    for (int attempt = 0; attempt < 2; ++attempt) {  // the same again, of another instance
      EXPECT_EQ(DoAnywhere(first, runtime::Open(), 2 * relay + 1), absl::OkStatus());
      EXPECT_EQ(DoAnywhere(first, runtime::Deposit(1, "first"), 2 * relay + 2), absl::OkStatus());
    }
  }
  std::uint64_t EventsAt(std::size_t who) const {
    std::uint64_t sum = 0;
    for (const store::EventStore* const log : nodes_[who]->logs()) sum += log->DurableWatermark().value();
    return sum;
  }
  // Every instance knows that each relay waits for its deadline, or that all have been reached.
  bool AllHave(std::uint64_t deadlines) {
    for (const auto& node : nodes_) {
      if (node->Status().deadlines != deadlines || !node->HasNothingToDo()) return false;
    }
    return true;
  }
  std::int64_t SumOfBalances() {
    std::int64_t sum = 0;
    for (int relay = 0; relay < kRelays; ++relay) {
      for (int hop = 0; hop <= Relay::kHops; ++hop) {
        sum += nodes_[0]->Load(Relay::KeyOf(absl::StrCat("r", relay), hop)).state.balance();
      }
    }
    return sum;
  }
  // How often the deadline of each relay was taken.
  std::map<std::string, int> DeadlinesTaken() {
    std::map<std::string, int> taken;
    for (store::EventStore* const log : nodes_[0]->logs()) {
      const auto cursor = log->ReadAll(Position(1));
      while (*cursor->Next()) {
        v1::ProcessAdvanced advanced;
        if (cursor->event().type != advanced.GetTypeName()) continue;
        EXPECT_TRUE(advanced.ParseFromString(std::string(cursor->event().data)));
        if (advanced.has_reached()) ++taken[std::string(cursor->event().stream)];
      }
    }
    return taken;
  }

  const std::uint64_t seed_ = std::random_device()();
  std::mt19937_64 random_{seed_};
  SimulatedTopic topic_{"journal", seed_, kInstances, kPartitions};
  testing::FakeClock clock_{kStart};
  const std::array<WrongClock, kInstances> clocks_ = {WrongClock(clock_, absl::Seconds(-20)),
                                                      WrongClock(clock_, absl::ZeroDuration()),
                                                      WrongClock(clock_, absl::Seconds(20))};
  std::array<Disk, kInstances> disks_;
  std::array<std::unique_ptr<Node>, kInstances> nodes_;
};

TEST_F(ProcessSimulationTest, KilledAnywhereEachCommandAndDeadlineTakesEffectOnce) {
  SCOPED_TRACE(absl::StrCat("seed ", seed_));
  int relay = 0;
  for (int failure = 0; failure < kFailures && !HasFailure(); ++failure) {
    for (; relay < (failure + 1) * kRelays / kFailures; ++relay) Begin(relay);
    const std::size_t victim = Random(kInstances);
    const std::uint64_t events = EventsAt(victim) + Random(60);
    EXPECT_TRUE(Eventually([&] { return EventsAt(victim) >= events || nodes_[victim]->HasNothingToDo(); }, kPatience));
    if (Random(2) == 0) {
      HangForLong(victim);
      continue;
    }
    Kill(victim);
    Start(victim);
  }
  for (; relay < kRelays; ++relay) Begin(relay);
  topic_.CalmDown();
  EXPECT_TRUE(Eventually([&] { return AllHave(kRelays); }, kPatience)) << nodes_[0]->Status().deadlines;
  EXPECT_EQ(SumOfBalances(), kRelays) << testing::DataFault("balances were lost or made");
  clock_.Advance(absl::Minutes(2));
  Kill(Random(kInstances - 1));  // one whose clock is behind may have to take over
  EXPECT_TRUE(Eventually(
      [&] {
        for (std::size_t who = 0; who < kInstances; ++who) {
          if (nodes_[who] == nullptr) Start(who);
        }
        return AllHave(0);
      },
      kPatience));
  const std::map<std::string, int> deadlines = DeadlinesTaken();
  EXPECT_EQ(deadlines.size(), static_cast<std::size_t>(kRelays));
  for (const auto& [process, times] : deadlines) EXPECT_EQ(times, 1) << process;
  for (int number = 0; number < kRelays; ++number) {
    for (int hop = 0; hop <= Relay::kHops; ++hop) {
      const auto account = nodes_[0]->Load(Relay::KeyOf(absl::StrCat("r", number), hop));
      EXPECT_EQ(account.revision, Revision(3)) << testing::DataFault("an account was not paid in and out once");
      EXPECT_EQ(account.state.balance(), 0);
    }
  }
  EXPECT_EQ(nodes_[0]->Status().not_taken, 0u);
}

}  // namespace
}  // namespace daybook::cluster::process_simulation_test
