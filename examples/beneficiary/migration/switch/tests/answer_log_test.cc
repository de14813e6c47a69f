#include "beneficiary/migration/switch/internal/answer_log.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "absl/strings/str_split.h"

namespace beneficiary::switching::internal {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr const char* kRefused = "connect: Connection refused";

class AnswerLogTest : public ::testing::Test {
 protected:
  // The lines of `times` requests with this outcome, one a second.
  std::vector<std::string> Lines(int times, Side chosen, Outcome outcome, const std::string& cause = "") {
    ::testing::internal::CaptureStderr();
    for (int i = 0; i < times; ++i) {
      log_.Note(chosen, outcome, cause, now_);
      now_ += absl::Seconds(1);
    }
    return absl::StrSplit(::testing::internal::GetCapturedStderr(), '\n', absl::SkipEmpty());
  }

  AnswerLog log_{"bos:8000", "daybook:8080"};
  absl::Duration now_ = absl::Hours(1);
};

TEST_F(AnswerLogTest, AStandInIsLoggedWhenItBeginsOnceAMinuteAndWhenItEnds) {
  EXPECT_THAT(Lines(50, Side::kDaybook, Outcome::kAnswered), IsEmpty());
  EXPECT_THAT(Lines(1, Side::kDaybook, Outcome::kStoodIn, kRefused),
              ElementsAre(AllOf(HasSubstr(R"("level":"warning")"), HasSubstr("BOS responds in Daybook's place"),
                                HasSubstr(kRefused), HasSubstr("daybook:8080"), HasSubstr("/readyz?verbose"))));
  EXPECT_THAT(Lines(59, Side::kDaybook, Outcome::kStoodIn), IsEmpty()) << "it is suspended, and not asked";
  EXPECT_THAT(Lines(60, Side::kDaybook, Outcome::kStoodIn),
              ElementsAre(AllOf(HasSubstr("BOS still responds in Daybook's place"), HasSubstr(kRefused),
                                HasSubstr(R"("requests":61)"), HasSubstr(R"("seconds":60)"))));
  EXPECT_THAT(Lines(50, Side::kDaybook, Outcome::kAnswered),
              ElementsAre(AllOf(HasSubstr(R"("level":"info")"), HasSubstr("Daybook responds again"),
                                HasSubstr(R"("requests":120)"), HasSubstr(R"("seconds":120)"))));
}

TEST_F(AnswerLogTest, ASideThatComesAndGoesCausesAFewLinesAMinute) {
  std::size_t lines = 0;
  for (int i = 0; i < 300; ++i) {
    lines += Lines(1, Side::kDaybook, i % 2 == 0 ? Outcome::kStoodIn : Outcome::kAnswered, kRefused).size();
  }
  EXPECT_EQ(lines, 10U) << "five minutes: each has a beginning and an end";
}

TEST_F(AnswerLogTest, RequestsThatNobodyAnswersAreAnError) {
  EXPECT_THAT(Lines(30, Side::kBos, Outcome::kUnanswered, "it responded with status 500"),
              ElementsAre(AllOf(HasSubstr(R"("level":"error")"), HasSubstr("requests fail"),
                                HasSubstr("BOS: it responded with status 500"), HasSubstr("bos:8000"))));
  EXPECT_THAT(Lines(30, Side::kBos, Outcome::kStoodIn, "it responded with status 500"),
              ElementsAre(HasSubstr("requests succeed again"), HasSubstr("Daybook responds in BOS's place")));
}

TEST_F(AnswerLogTest, TheSidesAreApart) {
  EXPECT_EQ(Lines(2, Side::kDaybook, Outcome::kStoodIn, kRefused).size(), 1U);
  EXPECT_THAT(Lines(2, Side::kBos, Outcome::kAnswered), IsEmpty()) << "clients whose mode is another one";
  EXPECT_EQ(Lines(2, Side::kDaybook, Outcome::kAnswered).size(), 1U);
}

}  // namespace
}  // namespace beneficiary::switching::internal
