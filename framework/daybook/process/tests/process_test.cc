#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "daybook/process/internal/process_runner.h"
#include "daybook/process/internal/runner/overdue.h"
#include "daybook/process/tests/bank.h"
#include "daybook/runtime/internal/noted_processes.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"
#include "daybook/testing/spec.h"

namespace daybook::process {
namespace {

using runtime::Account;
using runtime::Deposit;
using runtime::Open;
using runtime::Withdraw;
using testing::Eventually;
namespace pb = daybook_test::v1;

// Who opens an account gets 10, and pays 5 for each minute without a deposit until that is refused.
struct Welcome {
  static constexpr std::string_view kCategory = "welcome";
  using State = pb::AccountState;  // `balance`: how often it took the fee
  using Input = std::variant<pb::Opened, pb::Deposited>;

  static Route RouteOf(const Recorded<pb::Opened>& r) { return Route::Start(r.stream.key()); }
  static Route RouteOf(const Recorded<pb::Deposited>& r) {
    return r.event.note() == "welcome" ? Route::Ignore() : Route::Continue(r.stream.key());
  }

  static void React(State& state, const Recorded<pb::Opened>& r, Reaction& out) {
    state.set_owner(std::string(r.stream.key()));
    out.Send(r.stream, Deposit(10, "welcome"));
    out.SetDeadline("idle", std::chrono::minutes(1));
  }
  static void React(State&, const Recorded<pb::Deposited>&, Reaction& out) {
    out.SetDeadline("idle", std::chrono::minutes(1));
  }
  static void React(State& state, const DeadlineReached&, Reaction& out) {
    state.set_balance(state.balance() + 1);
    out.Send(StreamId("account", state.owner()), Withdraw(5));
    out.SetDeadline("idle", std::chrono::minutes(1));
  }
  static void React(State&, const CommandRefused& refused, Reaction& out) {
    if (refused.rejection.reason == "OVERDRAWN") out.End();
  }
};
static_assert(RunnableProcess<Welcome>);
static_assert(Aggregate<ProcessAggregate<Welcome>>);

template <From kFrom>
using Bank = BankWith<Welcome, kFrom>;

class ProcessTest : public ::testing::Test {
 protected:
  const std::unique_ptr<store::EventStore> events_ = store::NewMemoryEventStore();
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
};

TEST_F(ProcessTest, AnEventCausesItsCommandsOnce) {
  Bank<From::kBeginning> bank(*events_, *models_, clock_);
  bank.Do("ada", Open());
  bank.Do("bob", Open());
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 10 && bank.Balance("bob") == 10 && bank.IsQuiet(); }));
  EXPECT_EQ(bank.Balance("ada"), 10);
  EXPECT_EQ(bank.Status().deadlines, 2u);
}

TEST_F(ProcessTest, TheLogSaysWhichProcessManagersItHas) {
  for (int start = 0; start < 2; ++start) const Bank<From::kNow> bank(*events_, *models_, clock_);
  EXPECT_EQ(*runtime::NotedProcesses(*events_), std::vector<std::string>{"welcome"});
}

TEST_F(ProcessTest, ADeadlineIsReachedOnceAndNotBeforeItsTime) {
  Bank<From::kBeginning> bank(*events_, *models_, clock_);
  bank.Do("ada", Open());
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 10 && bank.IsQuiet(); }));
  clock_.Advance(absl::Seconds(50));
  const std::uint64_t deposit = events_->DurableWatermark().Next().value();
  bank.Do("ada", Deposit(1));  // restarts the minute
  EXPECT_TRUE(Eventually([&] { return bank.Process("ada").state.position() == deposit && bank.IsQuiet(); }));
  clock_.Advance(absl::Seconds(50));
  bank.Do("bob", Open());
  EXPECT_TRUE(Eventually([&] { return bank.Balance("bob") == 10 && bank.IsQuiet(); }));
  EXPECT_EQ(bank.Balance("ada"), 11);
  clock_.Advance(absl::Seconds(10));
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 6 && bank.IsQuiet(); }));
  EXPECT_EQ(bank.Balance("bob"), 10);
}

