#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "beneficiary/migration/switch/health_watch.h"
#include "beneficiary/migration/switch/write_failures.h"
#include "daybook/testing/fake_clock.h"

namespace beneficiary::switching::write_health_test {
namespace {

using ::testing::HasSubstr;

class WriteFailuresTest : public ::testing::Test {
 protected:
  // Whether Daybook is failing after these writes: '.' succeeded, '4' was rejected, 'x' failed.
  bool FailsAfter(std::string_view writes) {
    for (const char write : writes) {
      using Kind = WriteResult::Kind;
      const Kind kind = write == 'x' ? Kind::kFailed : (write == '4' ? Kind::kRejected : Kind::kSucceeded);
      failures_.Add(Side::kDaybook, {kind, "it responded with status 503"});
    }
    return failures_.Of(Side::kDaybook).has_value();
  }

  daybook::testing::FakeClock clock_;
  WriteFailures failures_{{"bos:1", "daybook:1"}, clock_};
};

TEST_F(WriteFailuresTest, AnOutageBeginsWithTwoFailuresAndEndsWithOneSuccess) {
  EXPECT_FALSE(FailsAfter("..x"));
  EXPECT_TRUE(FailsAfter("x"));
  EXPECT_FALSE(failures_.Of(Side::kBos));
  EXPECT_FALSE(FailsAfter("xxxxxx."));
}

TEST_F(WriteFailuresTest, MistakesOfCallersNeitherBeginNorEndAnOutage) {
  EXPECT_FALSE(FailsAfter("44444"));
  EXPECT_TRUE(FailsAfter("x4x" + std::string(WriteFailures::kWindow, '4')));
}

TEST_F(WriteFailuresTest, SuccessesDoNotHideIntermittentFailures) {
  EXPECT_TRUE(FailsAfter("x..x..x.."));
  EXPECT_FALSE(FailsAfter(std::string(WriteFailures::kWindow, '.')));
}

TEST_F(WriteFailuresTest, AnOutageExpiresAndReturnsWithTheNextFailure) {
  EXPECT_TRUE(FailsAfter("xx"));
  clock_.Advance(WriteFailures::kExpiry);
  EXPECT_FALSE(FailsAfter(""));
  EXPECT_TRUE(FailsAfter("x"));
}

TEST(BacklogTest, ItAddsUpTheWritersAndNamesOneThatNeedsAnOperator) {
  const auto report = [](const std::string& address, const std::string& page) {
    return daybook::app::ProcessReport{address, true, true, "", page, absl::ZeroDuration()};
  };
  const auto waiting = report("a", R"({"waiting":[{"since":"1970-01-01T00:00:00Z"}],"refused_count":0})");
  const auto refused = report("b", R"({"waiting":[],"refused_count":2})");
  const auto minutes = [](int count) { return daybook::Timestamp::FromMillis(count * 60'000L); };
  EXPECT_EQ(BacklogOf({waiting, report("c", ""), report("d", "[]")}, minutes(4)).next_step, "");
  EXPECT_THAT(BacklogOf({waiting}, minutes(6)).next_step, HasSubstr("http://a/write-back"));
  const WriteHealth::Backlog backlog = BacklogOf({refused, refused, waiting}, minutes(6));
  EXPECT_EQ(backlog.refused, 4U);
  EXPECT_THAT(backlog.next_step, HasSubstr("http://b/write-back"));
}

TEST(BacklogTest, EveryPartitionNeedsAWriterThatReportsIt) {
  const auto leading = [](const std::string& led) {
    daybook::app::ProcessReport report;
    report.status = R"({"partitions":4,"led_partitions":[)" + led + "]}";
    return report;
  };
  const daybook::app::ProcessReport down;
  EXPECT_EQ(UnreportedPartitions({down, leading("0,1"), leading("2,3")}), 0U);
  EXPECT_EQ(UnreportedPartitions({down, leading("0,1"), leading("1,2")}), 1U);
}

}  // namespace
}  // namespace beneficiary::switching::write_health_test
