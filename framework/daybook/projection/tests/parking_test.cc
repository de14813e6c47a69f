// Events that a projection cannot apply, and what waits behind them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "daybook/base/reason.h"
#include "daybook/projection/tests/failing_key_value.h"
#include "daybook/projection/tests/picky.h"
#include "daybook/testing/internal/data_fault.h"

namespace daybook::projection {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct ByNobody : Picky {
  static constexpr std::string_view kName = "by_nobody.v1";
  static std::string ParkingKey(const StreamId&) { return ""; }
};
struct TogetherByLetter : Picky {
  static constexpr std::string_view kName = "by_letter.v1";
  static std::string ParkingKey(const StreamId& stream) { return std::string(stream.key().substr(0, 1)); }
};
struct WithTags : Picky {
  static constexpr std::string_view kName = "with_tags.v1";
  using Picky::On;
  static void On(const Recorded<pb::Tagged>&, ViewWriter&) {}
};

class ParkingTest : public ::testing::Test {
 protected:
  ParkingTest() {
    log_.Append("a", {Opened("Ann")});
    log_.Append("b", {Opened("Bob")});
    bad_ = log_.Append("a", {Deposited(1), Deposited(2, "bad")});
    log_.Append("b", {Deposited(3)});
    behind_ = log_.Append("a", {Withdrawn(1)});
    log_.Append("b", {Withdrawn(2)});
  }

  std::unique_ptr<ProjectionRunner> Start(store::KeyValue& models, ProjectorOptions options = {}) {
    auto runner = std::make_unique<ProjectionRunner>(log_.store(), models, std::move(options));
    EXPECT_TRUE((runner->Add<Picky, Account>()).ok());
    EXPECT_TRUE((runner->Add<PickyBalance, Account>()).ok());
    runner->Start();
    return runner;
  }
  std::unique_ptr<ProjectionRunner> Start() { return Start(*models_); }

  std::map<std::string, std::map<std::string, std::string>> Tables(store::KeyValue& models) {
    return {{"picky.v1", Dump(models, "picky.v1")}, {"picky_balance.v1", Dump(models, "picky_balance.v1")}};
  }
  // What there is if nothing was ever refused.
  auto Undisturbed() {
    const bool refused = refuses_bad.exchange(false);
    const auto models = store::NewMemoryKeyValue();
    RunTo(*Start(*models), log_.end());
    refuses_bad = refused;
    return Tables(*models);
  }

