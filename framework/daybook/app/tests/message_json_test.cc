#include "daybook/app/message_json.h"

#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include <array>
#include <boost/json.hpp>
#include <cstdint>
#include <iostream>
#include <limits>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/flat_json.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook_test/v1/parcel.pb.h"

namespace daybook::app {
namespace {

using daybook_test::v1::Kinds;

std::vector<Violation> Read(const std::string& text, Kinds& message) {
  std::vector<Violation> malformed;
  ReadMessage(boost::json::parse(text), "", message, malformed);
  return malformed;
}

std::string Write(const google::protobuf::Message& message) {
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

TEST(MessageJsonTest, EveryKindOfFieldHasOneText) {
  Kinds message;
  ASSERT_TRUE(Read(kAll, message).empty());
  message.set_box(static_cast<daybook_test::v1::SizeOfBox>(9));
  EXPECT_EQ(Write(message),
            R"({"i32":-1,"i64":9007199254740993,"u32":1,"u64":18446744073709551615,"real":0.5,"single":1.5,)"
            R"("flag":true,"some_text":"\"café\"","raw":"AAE=","size":"SIZE_LARGE","part":{"text":"p"},)"
            R"("numbers":[1,2],"parts":[{"text":"a"},{"text":""}],"counts":{"x":1},"maybe":"",)"
            R"("at":"2026-01-02T03:04:05Z","by_number":{"7":{"text":"s"}},"box":9})");
  message.Clear();
  message.set_real(std::numeric_limits<double>::quiet_NaN());
  message.set_single(-std::numeric_limits<float>::infinity());
  EXPECT_EQ(Write(message),
            R"({"i32":0,"i64":0,"u32":0,"u64":0,"real":"NaN","single":"-Infinity","flag":false,"some_text":"",)"
            R"("raw":"","size":"SIZE_UNSPECIFIED","part":null,"numbers":[],"parts":[],"counts":{},"maybe":null,)"
            R"("at":null,"by_number":{},"box":"SIZE_OF_BOX_UNSPECIFIED"})");
}

TEST(MessageJsonTest, AFreedTypeLeavesNoPlanBehind) {
  namespace pb = google::protobuf;
  for (const std::string name : {"a", "b", "c", "d"}) {
    pb::FileDescriptorProto file;
    ASSERT_TRUE(pb::TextFormat::ParseFromString(
        "name: 'f' message_type { name: 'M' field { name: '" + name + "' number: 1 type_name: 'M' } }", &file));
    pb::DescriptorPool pool;
    const pb::Descriptor& type = *pool.BuildFile(file)->message_type(0);
    pb::DynamicMessageFactory factory;
    const std::unique_ptr<pb::Message> message(factory.GetPrototype(&type)->New());
    message->GetReflection()->MutableMessage(message.get(), type.field(0));
    EXPECT_EQ(Write(*message), absl::StrCat("{\"", name, "\":{\"", name, "\":null}}"));
  }
}

// Compares the fast paths with the general converters.
class FastJsonTest : public ::testing::Test {
 protected:
  FastJsonTest() {
    const int seed = ::testing::UnitTest::GetInstance()->random_seed();
    std::cout << "Repeat with --gtest_random_seed=" << seed << "\n";
    random_.seed(seed);
  }

  std::int64_t Below(std::int64_t end) { return static_cast<std::int64_t>(random_() % end); }

  static std::string ExpectSameText(std::int64_t seconds, std::int64_t nanos) {
    google::protobuf::Timestamp time;
    time.set_seconds(seconds);
    time.set_nanos(static_cast<std::int32_t>(nanos));
    std::string expected;
    if (!google::protobuf::util::MessageToJsonString(time, &expected).ok()) expected = "null";
    EXPECT_EQ(Write(time), expected) << seconds << " s, " << nanos << " ns";
    return expected;
  }

  static void ExpectSameTime(const std::string& text) {
    google::protobuf::Timestamp expected;
    google::protobuf::Timestamp read;
    read.set_nanos(7);
    std::vector<Violation> malformed;
    const bool is_valid = google::protobuf::util::JsonStringToMessage(text, &expected).ok();
    ASSERT_EQ(ReadJson(text, read, malformed), is_valid) << text;
    EXPECT_TRUE(!is_valid || read.SerializeAsString() == expected.SerializeAsString()) << text;
  }

  static constexpr std::int64_t kFirst = -62'135'596'800;
  static constexpr std::int64_t kLast = 253'402'300'799;

