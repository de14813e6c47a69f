#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <memory>
#include <random>
#include <stdexcept>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/tests/bank.h"
#include "daybook/runtime/command_batch.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/internal/seeded_bug.h"

namespace daybook::process {
namespace {

using google::protobuf::StringValue;
using runtime::Deposit;
using testing::Eventually;

// Echoes each deposit of an account with two more, one after the other. A deposit's note selects other behaviour.
struct Echo {
  static constexpr std::string_view kCategory = "echo";
  using State = daybook_test::v1::AccountState;  // `balance`: the deposits that it has seen; `owner`: the last note
  using Opened = daybook_test::v1::Opened;
  using Deposited = daybook_test::v1::Deposited;
  using Input = std::variant<Opened, Deposited>;
  static inline std::atomic<bool> is_broken = false;

  static Route RouteOf(const Recorded<Opened>& r) { return Route::Start(r.stream.key()); }
  static Route RouteOf(const Recorded<Deposited>& r) {
    return r.event.note() == "echo" ? Route::Ignore() : Route::Continue(r.stream.key());
  }

  static void React(State& /*state*/, const Recorded<Opened>& r, Reaction& out) { out.Send(r.stream, runtime::Open()); }
  static void React(State& state, const Recorded<Deposited>& r, Reaction& out) {
    const std::string& note = r.event.note();
    state.set_balance(state.balance() + 1);
    state.set_owner(note);
    if (note == "cycle") return out.Send(r.stream, Deposit(1, r.revision.value() < 200 ? "cycle" : "echo"));
    if (note == "send a failure") return out.Send(r.stream, Deposit(1, "throw in evolve"));
    if (note == "call") out.Call("bureau", StringValue(), "ask");
    out.SetDeadline("no outcome", std::chrono::minutes(1));
    out.Send(r.stream, Deposit(1, "echo"));
    out.Send(r.stream, runtime::Withdraw(std::int64_t{1} << 40U));
  }
  static void React(State& state, const CommandDone& /*done*/, Reaction& out) {
    if (state.owner() == "break" && is_broken) throw std::runtime_error("React failed");
    if (state.owner() == "call") out.CancelCall("bureau");
  }
  static void React(State& /*state*/, const CommandRefused& refused, Reaction& out) {
    out.CancelDeadline("no outcome");
    out.Send(refused.stream, Deposit(1, "echo"));
  }
  static void React(State& /*state*/, const DeadlineReached& /*deadline*/, Reaction& /*out*/) {}
  static void React(State& /*state*/, const CallAnswered& /*answered*/, Reaction& /*out*/) {}
};

using EchoBank = BankWith<Echo, From::kBeginning>;

std::int64_t SeenBy(EchoBank& bank, const std::string& key) {
  Echo::State state;
  state.ParseFromString(bank.Process(key).state.state());
  return state.balance();
}

// Waits until the barrier of the start is lifted: an inline start leaves no command waiting.
bool AwaitInlineSteps(EchoBank& bank) {
  int attempt = 0;
  return Eventually([&] {
    const std::string key = absl::StrCat("probe ", ++attempt);
    bank.Do(key, runtime::Open());
    const auto process = bank.Process(key);
    return process.revision == Revision(1) && process.state.waiting().empty();
  });
}

class InlineStepsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(AwaitInlineSteps(bank_));
    bank_.Do("ada", runtime::Open());
    ASSERT_TRUE(Eventually([&] { return bank_.IsQuiet(); }));
  }

  v1::ProcessAdvanced StepAt(std::uint64_t revision) {
    const auto steps = events_->ReadStream(StreamId("echo", "ada"), Revision(revision), store::Direction::kForwards);
    v1::ProcessAdvanced step;
    EXPECT_TRUE(steps->Next().value_or(false) && codec::ParseStrictly(steps->event().data, step).ok());
    return step;
  }

  const std::unique_ptr<store::EventStore> events_ = store::NewMemoryEventStore();
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
  EchoBank bank_{*events_, *models_, clock_};
};

