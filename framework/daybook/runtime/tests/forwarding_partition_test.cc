#include "daybook/runtime/internal/forwarding_partition.h"

#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "daybook/base/reason.h"
#include "daybook/core/uuid.h"
#include "daybook/runtime/internal/remote_partition.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/memory/memory_event_store.h"
#include "daybook/testing/eventually.h"

namespace daybook::runtime {
namespace {

Leader LeaderNumber(std::uint8_t number) {
  Leader leader;
  leader.term = Uuid::FromBytes(std::string(16, static_cast<char>(number))).value();
  leader.address = "b" + std::to_string(number);
  return leader;
}

// Instances that take commands and do not answer before they are told to.
class Others final : public SharedPartition, public CommandTransport {
 public:
  Leader leader() const override {
    absl::MutexLock lock(&mu_);
    return std::this_thread::get_id() == test_ ? seen_by_test_ : leader_;
  }
  std::uint64_t RequestBarrier() override { return 0; }
  bool HasReachedBarrier(std::uint64_t) const override { return true; }
  void Execute(const std::string& address, CommandMessage command, OutcomeHandler done) override {
    absl::MutexLock lock(&mu_);
    sent_.append(address).append(command.options.actor).append(" ");
    open_.push_back({std::move(command.options), std::move(done)});
  }

  void SetLeader(const Leader& leader, const Leader& seen_by_test) {
    absl::MutexLock lock(&mu_);
    leader_ = leader;
    seen_by_test_ = seen_by_test;
  }
  // The addresses to which commands went, each followed by the actor.
  std::string sent() const {
    absl::MutexLock lock(&mu_);
    return sent_;
  }
  void BreakLinks() { AnswerAll(WithReason(absl::UnavailableError("the test ends"), "LINK_BROKEN")); }
  void AnswerAll(const absl::StatusOr<CommandOutcome>& outcome) {
    for (Call& call : TakeOpen()) call.done(outcome);
  }
  // Lets `leader` answer. Each command is taken to be `command`, on the account 1.
  void PassAllTo(Executor<Account>& leader, const Account::Command& command) {
    for (Call& call : TakeOpen()) call.done(leader.ExecuteAndWait("1", command, std::move(call.options)));
  }

 private:
  struct Call {
    CommandOptions options;
    OutcomeHandler done;
  };

  std::vector<Call> TakeOpen() {
    absl::MutexLock lock(&mu_);
    return std::exchange(open_, {});
  }

  const std::thread::id test_ = std::this_thread::get_id();
  mutable absl::Mutex mu_;
  Leader leader_ ABSL_GUARDED_BY(mu_);
  Leader seen_by_test_ ABSL_GUARDED_BY(mu_);
  std::string sent_ ABSL_GUARDED_BY(mu_);
  std::vector<Call> open_ ABSL_GUARDED_BY(mu_);
};

class ForwardingPartitionTest : public ::testing::Test {
 protected:
  void TearDown() override {
    partition_.Stop(absl::ZeroDuration());
    others_.BreakLinks();
  }
  void Send(std::string name, CommandOptions options = {}) {
    accounts_.Execute("1", Open(), std::move(options), answers_.Named(std::move(name)));
  }

