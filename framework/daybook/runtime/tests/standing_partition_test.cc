#include "daybook/runtime/internal/standing_partition.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <thread>

#include "daybook/base/reason.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/store/memory/memory_event_store.h"

namespace daybook::runtime {
namespace {

class StandingPartitionTest : public ::testing::Test {
 protected:
  PartitionOptions Options() const { return {.queue_commands_max = 10, .clock = &clock_}; }
  void BeginTerm() {
    auto term = Partition::Start(Options(), *store_);
    ASSERT_TRUE(term.ok()) << term.status();
    const absl::Status begun = standing_.Begin(*std::move(term));
    ASSERT_TRUE(begun.ok()) << begun;
  }
  void Send(std::string name, Account::Command command, CommandOptions options = {}) {
    accounts_.Execute("1", std::move(command), std::move(options), answers_.Named(std::move(name)));
  }

  testing::FakeClock clock_{kStart};
  const std::unique_ptr<store::EventStore> store_ = store::NewMemoryEventStore();
  Answers answers_;
  StandingPartition standing_{Options(), *store_};
  Executor<Account> accounts_{standing_};
};

TEST_F(StandingPartitionTest, CommandsWaitBetweenTermsAndKeepTheirOrder) {
  Send("open", Open());
  Send("deposit", Deposit(5));
  EXPECT_EQ(answers_.size(), 0u);
  EXPECT_EQ(ReasonOf(standing_.health()), "NO_OWNER");
  BeginTerm();
  for (const auto& [name, outcome] : answers_.Wait(2)) EXPECT_EQ(outcome->result, Result::kCommitted) << name;
  EXPECT_TRUE(standing_.health().ok());
  standing_.End(absl::InfiniteDuration());
  Send("withdraw", Withdraw(5));
  EXPECT_EQ(answers_.size(), 2u);
  BeginTerm();
  EXPECT_EQ(answers_.Wait(3).back().second->revision, Revision(3));
}

TEST_F(StandingPartitionTest, ARefusalIsForThoseWhoWaitAndForLaterOnes) {
  Send("waits", Open());
  standing_.Refuse(WithReason(absl::UnavailableError("instance b2 decides"), "NOT_OWNER"));
  Send("later", Open());
  for (const auto& [name, outcome] : answers_.Wait(2)) EXPECT_EQ(ReasonOf(outcome.status()), "NOT_OWNER") << name;
  BeginTerm();
  Send("own", Open());
  EXPECT_TRUE(answers_.Wait(3).back().second.ok());
}

TEST_F(StandingPartitionTest, WaitingHasLimits) {
  Send("late", Open(), {.deadline = ToAbslTime(kStart) + absl::Seconds(1)});
  for (int i = 1; i < 10; ++i) Send("waits", Open());
  Send("too many", Open());
  EXPECT_EQ(ReasonOf(answers_.Wait(1).back().second.status()), "QUEUE_FULL");
  clock_.Advance(absl::Seconds(2));
  standing_.Expire();
  EXPECT_EQ(answers_.Wait(2).back().second.status().code(), absl::StatusCode::kDeadlineExceeded);
  standing_.Stop(absl::ZeroDuration());
  EXPECT_EQ(ReasonOf(answers_.Wait(11).back().second.status()), "STOPPING");
}

// Each command is answered once, whatever happens to the terms meanwhile.
TEST_F(StandingPartitionTest, TermsComeAndGoUnderLoad) {
  constexpr int kCommands = 2000;
  {
    const std::jthread sender([this] {
      for (int i = 0; i < kCommands; ++i) {
        EXPECT_TRUE(accounts_.ExecuteAndWait("1", i == 0 ? Account::Command(Open()) : Deposit(1), {}).ok());
      }
    });
    while (store_->DurableWatermark() < Position(kCommands)) {
      BeginTerm();
      std::this_thread::yield();
      standing_.End(absl::InfiniteDuration());
    }
    BeginTerm();
  }
  EXPECT_EQ(store_->DurableWatermark(), Position(kCommands));
}

}  // namespace
}  // namespace daybook::runtime
