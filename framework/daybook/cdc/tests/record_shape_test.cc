// Rule R10: records of another shape are set aside with their likely cause, and the same before and after a restart.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/cdc/internal/change_record.h"
#include "daybook/cdc/tests/gateway_fixture.h"

namespace daybook::cdc {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class RecordShapeTest : public test::GatewayFixture {
 protected:
  // The newest dead letter.
  std::string Letter() const {
    std::ifstream in(options_.dead_letter_directory + "/gateway.ndjson");
    std::string last;
    for (std::string line; std::getline(in, line);) last = line;
    return last;
  }
};

TEST_F(RecordShapeTest, EachNamesTheSettingToChangeBeforeAndAfterARestart) {
  using std::string_literals::operator""s;
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"({"id":1,"name":"Ann"})", "ExtractNewRecordState"},
      {R"({"id":1,"name":"Ann","__op":"u","__deleted":"false"})", "ExtractNewRecordState"},
      {R"({"schema":{"type":"struct"},"payload":{"id":1,"name":"Ann"}})", "ExtractNewRecordState"},
      {R"({"id":"ab","status":"open"})", "ExtractNewRecordState"},
      {R"({"id":"ab","status":"END"})", "ExtractNewRecordState"},
      {R"({"id":1,"op":"u"})", "ExtractNewRecordState"},
      {R"({"before":{"id":1},"after":null,"ts_ms":1})", "transforms"},
      {R"({"specversion":"1.0","id":"1","source":"/debezium","type":"x","data":{"before":{"id":1},"after":null}})",
       "extension.attributes.enable"},
      {"\0\0\0\0\7\2\4ab"s, "schema registry"},
      {"\0\0\0\0\7{\"id\":1}"s, "schema registry"},
      {R"({"op":"c","after":{"id":1},"source":{"connector":"mysql","db":"public","table":"owner"}})",
       "mysql connector is not supported"},
      {"Struct{after=Struct{id=1}}", "value.converter"},
      {R"("{\"op\":\"c\"}")", "value.converter"},
      {R"({"schema":{},"payload":"text"})", "ExtractNewRecordState"},
  };
  std::uint64_t letters = 0;
  for (const auto& [value, cause] : cases) {
    for (int restart = 0; restart < 2; ++restart) {
      Open();
      EXPECT_THAT(Sent({make_.Raw("bos.public.owner", "{\"id\":1}", value)}), IsEmpty()) << value;
      EXPECT_EQ(counters().dead_letters, 1u) << value;
      EXPECT_THAT(Letter(), HasSubstr(cause)) << value;
      ++letters;
      // A good record of the topic changes nothing for the next one.
      Sent({make_.Owner(2, "Bob", static_cast<std::int64_t>(letters), "", 'u')});
    }
  }
}

TEST_F(RecordShapeTest, WithoutADirectoryTheReasonIsLoggedAndNothingIsKept) {
  options_.dead_letter_directory = "";
  ::testing::internal::CaptureStderr();
  EXPECT_THAT(Sent({make_.Raw("bos.public.owner", "{\"id\":1}", R"({"id":1,"name":"Ann"})")}), IsEmpty());
  const std::string logged = ::testing::internal::GetCapturedStderr();
  EXPECT_EQ(counters().dead_letters, 1u);
  EXPECT_THAT(logged, HasSubstr("ExtractNewRecordState"));
  EXPECT_FALSE(std::filesystem::exists("/gateway.ndjson"));
}

TEST_F(RecordShapeTest, ACapturedTableUnderAnotherNameIsSetAside) {
  const auto change = [this](const std::string& topic, const std::string& table, const std::string& more = "") {
    return make_.Raw(topic, "{\"id\":1}",
                     absl::StrCat(R"({"after":{"id":1,"name":"Ann"},"op":"c","source":{"schema":"public","table":")",
                                  table, R"(","lsn":7)", more, "}}"));
  };
  EXPECT_THAT(Sent({change("bos.public.owner", "owner_2026")}), IsEmpty());
  EXPECT_THAT(Letter(), HasSubstr("publish_via_partition_root"));
  EXPECT_THAT(Sent({change("bos.public.owner_p2026_01", "owner_p2026_01"), change("all", "owner_default")}), IsEmpty());
  EXPECT_EQ(counters().dead_letters, 3u);
  // By its columns: a partition of any name, and a table that has moved to another schema.
  EXPECT_THAT(Sent({change("bos.public.owner_eu", "owner_eu"), change("x", R"(owner","schema":"fx)")}), IsEmpty());
  EXPECT_EQ(counters().dead_letters, 5u);
  EXPECT_THAT(Letter(), HasSubstr("fx.owner is not captured and looks like public.owner under another name"));
  EXPECT_THAT(Sent({change("bos.public.owner", "owner", R"(,"connector":"mysql")")}), IsEmpty());
  EXPECT_THAT(Letter(), HasSubstr("PostgreSQL connector"));
  // Other tables are nobody's business here.
  const Record history =
      make_.Raw("x", "{\"history_id\":1}",
                R"({"after":{"id":1,"name":"Ann"},"op":"c","source":{"schema":"public","table":"owner_history"}})");
  EXPECT_THAT(Sent({change("bos.public.dbz_signal", "dbz_signal"), history}), IsEmpty());
  EXPECT_EQ(counters().dead_letters, 6u);
  EXPECT_EQ(counters().ignored, 2u);
  // A routed topic carries a captured table under its own name.
  EXPECT_THAT(Sent({change("people", "owner")}), ElementsAre("owner/1 Ann [] {}"));
}

