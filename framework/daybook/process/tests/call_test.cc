#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/reason.h"
#include "daybook/process/internal/process_runner.h"
#include "daybook/process/internal/runner/process_progress.h"
#include "daybook/process/internal/saga/saga_machine.h"
#include "daybook/process/tests/bank.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::process {
namespace {

using google::protobuf::Int64Value;
using google::protobuf::StringValue;
using runtime::Deposit;
using runtime::Open;
using testing::Eventually;
namespace pb = daybook_test::v1;

// Asks a bureau what an owner is worth, and deposits that much. Without an answer it asks again after a minute.
struct Worth {
  static constexpr std::string_view kCategory = "worth";
  using State = pb::AccountState;  // `balance`: how often there was no answer
  using Input = std::variant<pb::Opened, pb::Deposited>;

  static Route RouteOf(const Recorded<pb::Opened>& r) { return Route::Start(r.stream.key()); }
  static Route RouteOf(const Recorded<pb::Deposited>& r) {
    return r.event.note() == "worth" ? Route::Ignore() : Route::StartOrContinue(r.stream.key());
  }

  static void Ask(Reaction& out, std::string_view key = "worth") {
    StringValue question;
    question.set_value(out.process_key());
    out.Call("bureau", question, key);
  }
  static void React(State&, const Recorded<pb::Opened>&, Reaction& out) { Ask(out); }
  static void React(State&, const Recorded<pb::Deposited>& r, Reaction& out) {
    if (r.event.note() == "ask") return Ask(out);
    if (r.event.note() == "other step") return Ask(out, "other");
    if (r.event.note() == "empty key") return Ask(out, "");
    out.End();
  }
  static void React(State& state, const CallAnswered& answered, Reaction& out) {
    if (const std::optional<Int64Value> worth = answered.As<Int64Value>()) {
      return out.Send(StreamId("account", out.process_key()), Deposit(worth->value(), "worth"));
    }
    state.set_balance(state.balance() + 1);
    state.set_owner(answered.failure == nullptr ? "another message" : answered.failure->reason);
    out.SetDeadline("again", std::chrono::minutes(1));
  }
  static void React(State&, const DeadlineReached&, Reaction& out) { Ask(out); }
  static void React(State&, const CommandRefused&, Reaction&) {}
};
static_assert(CallingProcess<Worth>);

// Keeps the calls until the test answers them.
class Bureau {
 public:
  using Done = AnswerOf<Int64Value>;

  void AnswerThe(ProcessRunner& processes, CallOptions options = {}) {
    processes.AnswerCalls<StringValue, Int64Value>(
        "bureau", options, [this](const OutsideCall& call, const StringValue& question, Done done) {
          absl::MutexLock lock(&mu_);
          asked_.push_back({call.id, call.key, question.value(), std::move(done)});
        });
  }

  std::size_t asked() {
    absl::MutexLock lock(&mu_);
    return asked_.size();
  }
  std::string id(std::size_t call) {
    absl::MutexLock lock(&mu_);
    return asked_[call].id;
  }
  std::string key(std::size_t call) {
    absl::MutexLock lock(&mu_);
    return asked_[call].key;
  }
  std::string about(std::size_t call) {
    absl::MutexLock lock(&mu_);
    return asked_[call].about;
  }
  void Answer(std::size_t call, absl::StatusOr<std::int64_t> worth) {
    std::optional<Done> done;
    {
      absl::MutexLock lock(&mu_);
      done = std::move(asked_[call].done);
    }
    if (!worth.ok()) return (*done)(worth.status());
    Int64Value answer;
    answer.set_value(*worth);
    (*done)(answer);
  }

 private:
  struct Asked {
    std::string id;
    std::string key;
    std::string about;
    Done done;
  };
  absl::Mutex mu_;
  std::vector<Asked> asked_ ABSL_GUARDED_BY(mu_);
};

class CallTest : public ::testing::Test {
 protected:
  using Bank = BankWith<Worth, From::kBeginning>;

