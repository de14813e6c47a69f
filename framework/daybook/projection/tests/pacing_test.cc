// Projections that pause between their writes.
#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "absl/time/time.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/projection/internal/follower.h"
#include "daybook/projection/projector.h"
#include "daybook/projection/tests/account_log.h"
#include "daybook/projection/tests/failing_key_value.h"
#include "daybook/store/key_value.h"
#include "daybook/store/memory/memory_key_value.h"
#include "daybook/testing/eventually.h"

namespace daybook::projection {
namespace {

struct HourlyTally : Tally {
  static constexpr absl::Duration kWriteInterval = absl::Hours(1);
};

class SilentFollower final : public RowFollower {
 public:
  bool IsPutOnce(std::string_view /*key*/) const override { return false; }
  void OnRow(std::string_view /*key*/, const std::string* /*value*/) override {}
  void OnShown(const LogPlace& /*place*/) override {}
  void OnStored(const LogPlace& /*place*/) override {}
};

class PacingTest : public ::testing::Test {
 protected:
  PacingTest() {
    counting_.BeforeWrite([this] { ++writes_; });
  }

  template <class P>
  void Add(std::size_t batch_events_max = 1024) {
    ProjectorOptions options;
    options.batch_events_max = batch_events_max;
    runner_ = std::make_unique<ProjectionRunner>(log_.store(), counting_, options);
    ASSERT_TRUE((runner_->Add<P, Account>()).ok());
  }
  void Deposit(int times) {
    for (int i = 0; i < times; ++i) log_.Append("a", {Deposited(1)});
  }
  // Polls, because a waiter would end the pause.
  bool CatchesUp() {
    return testing::Eventually([this] { return runner_->Status().front().position == log_.end(); }, kLimit);
  }

  AccountLog log_;
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  FailingKeyValue counting_{*models_};
  std::atomic<int> writes_ = 0;
  std::unique_ptr<ProjectionRunner> runner_;
};

TEST_F(PacingTest, EventsCollectUntilSomebodyWaits) {
  Add<HourlyTally>();
  runner_->Start();
  Deposit(1);
  ASSERT_TRUE(CatchesUp());
  Deposit(100);
  ASSERT_TRUE(runner_->WaitUntil(Tally::kName, log_.end(), kLimit).ok());
  EXPECT_EQ(writes_, 2);
  EXPECT_EQ(RowOf(*models_, Tally::kName, "sum"), "101");
}

TEST_F(PacingTest, ABacklogIsAppliedWithoutAPause) {
  Deposit(100);
  Add<HourlyTally>(7);
  runner_->Start();
  EXPECT_TRUE(CatchesUp());
}

TEST_F(PacingTest, APauseEndsByItself) {
  Add<Tally>();
  runner_->Start();
  for (int i = 0; i < 3; ++i) {
    Deposit(1);
    ASSERT_TRUE(CatchesUp());
  }
}

TEST_F(PacingTest, AStopEndsThePause) {
  Add<HourlyTally>();
  runner_->Start();
  Deposit(1);
  ASSERT_TRUE(CatchesUp());
  Deposit(5);
  runner_->Stop();
  EXPECT_EQ(RowOf(*models_, Tally::kName, "sum"), "6");
}

TEST_F(PacingTest, AFollowedProjectionStoresItsRowsBeforeItPauses) {
  Add<HourlyTally>();
  ASSERT_TRUE(runner_->Follow(Tally::kName, std::make_shared<SilentFollower>()).ok());
  Deposit(3);
  runner_->Start();
  ASSERT_TRUE(CatchesUp());
  Deposit(100);
  ASSERT_TRUE(runner_->WaitUntil(Tally::kName, log_.end(), kLimit).ok());
  EXPECT_EQ(writes_, 2);
}

}  // namespace
}  // namespace daybook::projection