class ColumnFormTest : public ::testing::Test {
 protected:
  static Catalog Make() {
    const auto maybe = [](const char* name, ColumnType type, int scale = 0) {
      return Column{name, type, Nullability::kNull, Presence::kOptional, scale};
    };
    return *Catalog::Make({{"public.t",
                            {{"id", ColumnType::kInt64},
                             maybe("amount", ColumnType::kDecimal, 2),
                             maybe("at", ColumnType::kTimestampMicros),
                             maybe("day", ColumnType::kDate)},
                            {"id"}}},
                          {});
  }
  // The column's value, or the error.
  std::string Read(const std::string& column, const std::string& json, const std::string& type = "") {
    const std::string envelope = absl::StrCat(R"({"after":{"id":1,")", column, "\":", json,
                                              R"(},"source":{"schema":"public","table":"t","lsn":7},"op":"c"})");
    const std::string schema =
        absl::StrCat(R"({"fields":[{"field":"after","fields":[{"field":")", column, R"(","name":")", type, "\"}]}]}");
    // Sorted members, as jq -S writes them: the schema follows the row.
    const Record record =
        make_.Raw("bos.public.t", "{\"id\":1}",
                  type.empty() ? envelope : absl::StrCat("{\"payload\":", envelope, ",\"schema\":", schema, "}"));
    if (const absl::Status status = parser_.Parse(record, change_); !status.ok()) return std::string(status.message());
    const Value& value = change_.values[static_cast<std::size_t>(catalog_.tables()[0].ColumnIndex(column))];
    if (const auto* number = std::get_if<std::int64_t>(&value)) return absl::StrCat(*number);
    return std::get<Decimal>(value).text;
  }

  test::ChangeMaker make_;
  const Catalog catalog_ = Make();
  ChangeParser parser_{&catalog_};
  Change change_;
};

TEST_F(ColumnFormTest, DecimalsKeepEveryDigitAndAreNotGuessed) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"("8888")", "-7989.16"},  // base64: digits would have a point
      {R"("12E4")", "-26620.88"},
      {R"("88.88")", "88.88"},
      {"12345678901234567.89", "12345678901234567.89"},
      {"1.25E1", "12.50"},
      {"-1E-2", "-0.01"},
      {"0", "0.00"},
      {"-0.0", "0.00"},
      {"12.345", "12.345"},
      {R"("Infinity")", "Infinity"},
      {R"("NEGATIVE_INFINITY")", "-Infinity"},
  };
  for (const auto& [json, text] : cases) EXPECT_EQ(Read("amount", json), text) << json;
  EXPECT_THAT(Read("amount", "\"?\""), HasSubstr("decimal.handling.mode"));
}

TEST_F(ColumnFormTest, TimesAreReadInTheUnitThatTheSchemaNamesOrRefused) {
  EXPECT_EQ(Read("at", "1529507596945104"), "1529507596945104");
  EXPECT_EQ(Read("at", "0"), "0");
  EXPECT_EQ(Read("at", "4000000000000"), "4000000000000");  // on 16 February 1970
  for (const char* other : {"1529507596945104000", "1529507596945"}) {
    EXPECT_THAT(Read("at", other), HasSubstr("time.precision.mode")) << other;
  }
  EXPECT_THAT(Read("at", "\"2018-06-20T15:13:16Z\""), HasSubstr("time.precision.mode"));
  EXPECT_EQ(Read("at", "1529507596945", "org.apache.kafka.connect.data.Timestamp"), "1529507596945000");
  EXPECT_EQ(Read("at", "1529507596945", "io.debezium.time.Timestamp"), "1529507596945000");
  EXPECT_EQ(Read("at", "1529507596945104000", "io.debezium.time.NanoTimestamp"), "1529507596945104");
}

TEST_F(ColumnFormTest, InfinityComesAfterAndBeforeAllOthers) {
  for (const auto& [column, future, past] :
       {std::tuple("at", "9223372036825200000", "-9223372036832400000"), std::tuple("day", "2147483647", "-2147483648"),
        std::tuple("day", "-622191234", "622191232")}) {
    EXPECT_EQ(Read(column, future), absl::StrCat(kInfiniteFuture)) << future;
    EXPECT_EQ(Read(column, past), absl::StrCat(kInfinitePast)) << past;
  }
  EXPECT_EQ(Read("day", "20000"), "20000");
}

TEST_F(ColumnFormTest, ALogicalMessageIsReadInBase64AndInHexadecimal) {
  for (const char* content : {"eyJ0eXBlIjoieCJ9", "7b2274797065223a2278227d"}) {
    ASSERT_EQ(parser_.Parse(make_.Message("p", content, "70"), change_), absl::OkStatus());
    EXPECT_EQ(change_.message_content, R"({"type":"x"})") << content;
  }
}

}  // namespace
}  // namespace daybook::cdc
