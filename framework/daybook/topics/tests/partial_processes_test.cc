// Process managers in a cluster, mostly one that keeps two replicas of each partition.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/app.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/process/tests/relay.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/seeded_bug.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/tests/cluster_instance.h"

namespace daybook::topics::partial_processes_test {
namespace {

namespace pb = daybook_test::v1;
using process::From;
using process::Relay;
using runtime::Account;
using testing::Eventually;

constexpr std::size_t kPartitions = 8;

// Appends each deposit's amount to its balance, as a digit.
struct Digits {
  static constexpr std::string_view kCategory = "digits";
  using State = pb::AccountState;
  using Input = std::variant<pb::Deposited>;

  static Route RouteOf(const Recorded<pb::Deposited>& r) { return Route::StartOrContinue(Relay::RelayOf(r.stream)); }
  static void React(State& state, const Recorded<pb::Deposited>& r, Reaction& /*out*/) {
    state.set_balance(state.balance() * 10 + r.event.amount());
  }
  static void React(State& /*state*/, const DeadlineReached& /*deadline*/, Reaction& /*out*/) {}
  static void React(State& /*state*/, const CommandRefused& /*refusal*/, Reaction& /*out*/) {}
};

struct WronglyLocalDigits : Digits {
  static constexpr bool kLocalInputs = true;
};

// Its to-do list stops at the first deposit.
struct FaultyDigits : Digits {
  static Route RouteOf(const Recorded<pb::Deposited>& /*r*/) { return Route::StartOrContinue(""); }
};

class PartialProcessesTest : public ::testing::Test {
 protected:
  template <class P>
  void StartCluster() {
    app_.Add<Account>().Process<P, From::kNow, Account>();
    for (int i = 0; i < 4; ++i) AddInstance();
    AwaitTwoReplicas();
  }

  void AddInstance() { AddInstance(app_, 2); }
  const cluster::Instance& AddInstance(const App& app, std::size_t copies) {
    ClusterInstanceOptions(*bus_, kPartitions);  // creates the journal
    cluster::InstanceOptions instance;
    instance.journal = "journal";
    instance.build = "same";
    instance.copies = copies;
    instance.copies_move_after = absl::Milliseconds(200);
    const auto kept = std::make_shared<std::array<std::atomic<bool>, kPartitions>>();
    instance.folders.has = [kept](PartitionId partition) { return kept->at(partition.value()).load(); };
    instance.folders.open = [kept](PartitionId partition) {
      kept->at(partition.value()) = true;
      return store::NewMemoryEventStore();
    };
    instance.folders.remove = [kept](PartitionId partition) {
      kept->at(partition.value()) = false;
      return absl::OkStatus();
    };
    app::EngineOptions options;
    const auto log = std::make_shared<internal::ClusterLog>(*bus_, instance, kPartitions);
    options.shared_log = log;
    engines_.push_back(app.Open(options).value());
    log->WatchTodoLists(engines_.back()->models());
    return *log->instance();
  }

  void AwaitTwoReplicas() {
    ASSERT_TRUE(Eventually([&] {
      std::size_t replicas = 0;
      for (const auto& engine : engines_) {
        const auto kept =
            std::ranges::count_if(engine->partitions(), [](auto* one) { return !store::IsRemote(one->store()); });
        if (kept == 0 || !engine->CheckPartitions().ok()) return false;
        replicas += static_cast<std::size_t>(kept);
      }
      return replicas == 2 * kPartitions;
    }));
  }

  void Pay(const std::string& account, std::int64_t amount, const std::string& note) {
    runtime::Executor<Account>& accounts = engines_.back()->executor<Account>();
    for (const auto& command : std::vector<Account::Command>{runtime::Open(), runtime::Deposit(amount, note)}) {
      const CommandId id(UuidSource::System().New(Clock::System().Now()));
      ASSERT_TRUE(Eventually([&] { return accounts.ExecuteAndWait(account, command, {.id = id}).ok(); }));
    }
  }

  std::int64_t BalanceOf(std::string_view category, const std::string& key) {
    const auto loaded = app::internal::EngineCore::Of(*engines_.back()).command_handler(category).Load(key);
    pb::AccountState state;
    const bool is_read = loaded.ok() && state.ParseFromString(dynamic_cast<const v1::ProcessState&>(**loaded).state());
    return is_read ? state.balance() : 0;
  }

  // Each deposit is acknowledged before the next is sent. Those of a local replica reach the process's leader first.
  std::string OrderSeenBy(int process) {
    const std::string key = absl::StrCat("p", process);
    for (int digit = 1; digit <= 9; ++digit) Pay(Relay::KeyOf(key, digit), digit, "");
    std::string digits;
    EXPECT_TRUE(Eventually([&] { return (digits = absl::StrCat(BalanceOf(Digits::kCategory, key))).size() == 9; }));
    return digits;
  }