  const std::unique_ptr<store::EventStore> events_ = store::NewMemoryEventStore();
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  testing::FakeClock clock_{Timestamp::FromMillis(1'700'000'000'000)};
  Bureau bureau_;  // outlives the banks
};

bool IsDone(BankWith<Worth, From::kBeginning>& bank) { return bank.Status().calls == 0 && bank.IsQuiet(); }

TEST_F(CallTest, TheAnswerIsAnInput) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes());
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
  EXPECT_EQ(bureau_.about(0), "ada");
  EXPECT_EQ(bank.Status().calls, 1u);
  bank.Do("bob", Open());  // nothing waits for the answer
  bureau_.Answer(0, 7);
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 7; }));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 2; }));
  bureau_.Answer(1, 8);
  EXPECT_TRUE(Eventually([&] { return bank.Balance("bob") == 8 && IsDone(bank); }));
  EXPECT_EQ(bank.Balance("ada"), 7);
}

TEST_F(CallTest, TheStatusCountsCallsThatWereJustStarted) {
  constexpr std::uint64_t kCalls = 200;  // enough for the to-do list to postpone storing them
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes(), {.in_flight_max = kCalls});
  for (std::uint64_t i = 0; i < kCalls; ++i) bank.Do(std::to_string(i), Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == kCalls; }));
  EXPECT_EQ(bank.Status().calls, kCalls);
}

TEST_F(CallTest, ARetryPolicyBacksOffAndStoresOnlyTheDefiniteResult) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes(), {.time_limit = absl::InfiniteDuration(), .retry = RetryPolicy()});
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
  const auto delay_after = [&](const absl::Status& error) {
    const std::size_t asked = bureau_.asked();
    const absl::Duration start = clock_.Monotonic();
    bureau_.Answer(asked - 1, error);
    EXPECT_TRUE(Eventually([&] {
      clock_.Advance(absl::Milliseconds(500));
      return bureau_.asked() > asked;
    }));
    return clock_.Monotonic() - start;
  };
  EXPECT_GE(delay_after(WithRetryAfter(absl::UnavailableError("busy"), absl::Seconds(90))), absl::Seconds(90));
  for (const int seconds : {1, 2, 4, 8, 16}) EXPECT_GE(delay_after(absl::NotFoundError("?")), absl::Seconds(seconds));
  EXPECT_EQ(bureau_.key(6), bureau_.key(0));
  EXPECT_EQ(bank.Process("ada").revision, Revision(1));
  bureau_.Answer(6, CallRefusedError("no"));
  ASSERT_TRUE(Eventually([&] { return IsDone(bank) && bank.Status().held == 0; }));
  EXPECT_EQ(bank.Process("ada").revision, Revision(2));
  EXPECT_EQ(bank.Status().calls_failed, 6u);
  EXPECT_EQ(bank.Status().calls_refused, 1u);
}

TEST_F(CallTest, WorkIsPendingOnlyWhileARetryWaitsForAPartnerThatDoesNotRespond) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes(), {.time_limit = absl::InfiniteDuration(), .retry = RetryPolicy()});
  const runtime::internal::LeaderWork work = internal::LeaderWorkOf(bank.processes()).at(0);
  EXPECT_EQ(work.name, "the process manager worth");
  const auto progress = [&] { return work.progress(PartitionId()); };
  const auto fail = [&](const std::string& key, const absl::Status& error) {
    const std::size_t calls = bureau_.asked() + 1;
    bank.Do(key, Open());
    ASSERT_TRUE(Eventually([&] { return bureau_.asked() == calls; }));
    bureau_.Answer(calls - 1, error);
    ASSERT_TRUE(Eventually([&] { return bank.Status().held == calls; }));
  };
  const absl::Status silence = WithReason(absl::UnavailableError("cannot connect"), "NO_ANSWER");
  fail("ada", silence);
  EXPECT_TRUE(progress().is_pending);
  EXPECT_EQ(progress().done, 0U);
  fail("bob", absl::UnavailableError("status 503"));
  EXPECT_FALSE(progress().is_pending);
  EXPECT_EQ(progress().done, 1U);
  fail("cy", silence);
  EXPECT_TRUE(progress().is_pending);
  bank.Do("cy", Deposit(1, "other step"));  // replaces the call by one that stays in flight
  EXPECT_TRUE(Eventually([&] { return bureau_.asked() == 4 && !progress().is_pending; }));
}

