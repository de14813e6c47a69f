#include "daybook/app/internal/json/canonical_json.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <random>
#include <string_view>

#include "absl/strings/str_format.h"
#include "daybook/app/internal/json/json_text.h"

namespace daybook::app {
namespace {

std::string Canonical(std::string_view text) { return CanonicalJson(boost::json::parse(text)); }

TEST(CanonicalJsonTest, MembersAreSortedByTheirUtf16CodeUnits) {
  // The example of RFC 8785 section 3.2.3: the emoji (a surrogate pair) comes before U+FB33.
  EXPECT_EQ(Canonical(R"({"\u20ac":1,"\r":2,"\ufb33":3,"1":4,"\ud83d\ude00":5,"\u0080":6,"\u00f6":7})"),
            "{\"\\r\":2,\"1\":4,\"\xc2\x80\":6,\"\xc3\xb6\":7,\"\xe2\x82\xac\":1,\"\xf0\x9f\x98\x80\":5,"
            "\"\xef\xac\xb3\":3}");
}

TEST(CanonicalJsonTest, TextsHaveTheShortestEscapes) {
  EXPECT_EQ(Canonical(R"("\u0008\u0009\u000a\u000c\u000d\u001f\u0022\u005c\u002f\u007f")"),
            "\"\\b\\t\\n\\f\\r\\u001f\\\"\\\\/\x7f\"");
}

TEST(CanonicalJsonTest, BlanksGoAndKindsStay) {
  EXPECT_EQ(Canonical(" { \"b\" : [ 1 , -2, true , null ] , \"a\" : { } } "), R"({"a":{},"b":[1,-2,true,null]})");
  EXPECT_EQ(Canonical("18446744073709551615"), "18446744073709551615");
  EXPECT_EQ(Canonical("0.5"), "0.5");
}

TEST(JsonTextTest, EachByteIsEscapedAlikeAtEveryOffset) {
  for (int byte = 0; byte < 256; ++byte) {
    for (std::size_t at = 0; at < 19; ++at) {
      std::string text(19, 'a');
      text[at] = static_cast<char>(byte);
      std::string quoted;
      AppendJsonString(text, quoted);
      ASSERT_EQ(quoted, boost::json::serialize(boost::json::string(text)));
    }
  }
}

TEST(JsonTextTest, EscapesNeitherHideNorFakeADuplicateField) {
  for (const std::string text : {R"("")", R"(":")", R"("\":")", R"("\\")", R"("\\\":\\\\")"}) {
    std::vector<Violation> malformed;
    const std::string start = R"({"a":)" + text;
    EXPECT_TRUE(ParseJson(start + R"(,"b":1})", malformed)) << text;
    EXPECT_FALSE(ParseJson(start + R"(,"a":1})", malformed)) << text;
  }
}

TEST(JsonTextTest, ADecimalBecomesTheNearestDouble) {
  std::vector<Violation> malformed;
  const auto read = [&](const std::string& text) { return ParseJson(text, malformed).value(); };
  EXPECT_EQ(CanonicalJson(read(R"({"1\"2":[7,"3\\",-0.9629670050171847,true,{"e":1.1E-30}],"4":1e+23})")),
            R"({"1\"2":[7,"3\\",-0.9629670050171847,true,{"e":1.1e-30}],"4":1e+23})");
  EXPECT_EQ(CanonicalJson(read("[2e999,-2e999,0e999,1e-999]")), "[1e999,-1e999,0,0]");
  std::mt19937_64 random(1);
  for (int i = 0; i < 1000; ++i) {
    const double number = std::uniform_real_distribution(-180.0, 180.0)(random);
    ASSERT_EQ(read(absl::StrFormat("%.17g", number)).as_double(), number);
  }
}

TEST(CanonicalJsonTest, NumbersWithHugeExponentsStayJson) {
  EXPECT_EQ(CanonicalJson(boost::json::parse("[2e999,-2e999,0e999]")), "[1e999,-1e999,0]");
}

}  // namespace
}  // namespace daybook::app
