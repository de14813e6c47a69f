#include "beneficiary/migration/switch/retry_memory.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"

namespace beneficiary::switching {
namespace {

class RetryMemoryTest : public ::testing::Test {
 protected:
  RetryMemoryTest() { Open(); }
  void Open() {
    memory_.reset();
    auto opened = RetryMemory::Open(directory_.path(), clock_, {absl::Hours(12), 100});
    ASSERT_TRUE(opened.ok()) << opened.status();
    memory_ = *std::move(opened);
  }
  // Where it went, if that is known; otherwise it goes to Daybook.
  Side Ask(const std::string& attempt) { return memory_->SideOf(attempt, Side::kDaybook); }
  std::string file() const { return directory_.path() + "/retries"; }

  daybook::testing::TemporaryDirectory directory_;
  daybook::testing::FakeClock clock_{daybook::Timestamp::FromMillis(1'700'000'000'000)};
  std::unique_ptr<RetryMemory> memory_;
};

TEST_F(RetryMemoryTest, TheFirstSideStaysAlsoAfterARestart) {
  EXPECT_EQ(memory_->SideOf("a", Side::kBos), Side::kBos);
  EXPECT_EQ(Ask("b"), Side::kDaybook);
  for (int start = 0; start < 3; ++start) {
    EXPECT_EQ(Ask("a"), Side::kBos);
    EXPECT_EQ(memory_->SideOf("b", Side::kBos), Side::kDaybook);
    Open();
  }
}

TEST_F(RetryMemoryTest, AKeyIsKeptForItsTimeAndNotForEver) {
  memory_->SideOf("a", Side::kBos);
  clock_.Advance(absl::Hours(13));
  EXPECT_EQ(Ask("b"), Side::kDaybook);
  EXPECT_EQ(Ask("a"), Side::kBos);
  Open();
  EXPECT_EQ(Ask("a"), Side::kBos);
  clock_.Advance(absl::Hours(13));
  EXPECT_EQ(Ask("c"), Side::kDaybook);
  EXPECT_EQ(Ask("a"), Side::kDaybook) << "forgotten";
}

TEST_F(RetryMemoryTest, TheLatestKeysAreKeptHoweverManyCome) {
  for (int i = 0; i < 1000; ++i) {
    memory_->SideOf(absl::StrCat(i), Side::kBos);
    EXPECT_EQ(memory_->SideOf(absl::StrCat(std::max(0, i - 99)), Side::kDaybook), Side::kBos) << i;
  }
  EXPECT_EQ(Ask("0"), Side::kDaybook) << "forgotten";
  std::ifstream stored(file(), std::ios::ate);
  EXPECT_LE(stored.tellg(), 100 * 34 + 40);
}

TEST_F(RetryMemoryTest, ALineThatWasCutOffSpoilsNoOther) {
  memory_->SideOf("a", Side::kBos);
  memory_.reset();
  std::ofstream(file(), std::ios::app) << "\n0123";
  Open();
  memory_->SideOf("b", Side::kBos);
  Open();
  EXPECT_EQ(Ask("a"), Side::kBos);
  EXPECT_EQ(Ask("b"), Side::kBos);
}

TEST_F(RetryMemoryTest, AnotherFileIsNamedAndNotOverwritten) {
  memory_.reset();
  std::ofstream(file(), std::ios::trunc) << "retries 2 x";
  const auto opened = RetryMemory::Open(directory_.path(), clock_);
  EXPECT_EQ(opened.status().code(), absl::StatusCode::kDataLoss);
  EXPECT_NE(opened.status().message().find(file()), absl::string_view::npos) << opened.status();
}

TEST_F(RetryMemoryTest, ADamagedLineIsNamed) {
  const std::string key(32, 'a');
  for (const std::string& line : {"g" + key, key.substr(1) + " b", key + "e", key + "bb", std::string("01x")}) {
    std::ofstream(file(), std::ios::trunc) << "retries 1 2023-11-14T22:13:20.000000Z\n" << key << "b\n" << line;
    const absl::Status opened = RetryMemory::Open(directory_.path(), clock_).status();
    EXPECT_EQ(opened.code(), absl::StatusCode::kDataLoss) << line;
    EXPECT_NE(opened.message().find(file() + " is damaged in line 3"), absl::string_view::npos) << opened;
  }
}

TEST_F(RetryMemoryTest, ZerosThatAPowerFailureLeavesAreNoDamage) {
  memory_->SideOf("a", Side::kBos);
  memory_.reset();
  std::ofstream(file(), std::ios::app) << std::string(40, '\0') << "\n0123" << std::string(40, '\0');
  Open();
  EXPECT_EQ(Ask("a"), Side::kBos);
}

}  // namespace
}  // namespace beneficiary::switching