TEST_F(CallTest, ACallThatIsCancelledInFlightIsNotRetried) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes(), {.time_limit = absl::InfiniteDuration(), .retry = RetryPolicy()});
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
  bank.Do("ada", Deposit(1, "other step"));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 2; }));
  bureau_.Answer(0, absl::UnavailableError("down"));
  bureau_.Answer(1, 7);
  ASSERT_TRUE(Eventually([&] { return bank.Balance("ada") == 8 && IsDone(bank); }));
  EXPECT_EQ(bank.Status().held, 0u);
}

TEST_F(CallTest, FailingCallsDelayNoNewCall) {
  constexpr std::uint64_t kCalls = 1100;
  std::atomic<bool> is_down = true;
  Bank bank(*events_, *models_, clock_);
  bank.processes().AnswerCalls<StringValue, Int64Value>(
      "bureau", {.time_limit = absl::InfiniteDuration(), .retry = RetryPolicy()},
      [&](const OutsideCall& call, const StringValue&, Bureau::Done done) {
        Int64Value worth;
        worth.set_value(7);
        return is_down && call.process_key != "ada" ? done(absl::NotFoundError("gone")) : done(worth);
      });
  for (std::uint64_t i = 0; i < kCalls; ++i) bank.Do(std::to_string(i), Open());
  ASSERT_TRUE(Eventually([&] { return bank.Status().calls_failing["bureau"] == kCalls; }));
  bank.Do("ada", Open());
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 7; }));
  is_down = false;
  EXPECT_EQ(bank.processes().RetryAllNow("worth"), kCalls);
  EXPECT_TRUE(Eventually([&] { return IsDone(bank) && bank.Status().held == 0; }));
}

TEST_F(CallTest, AHangingDestinationDelaysNoOther) {
  Bank bank(*events_, *models_, clock_);
  const auto initial = [](const OutsideCall& call) { return call.process_key.substr(0, 1); };
  bureau_.AnswerThe(bank.processes(), {.in_flight_max = 2, .destination_of = initial});
  for (const char* const key : {"a1", "a2", "a3", "a4", "b1"}) bank.Do(key, Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 3; }));
  EXPECT_TRUE((std::set{bureau_.about(0), bureau_.about(1), bureau_.about(2)}).contains("b1"));
}

TEST_F(CallTest, CallsWithoutAHandlerAreReportedAsFailing) {
  Bank bank(*events_, *models_, clock_);
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] {
    clock_.Advance(absl::Seconds(10));
    return !bank.Status().calls_unhandled.empty();
  }));
  ASSERT_TRUE(Eventually([&] { return bank.Status().held == 1; }));
  EXPECT_NE(bank.processes().Failures("worth").at("ada").find("no handler for calls to 'bureau'"), std::string::npos);
  bureau_.AnswerThe(bank.processes());
  EXPECT_TRUE(Eventually([&] {
    clock_.Advance(absl::Milliseconds(100));
    return bureau_.asked() >= 1 && bank.Status().calls_unhandled.empty();
  }));
}

TEST_F(CallTest, AMissingHandlerIsNotReportedOnceItsCallsHaveEnded) {
  Bank bank(*events_, *models_, clock_);
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] {
    clock_.Advance(absl::Seconds(10));
    return !bank.Status().calls_unhandled.empty();
  }));
  bank.Do("ada", Deposit(1, "end"));
  EXPECT_TRUE(Eventually([&] { return bank.Status().calls_unhandled.empty(); }));
}

// Appends to the stream's key, as a saga without CancelsOn does.
struct WorthPerEvent : Worth {
  using Worth::RouteOf;
  static Route RouteOf(const Recorded<pb::Opened>& r) { return Route::Start(std::string(r.stream.key()) + "/1"); }
};

TEST_F(CallTest, AKeyThatBecomesTooLongStopsNoOtherInstance) {
  BankWith<WorthPerEvent, From::kBeginning> bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes());
  bank.Do(std::string(255, 'x'), Open());
  bank.Do("ada", Open());
  EXPECT_TRUE(Eventually([&] { return bureau_.asked() == 1 && bank.Status().not_taken == 1; }));
}

