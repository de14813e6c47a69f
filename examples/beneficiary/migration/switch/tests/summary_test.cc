#include "beneficiary/migration/switch/summary.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "daybook/testing/fake_clock.h"

namespace beneficiary::switching {
namespace {

using ::testing::HasSubstr;
using State = Summary::State;

class SummaryTest : public ::testing::Test {
 protected:
  void Find(Verdict verdict, std::uint64_t weight) { evidence_.AddFinding({.verdict = verdict, .weight = weight}); }
  Summary Now(const Following& following, Mode mode = Mode::kShadow) const {
    return Summarise(evidence_.recent(), following, writes_, mode);
  }

  const Following good_ = {.state = Following::State::kFollows, .is_watched = true, .behind = absl::Milliseconds(100)};
  WriteHealth writes_;
  daybook::testing::FakeClock clock_;
  Evidence evidence_{clock_};
};

TEST_F(SummaryTest, AllIsWell) {
  Find(Verdict::kEqual, 200);
  Find(Verdict::kLag, 12);
  const Summary now = Now(good_);
  EXPECT_EQ(now.text, "Equal in the last 5 minutes (212 of 212). Daybook follows BOS, 0.1 s behind.");
  EXPECT_EQ(now.state, State::kGood);
}

TEST_F(SummaryTest, WhatIsWrongComesFirstWithTheNextStep) {
  Find(Verdict::kEqual, 3);
  const Following bad = {.state = Following::State::kDoesNot,
                         .is_watched = true,
                         .lasted = absl::Seconds(50),
                         .why = "the gateway does not respond",
                         .next_step = "Start it."};
  const Summary now = Now(bad);
  EXPECT_EQ(now.text,
            "Daybook has not followed BOS for 50 s: the gateway does not respond. Equal in the last 5 minutes (3 of "
            "3). Do: Start it.");
  EXPECT_EQ(now.state, State::kBad);
  EXPECT_THAT(ToJson(now, evidence_.recent(), bad, writes_),
              HasSubstr(R"("follows":false,"behind_seconds":null,"not_for_seconds":5E1,"why":"the gateway does not)"));
}

TEST_F(SummaryTest, ChangesThatComeLateAreBadToo) {
  Find(Verdict::kLag, 3);
  Following late = good_;
  late.behind = absl::Seconds(7);
  late.next_step = "See which stage takes the time.";
  EXPECT_EQ(Now(late).text,
            "Daybook follows BOS, but is up to 7.0 s behind. Equal in the last 5 minutes (3 of 3). "
            "Do: See which stage takes the time.");
  EXPECT_EQ(Now(late).state, State::kBad);
}

TEST_F(SummaryTest, AfterADifferenceItSaysWhetherTheyAgreeNow) {
  Find(Verdict::kEqual, 30);
  Find(Verdict::kDifferent, 7);
  EXPECT_EQ(Now(good_).state, State::kBad);
  EXPECT_THAT(Now(good_).text, HasSubstr("7 of 37 responses differed in the last 5 minutes."));
  clock_.Advance(absl::Minutes(3));
  Find(Verdict::kEqual, 20);
  EXPECT_EQ(Now(good_).state, State::kGood);
  EXPECT_THAT(Now(good_).text, HasSubstr("Equal for 3 minutes (20 of 20); 7 responses differed before that."));
  clock_.Advance(absl::Minutes(3));
  EXPECT_THAT(Now(good_).text, HasSubstr("Equal in the last 5 minutes (20 of 20)."));
}

TEST_F(SummaryTest, WithoutComparisonsItClaimsNothing) {
  EXPECT_THAT(Now(good_).text, HasSubstr("No requests in the last 5 minutes."));
  EXPECT_EQ(Now(good_).state, State::kUnknown);
  EXPECT_THAT(Now(good_, Mode::kDaybook).text, HasSubstr("Responses are not compared in mode daybook."));
  EXPECT_EQ(Now(good_, Mode::kDaybook).state, State::kGood);
  Find(Verdict::kUnanswered, 1);
  EXPECT_THAT(Now(good_).text, HasSubstr("No responses could be compared in the last 5 minutes."));
  EXPECT_THAT(Now(Following()).next_step, HasSubstr("--gateway_admin"));
}

TEST_F(SummaryTest, ASideThatHasHadNoRequestSinceItFailedIsNotCalledDown) {
  evidence_.AddAnswer(Side::kBos, false);
  clock_.Advance(absl::Milliseconds(5));
  evidence_.AddAnswer(Side::kBos, false);
  EXPECT_THAT(Now(good_).text, HasSubstr("BOS has not responded for 1"));
  clock_.Advance(absl::Minutes(3));
  EXPECT_THAT(Now(good_).text, HasSubstr("BOS failed its last requests 3 minutes ago, and has had none since."));
  EXPECT_EQ(Now(good_).next_step, "");
  EXPECT_EQ(Now(good_).state, State::kUnknown);
}

TEST_F(SummaryTest, ASideThatDoesNotAnswerIsNamedUntilItDoes) {
  evidence_.AddAnswer(Side::kBos, false);
  clock_.Advance(absl::Seconds(20));
  evidence_.AddAnswer(Side::kBos, false);
  EXPECT_THAT(Now(good_).text, HasSubstr("BOS has not responded for 20 s. Do: Check BOS"));
  EXPECT_EQ(Now(good_).state, State::kBad);
  const Following bad = {.state = Following::State::kDoesNot, .is_watched = true, .next_step = "Start it."};
  EXPECT_THAT(Now(bad).next_step, HasSubstr("Check BOS")) << "the cause comes first";
  evidence_.AddAnswer(Side::kBos, true);
  EXPECT_EQ(Now(good_).next_step, "");
}

TEST_F(SummaryTest, OneRequestThatFailsIsNoSideThatDoesNotAnswer) {
  Find(Verdict::kEqual, 1);
  evidence_.AddAnswer(Side::kDaybook, false);
  clock_.Advance(absl::Minutes(2));  // and nobody asks again
  EXPECT_EQ(Now(good_).state, State::kGood) << Now(good_).text;
}

TEST_F(SummaryTest, FailuresThatNobodyHasSeenForMinutesAreOver) {
  for (int i = 0; i < 2; ++i) {
    clock_.Advance(absl::Seconds(1));
    evidence_.AddAnswer(Side::kBos, false);
  }
  EXPECT_EQ(Now(good_, Mode::kDaybook).state, State::kBad);
  clock_.Advance(Recent::kSpan);
  EXPECT_EQ(Now(good_, Mode::kDaybook).state, State::kGood);
}

TEST_F(SummaryTest, FailingWritesComeFirstAndTheWriterExplainsThem) {
  Find(Verdict::kEqual, 3);
  writes_.failing[1] = WriteFailures::Failing{2, 5, "it responded with status 503", "Check it."};
  EXPECT_EQ(Now(good_).text,
            "2 of the last 5 writes to Daybook failed (it responded with status 503). Equal in the last 5 minutes (3 "
            "of 3). Daybook follows BOS, 0.1 s behind. Do: Check it.");
  EXPECT_EQ(Now(good_).state, State::kBad);
  writes_.writer = Trouble{Trouble::Kind::kFault, absl::Seconds(12), "the writer does not respond", "Start it."};
  EXPECT_THAT(
      Now(good_).text,
      ::testing::StartsWith(
          "Writes go to Daybook, but no writer has been ready for 12 s: the writer does not respond. 2 of the last 5"));
  EXPECT_EQ(Now(good_).next_step, "Start it.");
}

TEST_F(SummaryTest, AWriterThatIsBehindDoesNotHideAStoppedProcess) {
  writes_.writer = Trouble{Trouble::Kind::kDelay, absl::Seconds(12), "the writer is not ready", "Wait."};
  EXPECT_EQ(Now(good_).next_step, "Wait.");
  EXPECT_EQ(Now({.state = Following::State::kDoesNot, .is_watched = true, .next_step = "Start it."}).next_step,
            "Start it.");
}

TEST_F(SummaryTest, ChangesThatBosLacksAreBad) {
  writes_.backlog = {0, absl::Minutes(6), "Check BOS."};
  EXPECT_THAT(Now(good_).text, ::testing::StartsWith("Acknowledged changes have not reached BOS for 6 minutes. "));
  EXPECT_EQ(Now(good_, Mode::kDaybook).state, State::kBad);
}

TEST_F(SummaryTest, WithoutTheWritersAddressItClaimsNothing) {
  writes_ = {.lacks_address = true, .is_known = false};
  EXPECT_EQ(Now(good_, Mode::kDaybook).state, State::kUnknown);
  EXPECT_THAT(Now(good_).next_step, HasSubstr("--writer_admin"));
}

}  // namespace
}  // namespace beneficiary::switching
