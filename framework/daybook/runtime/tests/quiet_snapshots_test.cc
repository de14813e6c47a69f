// Snapshots of streams that have gone quiet, were evicted, or were cached at the stop.
#include "daybook/runtime/internal/quiet_snapshots.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/runtime/snapshot_policy.h"
#include "daybook/runtime/tests/account.h"
#include "daybook/runtime/tests/harness.h"
#include "daybook/testing/eventually.h"

namespace daybook::runtime {
namespace {

using internal::QuietSnapshots;

class QuietChoiceTest : public ::testing::Test {
 protected:
  internal::CachedState& Change(std::uint64_t events) {
    internal::CachedState& state = states_.emplace_back();
    state.ops = &ops_;
    state.state = ops_.NewState();
    state.revision = Revision(events);
    quiet_.Note(state, now_);
    return state;
  }
  std::int64_t TakenAfter(absl::Duration wait) {
    now_ += wait;
    quiet_.TakeQuiet(now_, /*durable_chunk=*/0);
    return std::ssize(std::exchange(quiet_.taken(), {}));
  }

  const internal::TypedOps<Account> ops_{SnapshotPolicy::Recommended(), {}};
  std::deque<internal::CachedState> states_;
  QuietSnapshots quiet_;
  absl::Duration now_;
};

TEST_F(QuietChoiceTest, ABusyStreamWaitsUntilItIsQuiet) {
  internal::CachedState& state = Change(4);
  EXPECT_EQ(TakenAfter(QuietSnapshots::kQuietPeriod / 2), 0);
  quiet_.Note(state, now_);
  EXPECT_EQ(TakenAfter(QuietSnapshots::kQuietPeriod / 2), 0);
  EXPECT_EQ(TakenAfter(QuietSnapshots::kQuietPeriod), 1);
  EXPECT_FALSE(quiet_.has_waiting());
}

TEST_F(QuietChoiceTest, ShortBrokenLargeAndUncommittedStatesAreLeftOut) {
  Change(3);
  Change(4).broken = true;
  Change(4).bytes = QuietSnapshots::kStateBytesMax + 1;
  internal::CachedState& uncommitted = Change(4);
  uncommitted.staged_in = 1;
  EXPECT_EQ(TakenAfter(QuietSnapshots::kQuietPeriod), 0);
  uncommitted.staged_in = 0;
  EXPECT_EQ(TakenAfter(QuietSnapshots::kQuietPeriod), 1);
}

TEST_F(QuietChoiceTest, EachTickHasABudgetThatEvictionsShare) {
  for (int i = 0; i < QuietSnapshots::kBudgetPerTick + 3; ++i) Change(4);
  EXPECT_EQ(TakenAfter(QuietSnapshots::kQuietPeriod), QuietSnapshots::kBudgetPerTick);
  quiet_.BeforeEviction(states_.back(), now_);
  EXPECT_EQ(TakenAfter(QuietSnapshots::kTick / 2), 0);
  EXPECT_EQ(TakenAfter(QuietSnapshots::kTick / 2), 2);
}

class QuietSnapshotsTest : public RuntimeTest {
 protected:
  void SetUp() override { Start(Options(), SnapshotPolicy::Recommended()); }

  void Start(const PartitionOptions& options, SnapshotPolicy policy) {
    accounts_.reset();
    partition_.reset();
    partition_ = Partition::Start(options, *store_).value();
    accounts_.emplace(*partition_, Executor<Account>::Options{.snapshots = std::move(policy)});
  }
  void Fill(std::string_view key, int events) {
    ASSERT_TRUE(Do(key, Open()).ok());
    for (int i = 1; i < events; ++i) ASSERT_TRUE(Do(key, Deposit(10)).ok());
  }
  std::uint64_t SnapshotOf(std::string_view key) {
    const auto row = store_->FindSnapshot(StreamId(Account::kCategory, key)).value();
    return row ? row->revision.value() : 0;
  }
};

TEST_F(QuietSnapshotsTest, AnIdlePartitionTakesThem) {
  Fill("short", 3);
  Fill("a", 4);
  clock_.Advance(QuietSnapshots::kQuietPeriod);
  EXPECT_TRUE(testing::Eventually([&] { return SnapshotOf("a") == 4; }));
  EXPECT_EQ(SnapshotOf("short"), 0U);
}

TEST_F(QuietSnapshotsTest, AnEvictedStateIsTaken) {
  PartitionOptions options = Options();
  options.state_cache_bytes_max = 1;
  Start(options, SnapshotPolicy::Recommended());
  Fill("a", 4);
  Fill("b", 1);
  EXPECT_TRUE(testing::Eventually([&] { return SnapshotOf("a") == 4; }));
}

TEST_F(QuietSnapshotsTest, AnOrderlyStopTakesThemAndTheNextStartUsesThem) {
  Fill("a", 5);
  Start(Options(), SnapshotPolicy::Recommended());
  EXPECT_EQ(SnapshotOf("a"), 5U);
  ASSERT_TRUE(Do("a", Deposit(1)).ok());
  EXPECT_EQ(Balance("a"), 41);
  EXPECT_EQ(partition_->stats().snapshots_ignored, 0U);
}

TEST_F(QuietSnapshotsTest, AStopWithoutGraceTakesNone) {
  Fill("a", 5);
  partition_->Stop(absl::ZeroDuration());
  Start(Options(), SnapshotPolicy::Recommended());
  EXPECT_EQ(SnapshotOf("a"), 0U);
}

TEST_F(QuietSnapshotsTest, AnExplicitPolicyIsObeyed) {
  for (const SnapshotPolicy& policy : {SnapshotPolicy::Never(), SnapshotPolicy::EveryEvents(100)}) {
    Start(Options(), policy);
    ASSERT_TRUE(Do("a", Open()).ok());
    for (int i = 0; i < 5; ++i) ASSERT_TRUE(Do("a", Deposit(10)).ok());
    partition_->Stop(absl::Minutes(1));
    EXPECT_EQ(SnapshotOf("a"), 0U);
  }
}

TEST_F(QuietSnapshotsTest, AStateInWhichUserCodeThrewIsNotTaken) {
  Fill("a", 4);
  pb::Deposit failing = Deposit(1000);
  failing.set_note("throw in evolve");
  ASSERT_FALSE(Do("a", failing).ok());
  Start(Options(), SnapshotPolicy::Recommended());
  EXPECT_EQ(SnapshotOf("a"), 0U);
  EXPECT_EQ(Balance("a"), 30);
}

}  // namespace
}  // namespace daybook::runtime