// Waits for deposits as a saga's step does. Its state has a letter for each input.
struct DepositWait : Worth {
  using Worth::React;
  static void React(State&, const Recorded<pb::Opened>&, Reaction& out) {
    out.SetDeadline(internal::kSagaTimeout, std::chrono::minutes(1));
  }
  static void React(State& state, const Recorded<pb::Deposited>& r, Reaction&) {
    if (r.event.note() == "throw") throw std::runtime_error("a bug");
    state.mutable_owner()->append("e");
  }
  static void React(State& state, const DeadlineReached&, Reaction&) { state.mutable_owner()->append("t"); }
};

TEST_F(CallTest, AStepsTimeoutOvertakesOnlyEventsThatFail) {
  using Waits = BankWith<DepositWait, From::kBeginning>;
  {
    Waits bank(*events_, *models_, clock_);
    bank.Do("ada", Open());
    ASSERT_TRUE(Eventually([&] { return bank.Status().deadlines == 1; }));
    bank.processes().Stop();
    for (const char* const note : {"", "", "throw", ""}) bank.Do("ada", Deposit(1, note));
  }
  clock_.Advance(absl::Hours(1));
  Waits bank(*events_, *models_, clock_);
  pb::AccountState state;
  EXPECT_TRUE(Eventually([&] {
    clock_.Advance(absl::Seconds(1));
    return state.ParseFromString(bank.Process("ada").state.state()) && state.owner().size() == 3;
  }));
  EXPECT_EQ(state.owner(), "eet");
}

TEST_F(CallTest, ACallThatKeepsFailingIsStuckEvenAfterARestart) {
  const CallOptions options = {.time_limit = absl::InfiniteDuration(), .retry = RetryPolicy()};
  const absl::Status gone = WithResponse(absl::NotFoundError("status 404"), "no such card");
  {
    Bank bank(*events_, *models_, clock_);
    bureau_.AnswerThe(bank.processes(), options);
    bank.Do("ada", Open());
    ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
    bureau_.Answer(0, gone);
    ASSERT_TRUE(Eventually([&] { return bank.Status().held == 1; }));
    EXPECT_EQ(bank.Status().sagas_stuck, 0u);
  }
  clock_.Advance(absl::Hours(1));
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes(), options);
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 2; }));
  bureau_.Answer(1, WithRetryAfter(gone, absl::Hours(1)));
  ASSERT_TRUE(Eventually([&] { return bank.Status().sagas_stuck == 1; }));
  EXPECT_EQ(bank.processes().FailuresFrom("worth", "", 1).at(0).response, "no such card");
  EXPECT_TRUE(bank.processes().RetryNow(StreamId("worth", "ada")));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 3; }));
  EXPECT_EQ(bank.Status().sagas_stuck, 1u);  // also during the retry
  bureau_.Answer(2, 7);
  EXPECT_TRUE(Eventually([&] { return bank.Status().sagas_stuck == 0; }));
}

TEST_F(CallTest, AWithheldCallIsMadeLater) {
  std::atomic<bool> is_withheld = true;
  Bank bank(*events_, *models_, clock_);
  bank.processes().WithholdCalls(
      [&](const StreamId& process, std::string_view) { return is_withheld && process.key() == "ada"; });
  bureau_.AnswerThe(bank.processes(), {.time_limit = absl::InfiniteDuration()});
  for (const char* const key : {"ada", "bob"}) bank.Do(key, Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
  EXPECT_EQ(bureau_.about(0), "bob");
  is_withheld = false;
  EXPECT_TRUE(Eventually([&] {
    clock_.Advance(absl::Seconds(1));
    return bureau_.asked() == 2;
  }));
}

TEST_F(CallTest, OnlyTheFirstAnswerIsTaken) {
  Bank bank(*events_, *models_, clock_);
  std::atomic<int> calls = 0;
  bank.processes().CarryOut("bureau", {}, [&](const OutsideCall&, AnswerHandler done) {
    ++calls;
    const auto twice = std::make_shared<AnswerHandler>(std::move(done));
    for (const std::int64_t worth : {3, 4}) {
      Int64Value answer;
      answer.set_value(worth);
      (*twice)(OutsideAnswer{std::string(answer.GetTypeName()), answer.SerializeAsString()});
    }
  });
  bank.Do("ada", Open());
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 3 && IsDone(bank); }));
  EXPECT_EQ(bank.Balance("ada"), 3);
  EXPECT_EQ(calls, 1);
}

