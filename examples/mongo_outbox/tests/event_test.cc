#include "mongo_outbox/event.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <set>

#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"

namespace mongo_outbox {
namespace {

using ::testing::HasSubstr;

Document Parse(const std::string& json) {
  bson_t parsed;
  DAYBOOK_CHECK(bson_init_from_json(&parsed, json.c_str(), -1, nullptr), "the test's JSON is invalid");
  Document document;
  bson_concat(document.get(), &parsed);
  bson_destroy(&parsed);
  return document;
}

// Converts the changes that record.py has recorded.
class MongoEventTest : public ::testing::Test {
 protected:
  absl::StatusOr<Document> Convert(const std::string& label) const {
    std::ifstream file(RECORDING);
    for (std::string line; std::getline(file, line);) {
      const Document recorded = Parse(line);
      if (recorded["label"].text() != label) continue;
      std::vector<Write> writes;
      DAYBOOK_RETURN_IF_ERROR(AddWrites(format_, recorded["change"], writes));
      return EventOfWrite(format_, writes.back());
    }
    return absl::NotFoundError(label);
  }
  std::string Field(const std::string& label, const char* name) const {
    return std::string(Convert(label).value()[name].text());
  }
  std::string Subject(const std::string& key) const { return SubjectOf(format_, Parse(R"({"k":)" + key + "}")["k"]); }
  Document Backfilled(const Document& document, const std::string& name = "initial") const {
    return EventOfBackfill(format_, name, ClusterTime(5), document.view());
  }

  EventFormat format_{.source = "/quotes", .entity = "quote", .type_field = "kind"};
};

TEST_F(MongoEventTest, ANewValueOfTheTypeFieldIsTheType) {
  EXPECT_EQ(Field("insert with type", "type"), "quote.requested");
  EXPECT_EQ(Field("set type", "type"), "quote.priced");
  EXPECT_EQ(Field("replace with new type", "type"), "quote.bound");
}

TEST_F(MongoEventTest, AnOldOrUnusableTypeFieldGivesTheGenericType) {
  for (const char* label : {"keep type", "set same type", "replace with same type"}) {
    EXPECT_EQ(Field(label, "type"), "quote.updated") << label;
  }
  EXPECT_EQ(Field("insert", "type"), "quote.created");
  EXPECT_EQ(Field("values", "type"), "quote.created");
}

TEST_F(MongoEventTest, ADeleteCarriesTheLastState) {
  EXPECT_EQ(Field("delete", "type"), "quote.deleted");
  EXPECT_EQ(Field("delete", "data"), R"({"_id":7,"kind":"quote.bound"})");
}

TEST_F(MongoEventTest, OmitsExactlyTheNamedPathsAlsoInsideArrays) {
  format_.omit = {"cars.score", "cov"};
  EXPECT_EQ(Field("insert", "data"), R"({"_id":7,"cover":1,"score":9,"cars":[{"seats":2}]})");
  format_.omit = {"cover", "score"};
  EXPECT_EQ(Field("insert", "data"), R"({"_id":7,"cars":[{"seats":2,"score":5}]})");
}

TEST_F(MongoEventTest, WildcardsAndAllowedFieldsReachIntoMapsAndArrays) {
  const Document document = Parse(R"({"_id":1,"map":{"a.b":{"x":1,"y":2},"c":3},"list":[{"x":1,"y":2},4]})");
  format_.omit = {"list.*.x", "map.*.x"};
  EXPECT_EQ(Backfilled(document)["data"].text(), R"({"_id":1,"map":{"a.b":{"y":2},"c":3},"list":[{"y":2},4]})");
  format_.only = {"list.y", "map"};
  EXPECT_EQ(Backfilled(document)["data"].text(), R"({"map":{"a.b":{"y":2},"c":3},"list":[{"y":2}]})");
  EXPECT_EQ(Field("delete", "key"), "{}");
}

TEST_F(MongoEventTest, ATypeCanRepeatButNeverNamesADeletion) {
  format_.type_on_every_write = format_.key_only_deletions = true;
  EXPECT_EQ(Field("set same type", "type"), "quote.priced");
  EXPECT_EQ(Field("delete", "type"), "quote.deleted");
  EXPECT_EQ(Field("delete", "key"), R"({"_id":7})");
  EXPECT_EQ(Field("delete", "data"), "");
}

TEST_F(MongoEventTest, ABackfillKeepsTheDocumentsTypeAndTime) {
  format_.time_field = "at";
  const auto event = [this](const std::string& at) {
    return Backfilled(Parse(R"({"_id":1,"kind":"k","at":)" + at + "}"));
  };
  for (const char* at : {R"({"$date":"2021-03-01T00:00:00Z"})", R"("2021-03-01T01:00:00+01:00")", "1614556800",
                         "1614556800000.0", R"({"$oid":"603c2e800000000000000000"})"}) {
    EXPECT_EQ(event(at)["occurred"].time().millis(), 1'614'556'800'000) << at;
  }
  for (const char* at : {"null", "20210301", "1e300", R"("soon")"}) EXPECT_FALSE(event(at)["occurred"].exists()) << at;
  EXPECT_EQ(event("null")["type"].text(), "k");
}

TEST_F(MongoEventTest, KeysHaveTheirUsualFormUnlessTheOutboxUsesJson) {
  const std::string uuid = R"({ "$binary" : { "base64" : "++++AAAAQACAAAAAAAAAAQ==", "subType" : "04" } })";
  EXPECT_EQ(Subject(uuid), "quote/fbefbe00-0000-4000-8000-000000000001");
  EXPECT_EQ(Subject("70.0"), "quote/70");
  EXPECT_EQ(Subject(R"({"$numberDecimal":"70.00"})"), "quote/70");
  EXPECT_EQ(Subject(R"({"a":"\" b","n":1})"), R"(quote/{"a":"\" b","n":1})");
  format_.subjects = SubjectStyle::kJson;
  EXPECT_EQ(Subject(uuid), "quote/" + uuid);
}

TEST_F(MongoEventTest, AnOmittedTypeFieldStillSetsTheType) {
  format_.omit = {"kind"};
  EXPECT_EQ(Field("insert with type", "type"), "quote.requested");
  EXPECT_EQ(Field("insert with type", "data"), R"({"_id":7})");
}

TEST_F(MongoEventTest, WritesRelaxedOrCanonicalExtendedJson) {
  for (const char* part :
       {R"("big":9007199254740993)", R"({ "$numberDouble" : "NaN" })", R"("a\u0000b")",
        R"({ "$numberDecimal" : "0.10" })", R"({ "$date" : { "$numberLong" : "253402300800000" } })"}) {
    EXPECT_THAT(Field("values", "data"), HasSubstr(part));
  }
  format_.json = JsonMode::kCanonical;
  EXPECT_THAT(Field("values", "data"), HasSubstr(R"("big":{ "$numberLong" : "9007199254740993" })"));
}

TEST_F(MongoEventTest, PlainJsonIsWrittenAsItWasRead) {
  const std::string json = R"({"a\"\\":[0.1,1.0,-0.0,1e+300,-5,true,false,null,[],{}],"":"é\u001f"})";
  EXPECT_EQ(ToJson(Parse(json).view(), JsonMode::kRelaxed), json);
}