 private:
  std::mt19937_64 random_;
};

TEST_F(FastJsonTest, EdgeTimesMatchProtobuf) {
  for (const std::int64_t seconds : std::to_array<std::int64_t>(
           {kFirst - 1, kFirst, -1, 0, 86'399, 86'400, 951'782'400, 4'107'542'400, kLast, kLast + 1})) {
    for (const int nanos : {-1, 0, 1, 1000, 1'000'000, 100'000'000, 999'999'999, 1'000'000'000}) {
      ExpectSameText(seconds, nanos);
    }
  }
  for (const std::string date : {"0000-01-01", "1969-12-31", "1970-01-01", "2000-02-29", "2026-02-29", "2100-02-29",
                                 "2026-04-31", "2026-00-01", "2026-13-01", "2026-01-00", "2026-1-1", "9999-12-31"}) {
    for (const char* time : {"T00:00:00", "T23:59:59", "T24:00:00", "T00:60:00", "T23:59:60", "t00:00:00", ""}) {
      for (const char* end : {"Z", "z", "", "ZZ", ".Z", ".5Z", ".999999999Z", ".1234567891Z", "+01:00"}) {
        ExpectSameTime('"' + date + time + end + '"');
      }
    }
  }
}

TEST_F(FastJsonTest, RandomTimesMatchProtobuf) {
  for (int i = 0; i < 5000 && !HasFailure(); ++i) {
    const int unit = std::array{1, 1000, 1'000'000, 1'000'000'000}[i % 4];
    std::string text = ExpectSameText(kFirst + Below(kLast - kFirst), Below(1'000'000'000) / unit * unit);
    ExpectSameTime(text);
    const std::int64_t place = 1 + Below(std::ssize(text) - 2);
    ExpectSameTime(std::string(text).erase(place, 1));
    text[place] = "0123456789-+:.TZ /"[Below(18)];
    ExpectSameTime(text);
  }
}

// Returns whether the flat reader took the text.
bool ExpectFlatAsGeneral(const std::string& text) {
  Kinds flat;
  const bool is_taken = internal::TryReadFlatJson(text, flat);
  Kinds general;
  std::vector<Violation> malformed;
  if (is_taken) {
    if (const auto body = ParseJson(text, malformed)) ReadMessage(*body, "", general, malformed);
  }
  EXPECT_TRUE(malformed.empty()) << text;
  EXPECT_EQ(flat.SerializeAsString(), general.SerializeAsString()) << text;
  return is_taken;
}

TEST_F(FastJsonTest, FlatObjectsMatchTheGeneralReader) {
  const std::vector<std::string> flat = {
      " { } ", R"({"i32":-2147483648,"u32":4294967295,"flag":true,"maybe":""})",
      R"({"i64":-9223372036854775808,"u64":18446744073709551615,"i32":0})",
      "{ \"someText\" :\t\"more than sixteen bytes, caf\xc3\xa9 \xf0\x9f\x98\x80\x7f\" ,\r\n\"flag\": false }\n",
      R"({"some_text":"a text that fills more than two blocks of bytes","u32":10,"i64":-10})"};
  const std::string bytes = std::string("\"\\{}[]:,-+.e019 \n\f\x1f\x80\xc3\xed\xff") + '\0';
  for (const std::string& text : flat) {
    EXPECT_TRUE(ExpectFlatAsGeneral(text)) << text;
    for (std::size_t i = 0; i < text.size(); ++i) {
      ExpectFlatAsGeneral(text.substr(0, i));
      ExpectFlatAsGeneral(std::string(text).erase(i, 1));
      for (const char c : bytes) {
        ExpectFlatAsGeneral(std::string(text).insert(i, 1, c));
        ExpectFlatAsGeneral(std::string(text).replace(i, 1, 1, c));
      }
    }
  }
  for (const char* const other : {R"({"i32":1,"i32":1})", R"({"some_text":"","someText":""})", R"({"raw":"AAE="})",
                                  R"({"i32":1,"numbers":1})", R"({"i32":null})", R"({"i32":"1"})", R"({"u32":-1})"}) {
    EXPECT_FALSE(ExpectFlatAsGeneral(other)) << other;
  }
}

TEST_F(FastJsonTest, RandomStringsMatchTheGeneralWriter) {
  const auto pieces = std::to_array<std::string>({"\"", "\\", "\n", "a", " ", "\x7f", "é", "\x1f", {'\0'}, "\xff"});
  for (int i = 0; i < 1000; ++i) {
    Kinds message;
    std::string expected;
    for (std::int64_t parts = 1 + Below(4); parts > 0; --parts) {
      std::string text;
      const std::int64_t size = i % 20 == 0 ? 3990 + Below(20) : Below(70);
      const std::int64_t kinds = 1 + Below(std::ssize(pieces));
      const std::int64_t one_in = Below(2) == 0 ? 1 : 20;
      while (std::ssize(text) < size) text += Below(one_in) == 0 ? pieces[Below(kinds)] : "x";
      message.add_parts()->set_text(text);
      expected += (expected.empty() ? R"([{"text":)" : R"(,{"text":)") + QuotedJson(text) + "}";
    }
    std::string written = "before";
    AppendJsonValue(message, *Kinds::descriptor()->FindFieldByName("parts"), written);
    ASSERT_EQ(written, "before" + expected + "]");
  }
}

}  // namespace
}  // namespace daybook::app
