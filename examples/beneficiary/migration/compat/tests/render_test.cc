#include "beneficiary/migration/compat/render.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <random>

namespace beneficiary {
namespace {

std::string Rendered(std::string_view text) {
  std::string out;
  AppendCompatString(text, out);
  return out;
}

TEST(RenderTest, StringsAreEscapedAsBosDoes) {
  EXPECT_EQ(Rendered("a\"b\\c/d"), R"("a\"b\\c/d")");
  EXPECT_EQ(Rendered("\b\f\n\r\t"), R"("\b\f\n\r\t")");
  EXPECT_EQ(Rendered(std::string_view("\0\x01\x1f\x7f", 4)), "\"\\u0000\\u0001\\u001f\x7f\"");
  EXPECT_EQ(Rendered("\xe2\x80\xa8|\xe2\x80\xa9|\xe2\x82\xac|\xe2\x80\xaa"),
            "\"\\u2028|\\u2029|\xe2\x82\xac|\xe2\x80\xaa\"");
  EXPECT_EQ(Rendered("\xe2\x80"), "\"\xe2\x80\"") << "cut UTF-8 is passed on, not read beyond";
  EXPECT_EQ(Rendered(""), "\"\"");
}

TEST(RenderTest, AnyTextComesBackFromAJsonParser) {
  const std::uint32_t seed = std::random_device()();
  SCOPED_TRACE(::testing::Message() << "seed " << seed);
  std::mt19937 random(seed);
  for (int round = 0; round < 2000; ++round) {
    std::string text;
    for (std::uint32_t n = random() % 40; n > 0; --n) {
      const std::uint32_t kind = random() % 4;
      if (kind == 0) text.push_back(static_cast<char>(random() % 0x20));
      if (kind == 1) text.push_back(static_cast<char>(0x20 + random() % 0x60));
      if (kind == 2) text.append(random() % 2 == 0 ? "\xe2\x80\xa8" : "\xe2\x80\xb0");
      if (kind == 3) text.append("\xf0\x9f\x98\x80");
    }
    EXPECT_EQ(boost::json::parse(Rendered(text)).as_string(), text);
  }
}

TEST(RenderTest, AnEmptyStateIsStillValidJson) {
  std::string compat;
  AppendCompatJson(state::v1::BeneficiaryState(), compat);
  EXPECT_EQ(boost::json::parse(compat).at("city"), "");
}

}  // namespace
}  // namespace beneficiary