  testing::FakeClock clock_{kStart};
  const std::unique_ptr<store::EventStore> store_ = store::NewMemoryEventStore();
  Answers answers_;
  Others others_;
  StandingPartition here_{{.clock = &clock_}, *store_};
  ForwardingPartition partition_{here_, others_, others_};
  Executor<Account> accounts_{partition_};
};

TEST_F(ForwardingPartitionTest, ADeadlineEndsTheWaitForASilentLeader) {
  others_.SetLeader(LeaderNumber(1), LeaderNumber(1));
  Send("has time");
  Send("late", {.deadline = ToAbslTime(kStart) + absl::Seconds(1)});
  clock_.Advance(absl::Seconds(2));
  const auto answered = answers_.Wait(1);
  EXPECT_EQ(answered.front().first, "late");
  EXPECT_EQ(ReasonOf(answered.front().second.status()), "OUTCOME_UNKNOWN");
  EXPECT_EQ(others_.sent(), "b1 b1 ");
}

TEST_F(ForwardingPartitionTest, WhatAFormerLeaderHasGoesToTheNextOne) {
  others_.SetLeader(LeaderNumber(1), LeaderNumber(1));
  Send("before");
  others_.SetLeader(LeaderNumber(2), LeaderNumber(1));
  EXPECT_TRUE(testing::Eventually([&] { return others_.sent() == "b1 b2 "; })) << others_.sent();
  // This thread has not heard of the new leader yet.
  Send("after");
  EXPECT_TRUE(testing::Eventually([&] { return others_.sent() == "b1 b2 b1 b2 "; })) << others_.sent();
}

bool AnyRevision(Revision) { return true; }

TEST_F(ForwardingPartitionTest, NoCommandOvertakesOneWhoseConditionIsAskedAgain) {
  others_.SetLeader(LeaderNumber(1), LeaderNumber(1));
  Send("first", {.actor = "A", .admits = AnyRevision});
  Send("second", {.actor = "B"});
  Send("third", {.actor = "C", .admits = AnyRevision});
  Send("fourth", {.actor = "D"});
  accounts_.Execute("2", Open(), {.actor = "X"}, answers_.Named("another aggregate"));
  ASSERT_EQ(others_.sent(), "b1A b1X ");
  const auto comes_to = [&](const char* sent) { return testing::Eventually([&] { return others_.sent() == sent; }); };
  others_.AnswerAll(WithReason(absl::AbortedError("the copy was behind"), "REVISION_MISMATCH"));
  ASSERT_TRUE(comes_to("b1A b1X b1A ")) << others_.sent();
  others_.AnswerAll(CommandOutcome());
  ASSERT_TRUE(comes_to("b1A b1X b1A b1B b1C ")) << others_.sent();
  others_.AnswerAll(CommandOutcome());
  ASSERT_TRUE(comes_to("b1A b1X b1A b1B b1C b1D ")) << others_.sent();
}

TEST_F(ForwardingPartitionTest, ACommandThatWaitsItsTurnIsAnsweredAtItsDeadlineOrAtTheStop) {
  others_.SetLeader(LeaderNumber(1), LeaderNumber(1));
  Send("first", {.admits = AnyRevision});
  Send("late", {.deadline = ToAbslTime(kStart) + absl::Seconds(1)});
  Send("has time");
  clock_.Advance(absl::Seconds(2));
  EXPECT_TRUE(absl::IsDeadlineExceeded(answers_.Wait(1).front().second.status()));
  partition_.Stop(absl::ZeroDuration());
  EXPECT_EQ(ReasonOf(answers_.Wait(3).back().second.status()), "STOPPING");
}

// The health check lags behind the leader, so a command can still be sent to one that accepts none.
class RemotePartitionTest : public ForwardingPartitionTest {
 protected:
  void TearDown() override {
    remote_->Stop(absl::ZeroDuration());
    ForwardingPartitionTest::TearDown();
  }
  void SendAndFail(const char* reason) {
    remote_accounts_.Execute("1", Open(), {}, answers_.Named("open"));
    ASSERT_TRUE(testing::Eventually([&] { return others_.sent() == "b1 "; }));
    is_away_ = true;
    others_.AnswerAll(WithReason(absl::UnavailableError("the attempt failed"), reason));
  }
  // Lets the deadline pass once the command has been refused or retried.
  absl::Status Response() {
    EXPECT_TRUE(testing::Eventually([&] { return remote_->stats().queue_commands == 0 || others_.sent() != "b1 "; }));
    clock_.Advance(absl::Minutes(1));
    return answers_.Wait(1).front().second.status();
  }

  std::atomic<bool> is_away_ = false;
  const std::unique_ptr<Partition> remote_ = NewRemotePartition(
      {.clock = &clock_},
      {"b1", [this] { return is_away_ ? WithReason(absl::UnavailableError("away"), "AWAY") : absl::OkStatus(); }},
      *store_, others_);
  Executor<Account> remote_accounts_{*remote_};
};

TEST_F(RemotePartitionTest, ARefusedCommandIsNotRetriedOnceTheLeaderIsKnownToBeAway) {
  SendAndFail("COMMAND_SERVICE_AWAY");
  EXPECT_EQ(ReasonOf(Response()), "AWAY");
  EXPECT_EQ(others_.sent(), "b1 ");
}

TEST_F(RemotePartitionTest, ACommandThatMayHaveBeenExecutedIsRetriedUntilItsDeadline) {
  SendAndFail("LINK_BROKEN");
  EXPECT_EQ(ReasonOf(Response()), "OUTCOME_UNKNOWN");
}

// The leader decides on the store that is also this instance's copy. The command is a deposit with a fixed id.
class ForwardedGuardTest : public ForwardingPartitionTest {
 protected:
  void SetUp() override {
    auto term = Partition::Start({.clock = &clock_}, *store_);
    ASSERT_TRUE(term.ok()) << term.status();
    ASSERT_TRUE(here_.Begin(*std::move(term)).ok());
    others_.SetLeader(LeaderNumber(1), LeaderNumber(1));
  }