TEST_F(InlineStepsTest, AChainIsOneEventInTheCommitOfItsTrigger) {
  const runtime::PartitionStats before = bank_.partition().stats();
  bank_.Do("ada", Deposit(10));
  const runtime::PartitionStats after = bank_.partition().stats();
  EXPECT_EQ(bank_.Balance("ada"), 12);
  EXPECT_EQ(after.batches - before.batches, 1);
  EXPECT_EQ(after.events - before.events, 4);
  EXPECT_EQ(after.commands_rejected - before.commands_rejected, 1);
  EXPECT_EQ(bank_.Process("ada").revision, Revision(2));
  const v1::ProcessAdvanced step = StepAt(2);
  EXPECT_TRUE(step.commands().empty());
  EXPECT_TRUE(step.deadlines().empty()) << "a later step has cancelled it";
  ASSERT_EQ(step.refused_size(), 1);
  EXPECT_EQ(step.refused(0).reason(), "OVERDRAWN");
}

TEST_F(InlineStepsTest, OfTheRunnersCommandsOnlyTheFirstOfAChunkAndThoseWithAnIdStoreAnOutcome) {
  runtime::Executor<ProcessAggregate<Echo>> processes(bank_.partition());
  std::vector<bool> is_stored;
  const auto look_up = [&](const absl::StatusOr<runtime::CommandOutcome>& outcome) {
    ASSERT_TRUE(outcome.ok());
    is_stored.push_back(events_->FindOutcome(outcome->id, Timestamp())->has_value());
  };
  {
    runtime::CommandOptions runner;
    runner.actor = Echo::kCategory;
    const runtime::CommandBatch batch(bank_.partition());
    processes.Execute("ada", v1::ProcessCallAnswer(), runner, look_up);
    processes.Execute("ada", v1::ProcessCallAnswer(), runner, look_up);
    processes.Execute("ada", v1::ProcessCallAnswer(), {}, look_up);
    bank_.accounts().Execute("ada", Deposit(1), runner, look_up);
    runner.id = CommandId(NameBasedUuid(kUuidNamespaceDns, "forwarded"));
    processes.Execute("ada", v1::ProcessCallAnswer(), runner, look_up);
  }
  bank_.Do("ada", Deposit(1));  // responses come in order
  EXPECT_EQ(is_stored, (std::vector<bool>{true, false, true, true, true}));
}

TEST_F(InlineStepsTest, ACommandThatThrowsStaysWaitingAndSparesItsTrigger) {
  bank_.Do("ada", Deposit(10, "send a failure"));
  EXPECT_EQ(StepAt(2).commands_size(), 1);
  EXPECT_TRUE(Eventually([&] { return bank_.Status().held == 1; }));
  bank_.Do("ada", Deposit(5));
  EXPECT_TRUE(Eventually([&] { return SeenBy(bank_, "ada") == 2; }));
  EXPECT_EQ(bank_.Balance("ada"), 15) << "later commands wait for the failing one";
}

TEST_F(InlineStepsTest, ACommandIsNotRepeatedIfTheStepForItsOutcomeThrows) {
  Echo::is_broken = true;
  bank_.Do("ada", Deposit(10, "break"));
  EXPECT_EQ(bank_.Balance("ada"), 11);
  EXPECT_TRUE(Eventually([&] { return bank_.Status().held == 1; }));
  Echo::is_broken = false;
  EXPECT_TRUE(Eventually([&] {
    clock_.Advance(absl::Milliseconds(100));
    return bank_.IsQuiet();
  }));
  EXPECT_EQ(bank_.Balance("ada"), 12);
}

TEST_F(InlineStepsTest, ACallIsStoredEvenIfTheNextStepCancelsIt) {
  bank_.Do("ada", Deposit(10, "call"));
  EXPECT_EQ(StepAt(2).calls_size(), 1);
  EXPECT_TRUE(Eventually([&] { return bank_.IsQuiet(); }));
  EXPECT_EQ(bank_.Balance("ada"), 12);
}

TEST_F(InlineStepsTest, ACycleContinuesInLaterCommits) {
  const std::uint64_t batches = bank_.partition().stats().batches;
  bank_.Do("ada", Deposit(1, "cycle"));
  EXPECT_TRUE(Eventually([&] { return bank_.IsQuiet(); }));
  EXPECT_EQ(bank_.Balance("ada"), 200);
  EXPECT_GT(bank_.partition().stats().batches, batches + 2);
}