TEST_F(CallTest, AFailureAndSilenceAreInputsToo) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes(), {.time_limit = absl::Seconds(5)});
  const auto failures = [&] {
    pb::AccountState state;
    state.ParseFromString(bank.Process("ada").state.state());
    return std::pair(state.balance(), state.owner());
  };
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
  bureau_.Answer(0, absl::UnavailableError("closed"));
  EXPECT_TRUE(Eventually([&] { return failures() == std::pair<std::int64_t, std::string>(1, "NO_ANSWER"); }));

  EXPECT_TRUE(Eventually([&] { return IsDone(bank); }));
  clock_.Advance(absl::Minutes(1));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 2; }));
  EXPECT_NE(bureau_.id(0), bureau_.id(1));
  clock_.Advance(absl::Seconds(5));
  EXPECT_TRUE(Eventually([&] { return failures() == std::pair<std::int64_t, std::string>(2, "NO_ANSWER_IN_TIME"); }));
  bureau_.Answer(1, 100);  // too late

  EXPECT_TRUE(Eventually([&] { return IsDone(bank); }));
  clock_.Advance(absl::Minutes(1));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 3; }));
  bureau_.Answer(2, 9);
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 9 && IsDone(bank); }));
}

TEST_F(CallTest, ANewCallReplacesTheOneBeforeAndAnEndCancelsIt) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes());
  bank.Do("ada", Open());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
  bank.Do("ada", Deposit(0, "ask"));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 2; }));
  bureau_.Answer(0, 100);
  bureau_.Answer(1, 5);
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 5 && IsDone(bank); }));
  EXPECT_EQ(bank.Balance("ada"), 5);

  bank.Do("ada", Deposit(0, "ask"));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 3; }));
  bank.Do("ada", Deposit(0, "end"));
  EXPECT_TRUE(Eventually([&] { return IsDone(bank); }));
  bureau_.Answer(2, 100);
  bank.Do("ada", Deposit(0, "ask"));  // begins again
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 4; }));
  bureau_.Answer(3, 1);
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 6 && IsDone(bank); }));
  EXPECT_EQ(bank.Status().not_taken, 0u);
}

TEST_F(CallTest, NoMoreCallsAreInFlightThanTheServiceAllows) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes(), {.in_flight_max = 2});
  for (const char* const key : {"a", "b", "c", "d", "e"}) bank.Do(key, Open());
  EXPECT_TRUE(Eventually([&] { return bank.Status().calls == 5 && bureau_.asked() == 2; }));
  for (std::size_t call = 0; call < 5; ++call) {
    ASSERT_TRUE(Eventually([&] { return bureau_.asked() == std::min<std::size_t>(call + 2, 5); })) << call;
    bureau_.Answer(call, 1);
  }
  EXPECT_TRUE(Eventually([&] { return IsDone(bank); }));
  EXPECT_EQ(bureau_.asked(), 5u);
  for (const char* const key : {"a", "b", "c", "d", "e"}) EXPECT_EQ(bank.Balance(key), 1) << key;
}

TEST_F(CallTest, ACallWithoutAnAnswerIsMadeAgainAfterAStartWithTheSameId) {
  {
    Bank bank(*events_, *models_, clock_);
    bureau_.AnswerThe(bank.processes());
    bank.Do("ada", Open());
    ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
  }  // does not wait for the answer
  bureau_.Answer(0, 100);
  Bank bank(*events_, *models_, clock_);
  EXPECT_TRUE(Eventually([&] { return bank.Status().calls == 1 && bank.IsQuiet(); }));  // nobody carries it out yet
  bureau_.AnswerThe(bank.processes());
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 2; }));
  EXPECT_EQ(bureau_.id(0), bureau_.id(1));
  bureau_.Answer(1, absl::CancelledError("the client is stopping"));
  ASSERT_TRUE(Eventually([&] {
    clock_.Advance(absl::Milliseconds(50));
    return bureau_.asked() == 3;
  }));
  EXPECT_EQ(bureau_.id(0), bureau_.id(2));
  bureau_.Answer(2, 6);
  EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 6 && IsDone(bank); }));
}