  const std::shared_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  App app_{{.name = "accounts", .about = "Accounts.", .version = "1"}};
  App faulty_{{.name = "accounts", .about = "Accounts.", .version = "2"}};
  std::vector<std::unique_ptr<app::Engine>> engines_;
};

TEST_F(PartialProcessesTest, CausesPrecedeTheirEffects) {
  StartCluster<Digits>();
  for (int process = 0; process < 8; ++process) EXPECT_EQ(OrderSeenBy(process), "123456789");
}

TEST_F(PartialProcessesTest, TheCheckSeesABarrierThatPassesWithoutAReplica) {
  const testing::SeededBug bug("barrier_passes_without_replica");
  StartCluster<Digits>();
  int process = 0;
  EXPECT_TRUE(Eventually([&] { return OrderSeenBy(++process) != "123456789"; }));
  engines_.clear();
}

TEST_F(PartialProcessesTest, AWrongClaimOfLocalInputsLosesNone) {
  StartCluster<WronglyLocalDigits>();
  std::string digits = OrderSeenBy(0);
  std::ranges::sort(digits);
  EXPECT_EQ(digits, "123456789");
}

TEST_F(PartialProcessesTest, AManagerCannotMoveItsStartWhileNoPeerRuns) {
  const testing::TemporaryDirectory directory;
  const auto open = [&](const App& app) {
    app::EngineOptions options = ClusterInstanceOptions(*bus_, kPartitions, 2);
    options.data_dir = directory.path();
    return app.Open(std::move(options)).status();  // the shared log must not outlive the engine
  };
  app_.Add<Account>().Process<Digits, From::kNow, Account>();
  ASSERT_EQ(open(app_), absl::OkStatus());
  App changed({.name = "accounts", .about = "Accounts.", .version = "2"});
  changed.Add<Account>().Process<Digits, From::kBeginning, Account>();
  EXPECT_THAT(open(changed).ToString(), ::testing::HasSubstr("began with From::kNow"));
}

TEST_F(PartialProcessesTest, ProcessesContinueWhileEveryInstanceIsReplaced) {
  StartCluster<Relay>();
  int relays = 0;
  for (int replaced = 0; replaced < 4; ++replaced) {
    for (int i = 0; i < 6; ++i) Pay(Relay::KeyOf(absl::StrCat("r", relays++), 0), 1, "first");
    engines_.erase(engines_.begin());
    AddInstance();
  }
  for (int relay = 0; relay < relays; ++relay) {
    const std::string key = absl::StrCat("r", relay);
    ASSERT_TRUE(Eventually([&] { return BalanceOf(Relay::kCategory, key) == Relay::kHops + 1; })) << key;
  }
  for (const auto& engine : engines_) {
    EXPECT_TRUE(Eventually([&] {
      const process::ProcessStatus status = engine->processes().Status().front();
      return status.inputs + status.commands + status.not_taken == 0;
    }));
  }
}

class StoppedListTest : public PartialProcessesTest, public ::testing::WithParamInterface<std::size_t> {
 protected:
  static constexpr int kProcesses = 24;

  // Returns the first instance, whose list stops, once it leads half of the partitions.
  const cluster::Instance& StartPair(const App& second) {
    app_.Add<Account>().Process<Digits, From::kBeginning, Account>();
    faulty_.Add<Account>().Process<FaultyDigits, From::kBeginning, Account>();
    const cluster::Instance& first = AddInstance(faulty_, GetParam());
    const cluster::Instance& other = AddInstance(second, GetParam());
    EXPECT_TRUE(Eventually([&] { return Led(first) == kPartitions / 2 && Led(other) == kPartitions / 2; }));
    return first;
  }
  void PayAll(int digit) {
    for (int i = 0; i < kProcesses; ++i) Pay(Relay::KeyOf(absl::StrCat("p", i), digit), digit, "");
  }
  static std::size_t Led(const cluster::Instance& instance) {
    return static_cast<std::size_t>(
        std::ranges::count(instance.Partitions(), true, &cluster::PartitionState::is_leader));
  }
};
INSTANTIATE_TEST_SUITE_P(Copies, StoppedListTest, ::testing::Values(0, 2));

TEST_P(StoppedListTest, ItsProcessesContinueOnAnotherInstance) {
  const cluster::Instance& faulty = StartPair(app_);
  PayAll(1);
  PayAll(2);
  for (int i = 0; i < kProcesses; ++i)
    ASSERT_TRUE(Eventually([&] { return BalanceOf(Digits::kCategory, absl::StrCat("p", i)) == 12; })) << i;
  EXPECT_TRUE(Eventually([&] { return Led(faulty) == 0 && faulty.stalled_work().description.empty(); }));
}

TEST_P(StoppedListTest, CommandsContinueIfItHasStoppedEverywhere) {
  const cluster::Instance& first = StartPair(faulty_);
  const std::vector<cluster::PartitionState> before = first.Partitions();
  PayAll(1);
  ASSERT_TRUE(
      Eventually([&] { return first.stalled_work().waiting.size() == kPartitions && Led(first) == kPartitions / 2; }));
  PayAll(2);
  EXPECT_THAT(first.stalled_work().description, ::testing::HasSubstr("todo.digits has stopped"));
  // A partition may move to the instance whose list stops last, and back.
  for (const cluster::PartitionState& now : first.Partitions())
    EXPECT_LE(now.term.epoch.value(), before[now.partition.value()].term.epoch.value() + 2);
}

}  // namespace
}  // namespace daybook::topics::partial_processes_test