TEST_F(MongoEventTest, SequencesSortAsText) {
  EXPECT_LT(Field("insert", "sequence"), Field("set type", "sequence"));
  EXPECT_LT(SequenceOf(ClusterTime(9)), SequenceOf(ClusterTime(10)));
  EXPECT_EQ(SequenceOf(Parse(R"({"t":{"$timestamp":{"t":2147483648,"i":1}}})")["t"]), "09223372036854775809");
}

TEST_F(MongoEventTest, IdsAreRepeatableAndDistinct) {
  EXPECT_EQ(Field("insert", "id"), Field("insert", "id"));
  EXPECT_NE(Field("insert", "id"), Field("insert with type", "id"));
  const Document first = Backfilled(Document("_id", 1));
  EXPECT_EQ(first["id"].text(), Backfilled(Document("_id", 1))["id"].text());
  EXPECT_NE(first["id"].text(), Backfilled(Document("_id", "1"))["id"].text());
  EXPECT_NE(first["id"].text(), Backfilled(Document("_id", 1), "second")["id"].text());
}

TEST_F(MongoEventTest, DifferentKeysHaveDifferentShortSubjects) {
  EXPECT_EQ(Subject("1"), "quote/1");
  EXPECT_EQ(Subject(R"("1")"), R"(quote/"1")");
  EXPECT_EQ(Subject(R"("Q-1")"), "quote/Q-1");
  const std::string hex = R"("0123456789abcdef01234567")";
  const std::string long_text = '"' + std::string(5000, 'x');
  std::set<std::string> subjects;
  for (const std::string& key : std::vector<std::string>{
           "-1", R"("-1")", R"("\"-1\"")", "1.5", R"("1.5")", "true", R"("true")", "null", R"("null")", R"("")", "{}",
           R"("{}")", hex, R"({"$oid":)" + hex + "}", long_text + "a\"", long_text + "b\""}) {
    EXPECT_TRUE(subjects.insert(Subject(key)).second) << key;
    EXPECT_LT(Subject(key).size(), 100U);
  }
}

TEST_F(MongoEventTest, MissingImagesADropAndARenameEndTheStream) {
  for (const char* label : {"update without images", "delete without images", "rename", "drop"}) {
    EXPECT_EQ(Convert(label).status().code(), absl::StatusCode::kDataLoss) << label;
  }
}

TEST_F(MongoEventTest, InvalidTextBecomesADeadLetterAtAnyDepth) {
  for (const Document& document :
       {Document("_id", 1, "a", "\xff"), Document("_id", "\xff"),
        Document("_id", 1, "a", Document("b", "\xff", "c", 1)), Document("_id", 1, "a", Document("\xff", 1)),
        Document("_id", 1, "a", Document::Array("\xff"))}) {
    const Document event = Backfilled(document);
    EXPECT_EQ(event["reason"].text(), "INVALID_DOCUMENT") << event["data"].text();
  }
}

}  // namespace
}  // namespace mongo_outbox