TEST_F(CallTest, AllAttemptsOfAStepHaveOneKeyOverTimeoutsAndRestarts) {
  {
    Bank bank(*events_, *models_, clock_);
    bureau_.AnswerThe(bank.processes(), {.time_limit = absl::Seconds(5)});
    bank.Do("ada", Open());
    ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 1; }));
    clock_.Advance(absl::Seconds(5));
    ASSERT_TRUE(Eventually([&] { return bank.Status().deadlines == 1; }));
    clock_.Advance(absl::Minutes(1));
    ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 2; }));
  }
  const auto rebuilt = store::NewMemoryKeyValue();
  Bank bank(*events_, *rebuilt, clock_);
  bureau_.AnswerThe(bank.processes(), {.time_limit = absl::InfiniteDuration()});
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 3; }));
  bank.Do("ada", Deposit(0, "ask"));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() == 4; }));
  EXPECT_NE(bureau_.id(0), bureau_.id(1));
  EXPECT_TRUE(Uuid::Parse(bureau_.key(0)).has_value());
  for (std::size_t call = 1; call < 4; ++call) EXPECT_EQ(bureau_.key(call), bureau_.key(0)) << call;
}

TEST_F(CallTest, OtherStepsProcessesAndStartsHaveOtherKeys) {
  Bank bank(*events_, *models_, clock_);
  bureau_.AnswerThe(bank.processes());
  std::set<std::string> keys;
  const auto calls = [&](const std::string& account, Account::Command command) {
    const std::size_t before = bureau_.asked();
    bank.Do(account, std::move(command));
    ASSERT_TRUE(Eventually([&] { return bureau_.asked() > before; }));
    EXPECT_TRUE(keys.insert(bureau_.key(before)).second) << "call " << before;
  };
  calls("ada", Open());
  calls("bob", Open());
  calls("ada", Deposit(0, "other step"));
  bank.Do("ada", Deposit(0, "end"));
  calls("ada", Deposit(0, "ask"));  // begins again
  calls("ada", Deposit(0, "empty key"));
  bank.Do("ada", Deposit(0, "empty key"));
  ASSERT_TRUE(Eventually([&] { return bureau_.asked() > 5; }));
  EXPECT_EQ(bureau_.key(5), bureau_.key(4)) << "an empty key names a step too";
}

// Whatever is durable when it dies, the answer is taken, and only one.
TEST_F(CallTest, KilledAtAnyCommitOneAnswerTakesEffect) {
  using Death = MortalCommitPoint::Death;
  const auto answer_at_once = [](ProcessRunner& processes) {
    processes.AnswerCalls<StringValue, Int64Value>(
        "bureau", {}, [](const OutsideCall&, const StringValue&, AnswerOf<Int64Value> done) {
          Int64Value answer;
          answer.set_value(5);
          done(answer);
        });
  };
  bool survived = false;
  for (int commits = 1; !survived; ++commits) {
    for (const Death death : {Death::kBefore, Death::kAfter}) {
      SCOPED_TRACE(::testing::Message() << "killed at commit " << commits
                                        << (death == Death::kAfter ? ", after it" : ""));
      const auto events = store::NewMemoryEventStore();
      const auto models = store::NewMemoryKeyValue();
      MortalCommitPoint mortal(*events, commits, death);
      {
        Bank bank(*events, *models, clock_, &mortal);
        answer_at_once(bank.processes());
        EXPECT_TRUE(bank.Try("ada", Open()).ok() || mortal.is_dead());
        EXPECT_TRUE(Eventually([&] { return mortal.is_dead() || (bank.Balance("ada") == 5 && IsDone(bank)); }));
        survived = !mortal.is_dead();
      }
      Bank bank(*events, *models, clock_);
      answer_at_once(bank.processes());
      bank.Do("ada", Open());
      EXPECT_TRUE(Eventually([&] { return bank.Balance("ada") == 5 && IsDone(bank); }));
      EXPECT_EQ(bank.Balance("ada"), 5) << testing::DataFault("the answer to a call took effect twice, or not at all");
    }
  }
}

}  // namespace
}  // namespace daybook::process