  void OpenAtLeader() { ASSERT_TRUE(leader_.ExecuteAndWait("1", Open("ada"), {}).ok()); }
  void DepositAtLeader() { ASSERT_TRUE(leader_.ExecuteAndWait("1", Deposit(5), {.id = IdOf(1)}).ok()); }
  void SendDeposit(bool (*admits)(const pb::AccountState&), std::optional<CommandId> private_id = {}) {
    const auto guard = [admits](const pb::AccountState& state) {
      return admits(state) ? absl::OkStatus() : absl::PermissionDeniedError("not yours");
    };
    accounts_.ExecuteGuarded("1", Deposit(5), {.id = IdOf(1), .private_id = private_id}, guard,
                             answers_.Named("deposit"));
  }
  Outcome AwaitAnswer() {
    const auto is_answered = [&] {
      others_.PassAllTo(leader_, Deposit(5));
      return answers_.size() > 0;
    };
    if (!testing::Eventually(is_answered)) return absl::InternalError("not answered");
    return answers_.Wait(1).front().second;
  }

  Executor<Account> leader_{here_};
};

bool IsAdas(const pb::AccountState& state) { return state.owner() == "ada"; }
bool IsEves(const pb::AccountState& state) { return state.owner() == "eve"; }
bool IsEmpty(const pb::AccountState& state) { return state.balance() == 0; }

TEST_F(ForwardedGuardTest, ABrokenLinkDoesNotGiveAnEarlierOutcomeToWhomTheGuardRefuses) {
  OpenAtLeader();
  DepositAtLeader();
  SendDeposit(IsEves);
  others_.BreakLinks();
  EXPECT_EQ(AwaitAnswer().status(), absl::PermissionDeniedError("not yours"));
}

TEST_F(ForwardedGuardTest, ANewLeaderDoesNotGiveAnEarlierOutcomeToWhomTheGuardRefuses) {
  OpenAtLeader();
  DepositAtLeader();
  SendDeposit(IsEves);
  others_.SetLeader(LeaderNumber(2), LeaderNumber(2));
  ASSERT_TRUE(testing::Eventually([&] { return others_.sent() == "b1 b2 "; })) << others_.sent();
  EXPECT_EQ(AwaitAnswer().status(), absl::PermissionDeniedError("not yours"));
}

TEST_F(ForwardedGuardTest, ASenderGetsTheOutcomeOfItsPrivateIdAlthoughTheGuardRefuses) {
  OpenAtLeader();
  DepositAtLeader();
  SendDeposit(IsEves, IdOf(1));
  const Outcome outcome = AwaitAnswer();
  ASSERT_TRUE(outcome.ok()) << outcome.status();
  EXPECT_TRUE(outcome->duplicate);
}

TEST_F(ForwardedGuardTest, APrivateIdDoesNotGetANewCommandPastTheGuard) {
  OpenAtLeader();
  SendDeposit(IsEves, IdOf(1));
  EXPECT_EQ(AwaitAnswer().status(), absl::PermissionDeniedError("not yours"));
  EXPECT_EQ(leader_.Load("1")->revision, Revision(1));
}

TEST_F(ForwardedGuardTest, ACopyThatIsBehindDoesNotRefuseARepeatedCommand) {
  SendDeposit(IsAdas);  // the copy does not have the account yet
  OpenAtLeader();
  DepositAtLeader();
  const Outcome outcome = AwaitAnswer();
  ASSERT_TRUE(outcome.ok()) << outcome.status();
  EXPECT_TRUE(outcome->duplicate);
}

TEST_F(ForwardedGuardTest, WhoTakesOverDoesNotRefuseACommandBecauseOfItsOwnEffect) {
  OpenAtLeader();
  SendDeposit(IsEmpty);
  DepositAtLeader();  // which then dies without an answer
  Leader here = LeaderNumber(2);
  here.is_here = true;
  others_.SetLeader(here, here);
  ASSERT_TRUE(testing::Eventually([&] { return answers_.size() > 0 || others_.sent() != "b1 "; }));
  const Outcome outcome = AwaitAnswer();
  ASSERT_TRUE(outcome.ok()) << outcome.status();
  EXPECT_EQ(outcome->revision, Revision(2));
  EXPECT_FALSE(outcome->duplicate);
}

}  // namespace
}  // namespace daybook::runtime