  const RefusesBad refuses_;
  AccountLog log_;
  Position bad_;
  Position behind_;
  const std::unique_ptr<store::KeyValue> models_ = store::NewMemoryKeyValue();
};

TEST_F(ParkingTest, AKeyIsParkedFromTheFailingCommandOnAndOthersContinue) {
  const auto runner = Start();
  RunTo(*runner, log_.end());
  EXPECT_EQ(RowOf(*models_, "picky.v1", "a"), "o") << "nothing of the failing command is shown";
  EXPECT_EQ(RowOf(*models_, "picky.v1", "b"), "o+3-2");
  EXPECT_EQ(RowOf(*models_, "picky_balance.v1", "b"), "1");
  for (const ProjectionStatus& status : runner->Status()) {
    EXPECT_EQ(status.position, log_.end());
    EXPECT_EQ(status.parked.events, 3u);
    EXPECT_EQ(status.parked.keys, 1u);
    EXPECT_TRUE(status.error.ok()) << status.error;
  }
  const ParkedKey parked = runner->Parked("picky.v1")->front();
  EXPECT_EQ(parked.key, "account/a");
  EXPECT_EQ(parked.first, Position(3));
  EXPECT_THAT(parked.why, AllOf(HasSubstr("position 4"), HasSubstr("account/a"), HasSubstr("the note is bad")));
  EXPECT_TRUE(runner->IsParked("picky.v1", "a"));
  EXPECT_FALSE(runner->IsParked("picky.v1", "b"));
  EXPECT_TRUE(runner->Readiness().ok()) << runner->Readiness();
}

TEST_F(ParkingTest, AWaitForAParkedCommandNeverSucceeds) {
  const auto runner = Start();
  RunTo(*runner, log_.end());
  for (const Position position : {bad_, behind_}) {
    EXPECT_EQ(ReasonOf(runner->WaitUntil("picky.v1", position, kLimit)), "CHANGES_PARKED");
    EXPECT_THAT(runner->Pending(kPicky, position), ElementsAre("picky.v1", "picky_balance.v1"));
  }
  EXPECT_TRUE(runner->WaitUntil(kPicky, log_.end(), kLimit).ok());
  // One that waits already when the event comes.
  const Position next(log_.end().value() + 1);
  absl::Notification answered;
  runner->WhenReached(kPicky, next, kLimit, [&](const absl::Status& status) {
    EXPECT_EQ(ReasonOf(status), "CHANGES_PARKED") << status;
    answered.Notify();
  });
  EXPECT_EQ(log_.Append("a", {Deposited(1)}), next);
  answered.WaitForNotification();
}

TEST_F(ParkingTest, ParkedEventsAreAppliedInOrderOnRequest) {
  const auto runner = Start();
  RunTo(*runner, log_.end());
  const absl::StatusOr<Unparked> again = ReleaseAndWait(*runner, "picky.v1", Unpark::kRetry);
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->parked, 3u);
  EXPECT_THAT(again->why, HasSubstr("the note is bad"));
  refuses_bad = false;
  EXPECT_EQ(ReasonOf(ReleaseAndWait(*runner, "picky.v1", Unpark::kRetry, "account/b").status()), "NOTHING_PARKED");
  for (const std::string& name : kPicky) {
    EXPECT_EQ(ReleaseAndWait(*runner, name, Unpark::kRetry, "account/a")->applied, 3u);
    EXPECT_EQ(runner->ParkedEvents(name), 0u);
    EXPECT_EQ(ReasonOf(ReleaseAndWait(*runner, name, Unpark::kRetry).status()), "NOTHING_PARKED");
  }
  EXPECT_TRUE(runner->WaitUntil(kPicky, behind_, kLimit).ok());
  EXPECT_EQ(RowOf(*models_, "picky.v1", "a"), "o+1+2-1");
  EXPECT_EQ(Tables(*models_), Undisturbed());
}

TEST_F(ParkingTest, TheNextStartTriesThemAgain) {
  RunTo(*Start(), log_.end());
  log_.Append("a", {Deposited(9)});
  RunTo(*Start(), log_.end());
  EXPECT_EQ(RowOf(*models_, "picky.v1", "a"), "o");
  refuses_bad = false;
  const auto runner = Start();
  ASSERT_TRUE(runner->WaitUntil(kPicky, log_.Append("b", {Deposited(1)}), kLimit).ok());
  EXPECT_EQ(Tables(*models_), Undisturbed());
}

TEST_F(ParkingTest, AFailingCommandCanBeSkippedOrAllOfItsKeyDropped) {
  const auto runner = Start();
  RunTo(*runner, log_.end());
  const Unparked skipped = *ReleaseAndWait(*runner, "picky.v1", Unpark::kSkip);
  EXPECT_EQ(skipped.dropped, 2u);
  EXPECT_EQ(skipped.applied, 1u);
  EXPECT_EQ(RowOf(*models_, "picky.v1", "a"), "o-1");
  EXPECT_EQ(ReleaseAndWait(*runner, "picky_balance.v1", Unpark::kDrop)->dropped, 3u);
  ASSERT_TRUE(runner->WaitUntil(kPicky, log_.Append("a", {Deposited(7)}), kLimit).ok());
  EXPECT_EQ(RowOf(*models_, "picky.v1", "a"), "o-1+7");
  EXPECT_EQ(RowOf(*models_, "picky_balance.v1", "a"), "7") << "the state lacks what was dropped";
}

