#include "daybook/projection/internal/exact_sums.h"

#include <gtest/gtest.h>

#include <cmath>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string>

namespace daybook::projection::internal {
namespace {

ExactSums SumOf(std::initializer_list<Amount> amounts) {
  ExactSums sums;
  for (const Amount& amount : amounts) sums.Add({&amount, 1});
  return sums;
}

std::string StoredSums(const ExactSums& sums) {
  std::string bytes;
  sums.AppendTo(bytes);
  return bytes;
}

TEST(ExactSumsTest, SubtractingUndoesAnAdditionOfAnySize) {
  using Limits = std::numeric_limits<double>;
  for (const Amount amount :
       {1e300, -0.3, Limits::denorm_min(), Limits::max(), Limits::infinity(), Limits::quiet_NaN()}) {
    ExactSums sums = SumOf({0.1, amount});
    ExactSums change;
    change.Subtract({&amount, 1});
    ASSERT_TRUE(change.AddStored(StoredSums(sums)));
    EXPECT_EQ(change.Real(0), 0.1);
    EXPECT_EQ(StoredSums(change), StoredSums(SumOf({0.1})));
  }
}

TEST(ExactSumsTest, ASumIsRoundedOnce) {
  EXPECT_EQ(SumOf({0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1}).Real(0), 1.0);
  EXPECT_EQ(SumOf({-1e100, -1.5, 1e100}).Real(0), -1.5);
  // The last amount breaks a tie.
  EXPECT_EQ(SumOf({0x1p53, 1.0}).Real(0), 0x1p53);
  EXPECT_EQ(SumOf({0x1p53, 1.0, 1e-300}).Real(0), 0x1p53 + 2);
  EXPECT_TRUE(std::isnan(SumOf({1.0, std::numeric_limits<double>::infinity()}).Real(0)));
}

TEST(ExactSumsTest, IntegersDoNotOverflow) {
  const absl::int128 largest = std::numeric_limits<std::uint64_t>::max();
  const absl::int128 least = std::numeric_limits<std::int64_t>::min();
  EXPECT_EQ(SumOf({largest, largest}).IntegerText(0), "36893488147419103230");
  EXPECT_EQ(SumOf({least, least}).IntegerText(0), "-18446744073709551616");
  EXPECT_TRUE(SumOf({absl::int128(7), absl::int128(-7)}).IsZero());
}

TEST(ExactSumsTest, TruncatedBytesAreRefused) {
  const std::string bytes = StoredSums(SumOf({0.1}));
  EXPECT_FALSE(ExactSums().AddStored(bytes.substr(0, bytes.size() - 1)));
}

}  // namespace
}  // namespace daybook::projection::internal
