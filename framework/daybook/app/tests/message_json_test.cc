#include "daybook/app/message_json.h"

#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <limits>
#include <string>
#include <vector>

#include "daybook_test/v1/parcel.pb.h"

namespace daybook::app {
namespace {

using daybook_test::v1::Kinds;

std::vector<Violation> Read(const std::string& text, Kinds& message) {
  std::vector<Violation> malformed;
  ReadMessage(boost::json::parse(text), "", message, malformed);
  return malformed;
}

std::string Write(const Kinds& message) {
  std::string out;
  AppendJson(message, out);
  return out;
}

constexpr char kAll[] = R"({"i32":-1,"i64":9007199254740993,"u32":1,"u64":18446744073709551615,"real":0.5,"single":1.5,
  "flag":true,"some_text":"\"caf\u00e9\"","raw":"AAE=","size":"SIZE_LARGE","part":{"text":"p"},"numbers":[1,2],
  "parts":[{"text":"a"},{"text":""}],"counts":{"x":1},"maybe":"","at":"2026-01-02T03:04:05Z",
  "by_number":{"7":{"text":"s"}}})";

TEST(MessageJsonTest, EveryKindOfFieldReadsBack) {
  Kinds message;
  ASSERT_TRUE(Read(kAll, message).empty());
  EXPECT_EQ(message.i64(), 9007199254740993);
  EXPECT_EQ(message.raw(), std::string("\0\1", 2));
  EXPECT_TRUE(message.has_maybe());
  EXPECT_EQ(message.by_number().at(7).text(), "s");
  Kinds again;
  ASSERT_TRUE(Read(Write(message), again).empty()) << Write(message);
  EXPECT_TRUE(google::protobuf::util::MessageDifferencer::Equals(message, again));
}

TEST(MessageJsonTest, OtherReadersOfProtobufTakeIt) {
  Kinds message;
  ASSERT_TRUE(Read(kAll, message).empty());
  for (const Kinds& written : {message, Kinds()}) {
    Kinds read;
    const auto status = google::protobuf::util::JsonStringToMessage(Write(written), &read);
    ASSERT_TRUE(status.ok()) << status.ToString() << "\n" << Write(written);
    EXPECT_TRUE(google::protobuf::util::MessageDifferencer::Equals(written, read)) << Write(written);
  }
}

TEST(MessageJsonTest, OneMeaningHasSeveralSpellings) {
  Kinds message;
  ASSERT_TRUE(Read(R"({"i64":"12","someText":"x","size":"Large","box":"wide","maybe":null})", message).empty());
  EXPECT_EQ(message.i64(), 12);
  EXPECT_EQ(message.some_text(), "x");
  EXPECT_EQ(message.size(), daybook_test::v1::SIZE_LARGE);
  EXPECT_EQ(message.box(), daybook_test::v1::SIZE_OF_BOX_WIDE);
  EXPECT_FALSE(message.has_maybe());
}

TEST(MessageJsonTest, WhatHasNoMeaningIsNamed) {
  const std::vector<std::pair<std::string, std::string>> cases = {{R"({"i32":2147483648})", "/i32"},
                                                                  {R"({"i32":1.5})", "/i32"},
                                                                  {R"({"u64":-1})", "/u64"},
                                                                  {R"({"flag":"true"})", "/flag"},
                                                                  {R"({"some_text":1})", "/some_text"},
                                                                  {R"({"raw":"*"})", "/raw"},
                                                                  {R"({"size":"unspecified"})", "/size"},
                                                                  {R"({"part":"p"})", "/part"},
                                                                  {R"({"part":{"txet":""}})", "/part/txet"},
                                                                  {R"({"numbers":1})", "/numbers"},
                                                                  {R"({"numbers":[1,"x"]})", "/numbers/1"},
                                                                  {R"({"parts":[{"text":1}]})", "/parts/0/text"},
                                                                  {R"({"counts":{"x":"y"}})", "/counts/x"},
                                                                  {R"({"at":"tomorrow"})", "/at"},
                                                                  {R"({"a~/b":1})", "/a~0~1b"},
                                                                  {R"({"some_text":"a","someText":"b"})", "/someText"},
                                                                  {R"({"by_number":{"x":{}}})", "/by_number/x"},
                                                                  {R"([])", ""}};
  for (const auto& [text, pointer] : cases) {
    Kinds message;
    const std::vector<Violation> malformed = Read(text, message);
    ASSERT_EQ(malformed.size(), 1u) << text;
    EXPECT_EQ(malformed.front().pointer, pointer) << text;
  }
}

TEST(MessageJsonTest, TheLargestFloatReadsBack) {
  Kinds message;
  message.set_single(std::numeric_limits<float>::max());
  Kinds again;
  EXPECT_TRUE(Read(Write(message), again).empty());
  EXPECT_EQ(again.single(), message.single());
  EXPECT_EQ(Read(R"({"single":3.4028236e38,"real":1e999})", again).size(), 2u);
}

TEST(MessageJsonTest, ViolationsDoNotMultiplyALongMapKey) {
  const std::string key(20'000, '0');
  std::string text = R"({"by_number":{")" + key + R"(":{"first":1)";
  for (int i = 0; i < 1000; ++i) text += ",\"" + std::to_string(i) + "\":1";
  Kinds message;
  const std::vector<Violation> malformed = Read(text + "}}}", message);
  ASSERT_FALSE(malformed.empty());
  EXPECT_EQ(malformed.front().pointer, "/by_number/" + key + "/first");
  EXPECT_LT(malformed.size(), 10u);
}

}  // namespace
}  // namespace daybook::app