TEST_F(ProcessTest, WorkThatNoRunnerTakesIsOverdue) {
  Bank<From::kBeginning> bank(*events_, *models_, clock_, nullptr, nullptr, /*inline_share=*/0);
  const projection::ReadModel list = projection::ReadModel::Open(*models_, "todo.welcome").value();
  const auto overdue_after = [&](int seconds) {
    return absl::ToDoubleSeconds(
        internal::Overdue(list, FromAbslTime(ToAbslTime(clock_.Now()) + absl::Seconds(seconds))));
  };
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] { return bank.Balance("ada") == 10 && bank.IsQuiet(); }));
  bank.processes().Stop();
  EXPECT_EQ(overdue_after(50), 0);
  EXPECT_NEAR(overdue_after(70), 10, 0.1);  // the deadline
  bank.Do("bob", Open());
  ASSERT_TRUE(Eventually([&] { return bank.Status().inputs == 1; }));
  EXPECT_NEAR(overdue_after(70), 70, 0.1);
}

TEST_F(ProcessTest, ARefusalIsAnInputAndAnEndCancelsDeadlines) {
  Bank<From::kBeginning> bank(*events_, *models_, clock_);
  bank.Do("ada", Open());
  for (const std::int64_t left : {10, 5, 0}) {
    EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == left && bank.IsQuiet(); })) << left;
    clock_.Advance(absl::Minutes(1));
  }
  EXPECT_TRUE(Eventually([&] { return bank.Process("ada").state.status() == v1::ProcessState::STATUS_ENDED; }));
  EXPECT_TRUE(Eventually([&] { return bank.Status().deadlines == 0 && bank.IsQuiet(); }));
  EXPECT_EQ(bank.Balance("ada"), 0);
}

TEST_F(ProcessTest, AnEventForTheReservedKeyDoesNotPreventARestart) {
  for (const std::string key : {"ada", "bob"}) {
    Bank<From::kBeginning> bank(*events_, *models_, clock_);
    ASSERT_FALSE(HasFailure());
    if (key == "ada") bank.Do("~from", Open());
    bank.Do(key, Open());
    ASSERT_TRUE(Eventually([&] { return bank.Balance(key) == 10; }));
  }
}

TEST_F(ProcessTest, OneThatBeginsNowLeavesOldEventsAlone) {
  {
    Bank<From::kNow> bank(*events_, *models_, clock_);
    EXPECT_TRUE(Eventually([&] { return events_->DurableWatermark() == Position(1) && bank.IsQuiet(); }));
  }
  // Another one, on a log that has an account already.
  const auto events = store::NewMemoryEventStore();
  const auto models = store::NewMemoryKeyValue();
  {
    runtime::Partition& partition = *runtime::Partition::Start({}, *events)->release();
    runtime::Executor<Account> accounts(partition);
    ASSERT_TRUE(accounts.ExecuteAndWait("old", Open(), {}).ok());
    const std::unique_ptr<runtime::Partition> owned(&partition);
  }
  for (int start = 0; start < 2; ++start) {
    Bank<From::kNow> bank(*events, *models, clock_);
    EXPECT_TRUE(Eventually([&] { return events->DurableWatermark() >= Position(2) && bank.IsQuiet(); }));
    const std::string key = "new" + std::to_string(start);
    bank.Do(key, Open());
    EXPECT_TRUE(Eventually([&] { return bank.Balance(key) == 10 && bank.IsQuiet(); }));
    bank.Do("old", Deposit(1));  // of a process that never began
    EXPECT_TRUE(Eventually([&] { return bank.IsQuiet(); }));
    EXPECT_EQ(bank.Balance("old"), start + 1);
  }
}

TEST_F(ProcessTest, AfterALostToDoListNothingIsDoneAgain) {
  for (int start = 0; start < 3; ++start) {
    const auto models = store::NewMemoryKeyValue();
    Bank<From::kBeginning> bank(*events_, *models, clock_);
    bank.Do("ada", Open());
    EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 10 && bank.IsQuiet(); }));
    EXPECT_EQ(bank.Balance("ada"), 10);
  }
}

