// Deadlines at a point in time, and deadlines that old events set.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <variant>

#include "daybook/process/testing/simulation.h"
#include "daybook/process/tests/bank.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/process_spec.h"

namespace daybook::process {
namespace {

namespace pb = daybook_test::v1;
using testing::Eventually;

// Pays 100 a year after an account was opened, unless it has had a deposit. The owner chooses the kind of deadline.
struct Dormancy {
  static constexpr std::string_view kCategory = "dormancy";
  using State = pb::AccountState;
  using Input = std::variant<pb::Opened, pb::Deposited>;
  static inline std::atomic<bool> is_broken = false;

  static Route RouteOf(const Recorded<pb::Opened>& r) { return Route::Start(r.stream.key()); }
  static Route RouteOf(const Recorded<pb::Deposited>& r) { return Route::Continue(r.stream.key()); }

  static void React(State& /*state*/, const Recorded<pb::Opened>& opened, Reaction& out) {
    if (opened.event.owner() == "relative") return out.SetDeadline("dormant", std::chrono::seconds(0));
    if (opened.event.owner() == "ancient") return out.SetDeadline("dormant", Timestamp::FromMicros(-1));
    out.SetDeadline("dormant", opened.metadata.recorded_at + std::chrono::years(1));
  }
  static void React(State& /*state*/, const Recorded<pb::Deposited>& deposited, Reaction& out) {
    if (is_broken && deposited.event.amount() == 1) throw std::runtime_error("a bug");
    out.CancelDeadline("dormant");
  }
  static void React(State& /*state*/, const DeadlineReached& /*deadline*/, Reaction& out) {
    out.Send(StreamId("account", out.process_key()), runtime::Deposit(100));
  }
  static void React(State& /*state*/, const CommandRefused& /*refused*/, Reaction& /*out*/) {}
};

class AbsoluteDeadlineTest : public ::testing::Test {
 protected:
  static constexpr absl::Duration kYear = absl::Seconds(31'556'952);

  void TearDown() override { Dormancy::is_broken = false; }
  // Executes a command while no process manager runs.
  void DoEarlier(const std::string& key, const Account::Command& command) {
    runtime::PartitionOptions options;
    options.clock = &clock_;
    const auto partition = runtime::Partition::Start(options, *events_).value();
    EXPECT_TRUE(runtime::Executor<Account>(*partition).ExecuteAndWait(key, command, {}).ok());
    partition->Stop(absl::InfiniteDuration());
  }
  void Restart() {
    bank_.reset();
    bank_ = std::make_unique<BankWith<Dormancy, From::kBeginning>>(*events_, *models_, clock_);
  }
  bool IsPaid(const std::string& key) {
    return Eventually([&] { return bank_->Balance(key) == 100; });
  }

  const std::unique_ptr<store::EventStore> events_ = store::NewMemoryEventStore();
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
  std::unique_ptr<BankWith<Dormancy, From::kBeginning>> bank_;
};

TEST_F(AbsoluteDeadlineTest, APastTimeIsDueAtOnceAndAFutureOneSurvivesARestart) {
  DoEarlier("old", runtime::Open());
  clock_.Advance(kYear);
  DoEarlier("recent", runtime::Open());
  clock_.Advance(kYear / 2);
  Restart();
  bank_->Do("ancient", runtime::Open("ancient"));
  EXPECT_TRUE(IsPaid("old"));
  EXPECT_TRUE(IsPaid("ancient"));
  EXPECT_EQ(bank_->Balance("recent"), 0);
  Restart();
  clock_.Advance(kYear / 2);
  EXPECT_TRUE(IsPaid("recent"));
  EXPECT_EQ(bank_->Balance("old"), 100);
}

TEST_F(AbsoluteDeadlineTest, ADeadlineThatALaterOldEventCancelsNeverFires) {
  for (const std::string owner : {"absolute", "relative"}) {
    DoEarlier(owner, runtime::Open(owner));
    DoEarlier(owner, runtime::Deposit(1));
  }
  DoEarlier("dormant", runtime::Open());
  clock_.Advance(2 * kYear);
  Dormancy::is_broken = true;  // so the deadlines are due while the deposits wait
  Restart();
  ASSERT_TRUE(IsPaid("dormant"));
  Restart();
  for (std::uint32_t attempts = 2; attempts < 5; ++attempts) {
    ASSERT_TRUE(Eventually([&] {
      clock_.Advance(absl::Minutes(1));
      const auto failures = bank_->processes().FailuresFrom("dormancy", "", 2);
      return failures.size() == 2 && failures[0].attempts >= attempts && failures[1].attempts >= attempts;
    }));
  }
  Dormancy::is_broken = false;
  ASSERT_TRUE(Eventually([&] {
    clock_.Advance(absl::Minutes(1));
    return bank_->Status().deadlines == 0 && bank_->IsQuiet();
  }));
  EXPECT_EQ(bank_->Balance("absolute"), 1);
  EXPECT_EQ(bank_->Balance("relative"), 1);
}

TEST(AbsoluteDeadlineKitsTest, ASpecSetsTheTimeOfEvents) {
  const Timestamp opened = Timestamp::FromMillis(1'000);
  testing::ProcessSpec<Dormancy> spec;
  spec.At(opened).When("account/a", pb::Opened()).ThenWaits("dormant", opened + std::chrono::years(1));
  spec.WhenDeadline("dormant").ThenSends("account/a", runtime::Deposit(100));
}

TEST(AbsoluteDeadlineKitsTest, ASimulationGivesStoredEventsFirst) {
  for (std::uint64_t seed = 0; seed < 30; ++seed) {
    testing::Simulation<Dormancy, Account> simulation({.seed = seed});
    const Timestamp start = simulation.now();
    bool is_deposit_stored = false;
    bool is_overtaken = false;
    simulation.Watch<pb::Opened>([&](const Recorded<pb::Opened>& opened) {
      if (opened.stream.key() == "a") simulation.Send<Account>("a", runtime::Deposit(1));
    });
    simulation.Watch<pb::Deposited>([&](const Recorded<pb::Deposited>& /*event*/) { is_deposit_stored = true; });
    simulation.Watch<v1::ProcessAdvanced>([&](const Recorded<v1::ProcessAdvanced>& step) {
      if (step.stream.key() == "a" && step.event.has_reached() && is_deposit_stored) is_overtaken = true;
    });
    simulation.Send<Account>("a", runtime::Open("ancient"));
    simulation.Send<Account>("b", runtime::Open());
    ASSERT_EQ(simulation.Run(), absl::OkStatus());
    EXPECT_FALSE(is_overtaken) << "seed " << seed;
    EXPECT_EQ(simulation.StateOf<Account>("b").balance(), 100);
    EXPECT_GT(simulation.now(), start + std::chrono::years(1));
  }
}

TEST(AbsoluteDeadlineKitsTest, TimeArithmeticSaturates) {
  const Timestamp time = Timestamp::FromMicros(5);
  EXPECT_EQ(time + std::chrono::milliseconds(1) - std::chrono::microseconds(7), Timestamp::FromMicros(998));
  EXPECT_EQ(time + std::chrono::hours::max(), daybook::internal::kNever);
  EXPECT_EQ(time - std::chrono::hours::min(), daybook::internal::kNever);
}

}  // namespace
}  // namespace daybook::process
