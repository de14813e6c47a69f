#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/row_digest.h"
#include "daybook/projection/tests/picky.h"
#include "daybook/testing/eventually.h"

namespace daybook::projection::replaying {
namespace {

using internal::Rebuilds;
using Verdict = internal::ReplayResult::Verdict;

// A total of all accounts. The variables stand for the code of a release.
struct Total {
  static constexpr std::string_view kName = "total.v1";
  static inline std::atomic<int> factor = 1;
  static inline std::atomic<int> calls = 0;

  static void On(const Recorded<pb::Opened>& /*opened*/, ViewWriter& /*out*/) {}
  static void On(const Recorded<pb::Withdrawn>& /*withdrawn*/, ViewWriter& /*out*/) {}
  static void On(const Recorded<pb::Deposited>& deposit, ViewWriter& out) {
    ++calls;
    out.Put("all", std::to_string(std::stoll(out.Get("all").value_or("0")) + factor * deposit.event.amount()));
    if (refuses_bad && deposit.event.note() == "bad") out.Fail("the note is bad");
  }
};

class ReplayTest : public ::testing::Test, RefusesBad {
 protected:
  ReplayTest() {
    Total::factor = 1;
    for (const char* const key : {"a", "b", "c", "d"}) first_.Append(key, {Deposited(1)});
    second_.Append("e", {Deposited(6)});
    Start();
  }

  void Start() {
    runner_.reset();
    runner_ = std::make_unique<ProjectionRunner>(logs_, *models_, ProjectorOptions{.batch_events_max = 1});
    EXPECT_EQ((runner_->Add<Total, Account>()), absl::OkStatus());
    runner_->Start();
    CatchUp();
    Total::calls = 0;
  }
  void CatchUp() {
    const LogPlaces ends = {{PartitionId(0), logs_[0]->DurableWatermark()},
                            {PartitionId(1), logs_[1]->DurableWatermark()}};
    EXPECT_EQ(runner_->CatchUp(ends, kLimit), absl::OkStatus());
  }
  Rebuilds& rebuilds() { return Rebuilds::Of(*runner_); }
  Verdict Compare(const std::string& program = "new") {
    absl::StatusOr<internal::ReplayResult> result;
    EXPECT_TRUE(testing::Eventually(
        [&] { return (result = rebuilds().CompareWithReplay(Total::kName, {program, [] {}}, {})).ok(); }));
    return result.value().verdict;
  }
  void StopAfterThreeEvents() {
    std::stop_source stop;
    const auto pause = [&] { Total::calls == 2 && stop.request_stop(); };
    EXPECT_TRUE(
        absl::IsCancelled(rebuilds().CompareWithReplay(Total::kName, {"new", pause}, stop.get_token()).status()));
  }
  std::string Read() { return runner_->Model(Total::kName)->Get("all").value_or("refused").value_or(""); }

  AccountLog first_;
  AccountLog second_;
  const std::vector<store::EventStore*> logs_ = {&first_.store(), &second_.store()};
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
  std::unique_ptr<ProjectionRunner> runner_;
};

TEST_F(ReplayTest, EqualRowsStayAlthoughEventsArriveMeanwhile) {
  Start();
  const auto append = [&] {
    first_.Append("a", {Deposited(1)});
    CatchUp();
  };
  EXPECT_EQ(rebuilds().CompareWithReplay(Total::kName, {"new", append}, {}).value().verdict, Verdict::kSame);
  EXPECT_EQ(runner_->Model(Total::kName)->Generation(), 0U);
  EXPECT_EQ(rebuilds().CheckNoSpareTable(), absl::OkStatus());
}

TEST_F(ReplayTest, WrongRowsAreReplacedByTheReplayedOnes) {
  Total::factor = 2;
  Start();
  EXPECT_EQ(Compare(), Verdict::kWrong);
  EXPECT_NE(Read(), "10");
  EXPECT_TRUE(testing::Eventually([&] { return Read() == "20"; }));
  EXPECT_EQ(Total::calls, 5);
  Total::factor = 3;  // as in a projection that is not deterministic
  EXPECT_EQ(Compare(), Verdict::kSame);
}

TEST_F(ReplayTest, OnlyTheSameBuildContinuesAfterARestart) {
  for (const std::string program : {"new", "newer"}) {
    Start();
    StopAfterThreeEvents();
    Start();
    EXPECT_FALSE(rebuilds().CheckNoSpareTable().ok());
    EXPECT_EQ(Compare(program), Verdict::kSame);
    EXPECT_EQ(Total::calls, program == "new" ? 2 : 5);
  }
}

TEST_F(ReplayTest, ARequestedRebuildEndsIt) {
  Start();
  const auto request = [&] {
    EXPECT_EQ(rebuilds().Request(Total::kName, Rebuilds::OldRows::kServed), absl::OkStatus());
  };
  EXPECT_TRUE(absl::IsCancelled(rebuilds().CompareWithReplay(Total::kName, {"new", request}, {}).status()));
  EXPECT_TRUE(testing::Eventually([&] { return runner_->Model(Total::kName)->Generation() != 0; }));
  EXPECT_EQ(Read(), "10");
}

TEST_F(ReplayTest, ItYieldsToASweepOnlyOnce) {
  Start();
  const internal::ReplayOptions options = {"new", [&] { rebuilds().YieldToSweep(); }};
  EXPECT_TRUE(absl::IsCancelled(rebuilds().CompareWithReplay(Total::kName, options, {}).status()));
  EXPECT_EQ(rebuilds().CheckNoSpareTable(), absl::OkStatus());
  EXPECT_EQ(rebuilds().CompareWithReplay(Total::kName, options, {}).value().verdict, Verdict::kSame);
}

TEST_F(ReplayTest, ParkedAndSkippedEventsAreNoDifference) {
  first_.Append("a", {Deposited(100, "bad")});
  first_.Append("a", {Deposited(1)});
  Start();
  EXPECT_EQ(Compare(), Verdict::kSame);
  ASSERT_TRUE(ReleaseAndWait(*runner_, Total::kName, Unpark::kSkip).ok());
  EXPECT_EQ(Compare(), Verdict::kUnknown);
  EXPECT_EQ(Read(), "11");
}

TEST_F(ReplayTest, AnAppliedEventThatNowFailsIsADifference) {
  refuses_bad = false;
  first_.Append("a", {Deposited(100, "bad")});
  CatchUp();
  refuses_bad = true;
  Start();
  EXPECT_EQ(Compare(), Verdict::kWrong);
  EXPECT_TRUE(testing::Eventually([&] { return Read() == "10" && runner_->ParkedEvents(Total::kName) == 1; }));
}

TEST(RowDigestTest, OnlyTheOrderOfFieldsAndMapEntriesIsIgnored) {
  const auto digest = [](const std::string& value) { return internal::DigestOfRow("key", value); };
  const std::string one = "\x1a\x05\x0a\x01k\x10\x01";
  const std::string other = "\x1a\x05\x0a\x01l\x10\x02";
  EXPECT_EQ(digest(one + other + "\x08\x07"), digest("\x08\x07" + other + one));
  EXPECT_NE(digest(one + other), digest("\x1a\x05\x0a\x01k\x10\x02\x1a\x05\x0a\x01l\x10\x01"));
  EXPECT_NE(digest("\x0a\x01k\x0a\x01l"), digest("\x0a\x01l\x0a\x01k"));
  EXPECT_NE(digest("12"), digest("21"));
}

}  // namespace
}  // namespace daybook::projection::replaying