TEST_F(ParkingTest, WhereThereIsNoRoomItStopsUntilThereIs) {
  ProjectorOptions options;
  options.parked_events_max = 3;
  const auto runner = Start(*models_, options);
  RunTo(*runner, log_.end());
  const Position first = log_.Append("b", {Deposited(5)});
  log_.Append("a", {Deposited(6)});
  EXPECT_EQ(ReasonOf(runner->WaitUntil("picky.v1", log_.end(), kLimit)), "PROJECTION_STOPPED");
  EXPECT_TRUE(runner->WaitUntil("picky.v1", first, kLimit).ok()) << "what came before is committed";
  EXPECT_THAT(std::string(runner->Readiness().message()), AllOf(HasSubstr("PARKED_EVENTS_FULL"), HasSubstr("daybook")));
  refuses_bad = false;
  for (const std::string& name : kPicky) {
    EXPECT_EQ(ReasonOf(runner->WaitUntil(name, log_.end(), kLimit)), "PROJECTION_STOPPED");
    EXPECT_EQ(ReleaseAndWait(*runner, name, Unpark::kRetry)->applied, 3u);
  }
  // It goes on by itself; until then, a wait says that it has stopped.
  while (!runner->Readiness().ok()) std::this_thread::yield();
  EXPECT_TRUE(runner->WaitUntil(kPicky, log_.end(), kLimit).ok());
  EXPECT_FALSE(runner->AnyStopped());
  EXPECT_EQ(Tables(*models_), Undisturbed());
}

TEST_F(ParkingTest, StreamsThatShareAKeyWaitTogether) {
  log_.Append("ax", {Opened("Axel")});
  ProjectionRunner runner(log_.store(), *models_, {});
  ASSERT_TRUE((runner.Add<TogetherByLetter, Account>()).ok());
  runner.Start();
  RunTo(runner, log_.end());
  EXPECT_EQ(runner.Parked("by_letter.v1")->front().events, 4u);
  EXPECT_TRUE(runner.IsParked("by_letter.v1", "ax"));
  refuses_bad = false;
  EXPECT_EQ(ReleaseAndWait(runner, "by_letter.v1", Unpark::kRetry)->applied, 4u);
  EXPECT_EQ(RowOf(*models_, "by_letter.v1", "ax"), "o");
}

TEST_F(ParkingTest, OneWithoutKeysStops) {
  ProjectionRunner runner(log_.store(), *models_, {});
  ASSERT_TRUE((runner.Add<ByNobody, Account>()).ok());
  ASSERT_TRUE((runner.Add<WithTags, Account, Tagging>()).ok()) << "its rows may be shared by streams";
  runner.Start();
  for (const std::string& name : runner.Names()) {
    EXPECT_EQ(ReasonOf(runner.WaitUntil(name, log_.end(), kLimit)), "PROJECTION_STOPPED") << name;
    EXPECT_EQ(runner.ParkedEvents(name), 0u);
  }
}

// Crashes at every write there is, while events are parked, waited with and released.
TEST_F(ParkingTest, ACrashAtAnyWriteLosesAndRepeatsNothing) {
  using Crash = FailingKeyValue::Crash;
  const auto expected = Undisturbed();
  ProjectorOptions small;
  small.batch_events_max = 2;
  int crashes = 0;
  for (const Crash how : {Crash::kBeforeApplying, Crash::kAfterApplying}) {
    for (int write = 1;; ++write) {
      SCOPED_TRACE(::testing::Message() << "write " << write << (how == Crash::kAfterApplying ? ", after it" : ""));
      const auto models = store::NewMemoryKeyValue();
      FailingKeyValue failing(*models);
      failing.CrashAt(write, how);
      refuses_bad = true;
      {
        const auto runner = Start(failing, small);
        for (const std::string& name : kPicky) runner->WaitUntil(name, log_.end(), kLimit).IgnoreError();
        refuses_bad = false;
        for (const std::string& name : kPicky) ReleaseAndWait(*runner, name, Unpark::kRetry).status().IgnoreError();
      }
      if (!failing.crashed()) break;
      ++crashes;
      const auto runner = Start(*models);
      ASSERT_TRUE(runner->WaitUntil(kPicky, log_.end(), kLimit).ok());
      while (runner->ParkedEvents("picky.v1") + runner->ParkedEvents("picky_balance.v1") > 0) std::this_thread::yield();
      EXPECT_EQ(Tables(*models), expected) << testing::DataFault("a read model is not that of a full replay");
    }
  }
  EXPECT_GT(crashes, 20);
}

}  // namespace
}  // namespace daybook::projection