// Whatever is durable when it dies, the rest follows, and nothing twice.
void KillAtAnyCommit(absl::Duration pause) {
  using Death = MortalCommitPoint::Death;
  bool survived = false;
  for (int commits = 1; !survived; ++commits) {
    for (const Death death : {Death::kBefore, Death::kAfter}) {
      SCOPED_TRACE(::testing::Message() << "killed at commit " << commits
                                        << (death == Death::kAfter ? ", after it" : ""));
      const auto events = store::NewMemoryEventStore();
      const auto models = store::NewMemoryKeyValue();
      testing::FakeClock clock(Timestamp::FromMillis(1'700'000'000'000));
      MortalCommitPoint mortal(*events, commits, death);
      {
        Bank<From::kBeginning> bank(*events, *models, clock, &mortal);
        const bool opened = bank.Try("ada", Open()).ok();
        EXPECT_TRUE(opened || mortal.is_dead());
        EXPECT_TRUE(Eventually([&] { return mortal.is_dead() || (bank.Balance("ada") == 10 && bank.IsQuiet()); }));
        clock.Advance(absl::Minutes(1));
        EXPECT_TRUE(Eventually([&] { return mortal.is_dead() || (bank.Balance("ada") == 5 && bank.IsQuiet()); }));
        survived = !mortal.is_dead();
      }
      clock.Advance(pause);
      Bank<From::kBeginning> bank(*events, *models, clock);
      bank.Do("ada", Open());
      const auto fees = [&] {
        pb::AccountState state;
        state.ParseFromString(bank.Process("ada").state.state());
        return state.balance();
      };
      // A deadline that is due already is taken first: it must not be taken for one that the clock has yet to reach.
      EXPECT_TRUE(Eventually([&] {
        const v1::ProcessState process = bank.Process("ada").state;
        return process.deadlines_size() == 1 && process.deadlines(0).due_us() > clock.Now().micros() && bank.IsQuiet();
      }));
      if (fees() == 0) clock.Advance(absl::Minutes(1));
      EXPECT_TRUE(Eventually([&] { return fees() > 0 && bank.IsQuiet(); }));
      EXPECT_LE(fees(), pause == absl::ZeroDuration() ? 1 : 2);  // a second one can have been due meanwhile
      EXPECT_EQ(bank.Balance("ada"), 10 - 5 * fees())
          << testing::DataFault("a command of a process took effect twice, or not at all");
    }
  }
}

TEST_F(ProcessTest, KilledAtAnyCommitEachCommandAndDeadlineTakesEffectOnce) { KillAtAnyCommit(absl::ZeroDuration()); }

// By then, the outcomes of its commands are forgotten.
TEST_F(ProcessTest, KilledAndStartedAfterALongTimeItSendsNoCommandTwice) { KillAtAnyCommit(absl::Hours(30 * 24)); }

using WelcomeSpec = testing::Spec<ProcessAggregate<Welcome>>;

v1::ProcessInput InputOf(const pb::Opened& event, std::uint64_t position) {
  v1::ProcessInput input;
  input.set_position(position);
  input.set_verb(v1::ProcessInput::VERB_START);
  input.set_type(event.GetTypeName());
  input.set_event(event.SerializeAsString());
  input.set_stream("account/ada");
  input.set_revision(1);
  return input;
}

TEST(ProcessAggregateTest, AnEventIsTakenOnceAndAMistakeNamesBoth) {
  WelcomeSpec spec;
  spec.On("ada").When(InputOf({}, 7)).ThenRetryIsUnchanged();
  const auto& first = std::get<v1::ProcessAdvanced>(spec.decision().events().front());
  EXPECT_EQ(first.commands_size(), 1);
  EXPECT_EQ(first.commands(0).stream(), "account/ada");
  EXPECT_EQ(first.deadlines(0).due_us(), 60'000'000);
  spec.When(InputOf({}, 9));
  const auto& second = std::get<v1::ProcessAdvanced>(spec.decision().events().front());
  EXPECT_EQ(
      second.error(),
      "the process welcome/ada is running already and cannot be started by daybook_test.v1.Opened of account/ada");
}

}  // namespace
}  // namespace daybook::process
