#include "archive/cloud_event.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "daybook/base/reason.h"

namespace archive {
namespace {

using Headers = std::vector<std::pair<std::string, std::string>>;
using daybook::subscriptions::ParseEventTime;
using ::testing::EndsWith;
using ::testing::HasSubstr;

v1::Record RecordWith(const std::string& value, const Headers& headers = {}) {
  v1::Record record;
  record.set_value(value);
  for (const auto& [name, text] : headers) {
    v1::Record::Header& header = *record.add_headers();
    header.set_name(name);
    header.set_value(text);
  }
  return record;
}

v1::Record Binary(const std::string& data, Headers headers = {}) {
  headers.insert(headers.end(), {{"ce_specversion", "1.0"}, {"CE_ID", "1"}, {"ce-source", "/s"}, {"ce_type", "t"}});
  return RecordWith(data, headers);
}

v1::Record Structured(const std::string& more) {
  return RecordWith(
      "\xEF\xBB\xBF {\r\n"
      R"("specversion" : "1.0", "id":1 ,"source":"\/s","type":"t")" +
      more + "}\n");
}

absl::StatusOr<CloudEvent> Parse(const v1::Record& record) { return ParseCloudEvent(record, 5); }

std::string JsonOf(const v1::Record& record) {
  v1::Kept kept;
  kept.set_record(record.SerializeAsString());
  std::string json;
  OriginalOf(kept, "subject/a").value().AppendJson(json);
  return json;
}

TEST(ArchivedEventTest, BothModesGiveTheSameEventAndKeepLargeNumbers) {
  const std::string data = R"({"n":123456789012345678901234567890,"price":1.10})";
  const std::string json = JsonOf(Binary(data, {{"ce_sequence", "7"}, {"ce_paid", "true"}}));
  EXPECT_THAT(json, EndsWith(R"("data":)" + data + "}"));
  EXPECT_EQ(JsonOf(Structured(R"(,"data":)" + data + R"(,"paid":"true","sequence":"7")")), json);
}

TEST(ArchivedEventTest, DataThatIsNotJsonIsNeverEmbedded) {
  EXPECT_THAT(JsonOf(Binary(R"(1,"id":"x")", {{"content-type", "application/json"}})), HasSubstr("data_base64"));
  EXPECT_THAT(JsonOf(Binary(std::string(5000, '[') + std::string(5000, ']'))), HasSubstr("data_base64"));
  EXPECT_THAT(JsonOf(Structured(R"(,"data_base64":"/w==")")), EndsWith(R"("data_base64":"/w=="})"));
  EXPECT_EQ(Parse(Structured(R"(,"data":"a\n","datacontenttype":"text/plain")")).value().data, "a\n");
}

TEST(ArchivedEventTest, StructuredMembersComeBackAsSent) {
  for (const std::string member :
       {R"("n":5)", R"("b":false)", R"("tenant_Id":"a")", R"("e":"")", R"("o":{"a":["}",1.10]})", R"("subject":null)",
        R"("data":null)", R"("data":"")", R"("data_base64":"")", R"("data_base64":"MTIzNA==")", R"("data":"<a/>")",
        R"("data":["\ud83d","\\","\ud83d\ude00\udc00"])", R"("subject":"\ud83d")", R"("time":"yesterday")"}) {
    for (const char* const type : {",", R"(,"datacontenttype":"application/xml",)"}) {
      EXPECT_THAT(JsonOf(Structured(type + member)), HasSubstr(member));
    }
  }
  EXPECT_THAT(JsonOf(Structured(R"(,"data":null,"data_base64":"/w==")")), EndsWith(R"("t","data_base64":"/w=="})"));
  EXPECT_THAT(JsonOf(Structured(R"(,"data":[NaN],"data_base64":null)")), EndsWith(R"("data_base64":"W05hTl0="})"));
}

TEST(ArchivedEventTest, UnusualExtensionsRemainAndCannotReplaceTheData) {
  const std::string json =
      JsonOf(Binary("1", {{"ce_data", "2"}, {"ce_a_b", "c"}, {"ce_x", "\xFF"}, {"ce_kafkaoffset", "9"}}));
  for (const char* const member : {R"("ce_data":"2")", R"("a_b":"c")", "\"x\":\"\uFFFD\"", R"("data":1)",
                                   R"("kafkaoffset":"0")", R"("originalkafkaoffset":"9")"}) {
    EXPECT_THAT(json, HasSubstr(member));
  }
}

TEST(ArchivedEventTest, ARecordThatIsNotACloudEventIsRefusedWithItsCause) {
  const std::pair<v1::Record, const char*> cases[] = {{RecordWith(""), "JSON"},
                                                      {RecordWith("[{}]"), "JSON"},
                                                      {RecordWith(R"({"id":"1"})"), "specversion is missing"},
                                                      {Structured(","), "JSON"},
                                                      {Structured("}{"), "JSON"},
                                                      {Structured(R"(,"data":{)"), "JSON"},
                                                      {Structured(R"(,"data_base64":"!")"), "Base64"},
                                                      {Binary("", {{"ce_id", "2"}}), "two values"},
                                                      {Binary("", {{"ce_subject", "\xFF"}}), "UTF-8"},
                                                      {RecordWith(R"({"id":"1)"), "a complete value at byte 6"}};
  for (const auto& [record, cause] : cases) {
    const absl::Status status = Parse(record).status();
    EXPECT_EQ(daybook::ReasonOf(status), "NOT_A_CLOUD_EVENT") << record.DebugString();
    EXPECT_THAT(std::string(status.message()), HasSubstr(cause));
  }
}

TEST(ArchivedEventTest, CommonTimeFormatsAreEquivalent) {
  for (const char* const text : {"1970-01-02", "1970-01-02t00:00:00z", " 1970-01-02 00:00 ", "1970-01-02T00:00:00.000",
                                 "1970-01-02T01:00:00+01:00", "1970-01-02T01:00:00 01:00", "1970-01-01T19:00-0500",
                                 "1970-01-02T00:00:00.0GMT", "1970-01-02T01:00+01:00[Europe/Paris]"}) {
    EXPECT_EQ(ParseEventTime(text), daybook::Timestamp::FromMillis(86'400'000)) << text;
  }
  for (const char* const text : {"", "20260301", "70-01-02", "1970-02-30", "infinite-future", "0000-01-01"}) {
    EXPECT_EQ(ParseEventTime(text), std::nullopt) << text;
  }
  for (const char* const text : {"1772359200.500000000", "1772359200500"}) {
    EXPECT_EQ(ParseEventTime(text), daybook::Timestamp::FromMillis(1'772'359'200'500)) << text;
  }
  EXPECT_EQ(Parse(Binary("", {{"ce_time", "yesterday"}})).value().time.micros(), 5);
  EXPECT_EQ(Parse(Binary("")).value().time.micros(), 5);
  EXPECT_THAT(JsonOf(Binary("", {{"ce_time", "1970-01-02 00:00"}})), HasSubstr("1970-01-02T00:00:00.000000Z"));
}

TEST(ArchivedEventTest, ADuplicateIsComparedByValue) {
  const auto content = [](const std::string& data) {
    v1::Kept kept;
    kept.set_record(Binary(data).SerializeAsString());
    return ComparableContentOf(kept);
  };
  EXPECT_EQ(content(R"({"a":1,"b":2})"), content(R"({"b": 2.0, "a": 1})"));
  EXPECT_NE(content("1"), content("2"));
  EXPECT_NE(content("a"), content("b"));
  EXPECT_NE(content("[[1],2]"), content("[[1,2]]"));
  EXPECT_NE(content("123456789012345678901234567890"), content("123456789012345678901234567891"));
}

}  // namespace
}  // namespace archive