TEST_F(InlineStepsTest, NoStepComesBetweenTheCommandsOfABatchThatTakesTwoCommits) {
  absl::StatusOr<runtime::CommandOutcome> last;
  {
    const runtime::CommandBatch batch(bank_.partition());
    bank_.accounts().Execute("ada", Deposit(10), {}, [](const auto& /*outcome*/) {});
    bank_.accounts().Execute("ada", Deposit(1, "throw in evolve"), {}, [](const auto& /*outcome*/) {});
    last = bank_.accounts().ExecuteAndWait("ada", Deposit(10), {});
  }
  ASSERT_TRUE(last.ok()) << last.status();
  EXPECT_EQ(last->revision, Revision(3));
  EXPECT_TRUE(Eventually([&] { return SeenBy(bank_, "ada") == 2 && bank_.IsQuiet(); }));
  EXPECT_EQ(bank_.Balance("ada"), 24);
}

// Deposits into three accounts, and kills the service at random commits, before or after they are durable. Returns
// whether each deposit was then seen once and echoed twice.
bool SurvivesKills(std::uint64_t seed, double inline_share) {
  constexpr std::int64_t kAmount = 1'000'000;
  std::mt19937_64 random(seed);
  const auto events = store::NewMemoryEventStore();
  auto models = store::NewMemoryKeyValue();
  const testing::FakeClock clock(Timestamp::FromMillis(1'700'000'000'000));
  const std::vector<std::string> keys = {"ada", "bob", "eve"};
  for (int life = 0; life < 4; ++life) {
    if (random() % 3 == 0) models = store::NewMemoryKeyValue();
    using Death = MortalCommitPoint::Death;
    MortalCommitPoint mortal(*events, 2 + static_cast<int>(random() % 60),
                             random() % 2 ? Death::kAfter : Death::kBefore);
    EchoBank bank(*events, *models, clock, &mortal, nullptr, inline_share);
    while (!mortal.is_dead()) {
      const std::string& key = keys[random() % keys.size()];
      const runtime::CommandBatch batch(bank.partition());
      bank.accounts().Execute(key, runtime::Open(), {}, [](const auto& /*outcome*/) {});
      bank.Try(key, Deposit(kAmount, "", 1 + random() % 2)).IgnoreError();
    }
  }
  models = store::NewMemoryKeyValue();
  EchoBank bank(*events, *models, clock, nullptr, nullptr, inline_share);
  return std::all_of(keys.begin(), keys.end(), [&](const std::string& key) {
    bank.Do(key, runtime::Open());
    const Position last = bank.accounts().ExecuteAndWait(key, Deposit(kAmount), {}).value().position;
    EXPECT_TRUE(Eventually([&] {
      const v1::ProcessState process = bank.Process(key).state;
      return process.position() == last.value() && process.waiting().empty();
    }));
    const std::int64_t deposits = bank.Balance(key) / kAmount;
    return SeenBy(bank, key) == deposits && bank.Balance(key) % kAmount == 2 * deposits;
  });
}

// Returns the first of `runs` seeds that fails; 0 if none does.
std::uint64_t FailingSeed(int runs, double inline_share) {
  const std::uint64_t first = std::uint64_t{std::random_device()()} + 1;
  std::cout << "first seed " << first << "\n";
  for (std::uint64_t seed = first; seed < first + static_cast<std::uint64_t>(runs); ++seed) {
    if (!SurvivesKills(seed, inline_share)) return seed;
  }
  return 0;
}

TEST(InlineStepsSimulationTest, EachEventIsHandledOnceWithInlineStepsOnOffAndAtRandom) {
  for (const double share : {1.0, 0.0, 0.5}) {
    EXPECT_EQ(FailingSeed(10, share), 0) << share << testing::DataFault("a process lost or repeated a step");
  }
}

TEST(InlineStepsSimulationTest, FindsAStepThatOvertakesADeferredInput) {
  const testing::SeededBug bug("inline_step_overtakes");
  EXPECT_NE(FailingSeed(500, 0.5), 0);
}

TEST(InlineStepsSimulationTest, FindsAStepThatRunsBeforeTheDeferredInputsAreKnown) {
  const testing::SeededBug bug("inline_step_ignores_barrier");
  EXPECT_NE(FailingSeed(500, 0.5), 0);
}

}  // namespace
}  // namespace daybook::process
