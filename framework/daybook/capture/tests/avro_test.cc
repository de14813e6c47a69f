#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <bit>
#include <fstream>
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/app/message_json.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/bus/internal/send_and_wait.h"
#include "daybook/bus/memory/internal/memory_bus.h"
#include "daybook/capture/internal/avro_records.h"
#include "daybook/capture/tests/parcel_database.h"
#include "daybook/cdc/internal/change_record.h"
#include "daybook/http/server.h"
#include "daybook/store/rocks/rocks_key_value.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::capture {
namespace {

using internal::AvroSchema;
using ::testing::HasSubstr;

constexpr char kClientSchema[] = R"({"type":"record","name":"Envelope","namespace":"depot.client","fields":[
  {"name":"before","type":["null",{"type":"record","name":"Value","fields":[
    {"name":"id","type":"long"},{"name":"code","type":"string"},
    {"name":"fee","type":[{"type":"bytes","logicalType":"decimal","scale":2},"null"],"default":"\u0000"},
    {"name":"at","type":["null",{"type":"long","connect.name":"io.debezium.time.Timestamp"}]}]}]},
  {"name":"after","type":["null","Value"]},
  {"name":"source","type":{"type":"record","name":"Source","fields":[
    {"name":"schema","type":"string"},{"name":"table","type":"string"}]}},
  {"name":"op","type":"string"}]})";

// A snapshot's row with the id 1, the code ACME, the fee -0.05 and the time 3 ms.
std::string ClientDatum() {
  constexpr char kBytes[] = "\0\2\2\10ACME\0\2\373\2\6\14public\14client\2r";
  return {kBytes, sizeof kBytes - 1};
}

std::string Framed(char id, const std::string& datum) { return std::string(4, '\0') + id + datum; }

TEST(AvroSchemaTest, TheSchemaGivesScalesAndUnitsToTheParser) {
  const cdc::Table table = {
      "public.client",
      {{"id", cdc::ColumnType::kInt64}, {"fee", cdc::ColumnType::kDecimal}, {"at", cdc::ColumnType::kTimestampMicros}},
      {"id"}};
  const cdc::Catalog catalog = cdc::Catalog::Make({table}, {{"client", "public.client", {}}}).value();
  const auto schema = AvroSchema::Parse(kClientSchema).value();
  const std::string text = schema->ToJson(ClientDatum()).value();
  cdc::Change change;
  ASSERT_EQ(cdc::ChangeParser(&catalog).Parse({.value = text}, change), absl::OkStatus());
  EXPECT_EQ(change.values[1], cdc::Value(cdc::Decimal{"-0.05"}));
  EXPECT_EQ(change.values[2], cdc::Value(std::int64_t{3000}));
  EXPECT_THAT(schema->nullable_defaults(), ::testing::ElementsAre("fee"));
}

TEST(AvroSchemaTest, FloatsHaveTheTextOfTheJsonConverter) {
  const auto schema = AvroSchema::Parse(R"({"type":"double"})").value();
  for (const char* text : {"0.0", "-0.0", "2.0", "0.001", "9.9E-4", "9999999.5", "1.0E7", "-1.5E300"}) {
    const auto bytes = std::bit_cast<std::array<char, 8>>(std::stod(text));
    EXPECT_EQ(schema->ToJson({bytes.data(), bytes.size()}).value(), text);
  }
}

TEST(AvroSchemaTest, DamagedDataAndUnboundedSchemasAreRefused) {
  const auto schema = AvroSchema::Parse(kClientSchema).value();
  const std::string datum = ClientDatum();
  for (std::size_t size = 0; size < datum.size(); ++size) EXPECT_FALSE(schema->ToJson(datum.substr(0, size)).ok());
  EXPECT_FALSE(schema->ToJson(datum + "x").ok());
  for (const char* branch : {"\1", "\4"}) EXPECT_FALSE(schema->ToJson(branch + datum.substr(1)).ok());
  EXPECT_FALSE(schema->ToJson(std::string(datum).replace(4, 1, "\377")).ok());
  for (const char* text : {"{", R"({"type":"what"})", R"({"type":"array","items":"null"})"}) {
    EXPECT_FALSE(AvroSchema::Parse(text).ok()) << text;
  }
}

// A live gateway with a mock registry.
class AvroCaptureTest : public ::testing::Test {
 protected:
  static constexpr char kTopic[] = "depot-north.public.client";

  void SetUp() override {
    http::Router router;
    router.Add(http::Method::kGet, "/api/schemas/ids/{id}",
               http::Answering([this](const http::Request& r) { return Respond(r); }));
    registry_ = http::Server::Start(std::move(router), {.address = "127.0.0.1:0"}).value();
    options_.schema_registry = {"http://" + registry_->address() + "/api/", "ann", directory_.path() + "/password"};
    std::ofstream(options_.schema_registry.password_file) << "right";
    ASSERT_EQ(bus_->admin().CreateTopic({.topic = kTopic}, absl::Minutes(1)), absl::OkStatus());
  }
  http::Response Respond(const http::Request& request) const {
    if (request.Header("Authorization") != login_.load()) return http::Response(http::StatusCode{401});
    if (request.raw_query() == "subject=linked-value")
      return {http::StatusCode::kOk, http::kJson, R"({"schema":"{\"type\":\"long\"}"})"};
    if (request.raw_query() == "subject=unknown-value") return http::Response(http::StatusCode::kNotFound);
    if (is_down_) return http::Response(http::StatusCode::kServiceUnavailable);
    const std::string_view id = request.PathParam("id");
    if (id == "9") return http::Response(http::StatusCode::kNotFound);
    return {http::StatusCode::kOk, http::kJson,
            absl::StrCat(R"({"schema":)", app::QuotedJson(kClientSchema),
                         id == "8" ? R"(,"schemaType":"PROTOBUF"})" : "}")};
  }
  void Send(const std::string& value) {
    const bus::OutgoingRecord record = {
        .topic = kTopic, .key = R"({"id":1})", .value = value, .timestamp = Timestamp::FromMillis(1000)};
    ASSERT_EQ(bus::SendAndWait(*bus_, "test", {&record, 1}, absl::Minutes(1)), absl::OkStatus());
  }
  void Start() {
    live_.reset();
    live_ = LiveGateway::Start(*bus_, options_).value();
  }
  void AwaitPause(const std::string& cause) {
    EXPECT_TRUE(testing::Eventually([&] { return live_->Readiness().ToString().find(cause) != std::string::npos; }))
        << live_->Readiness();
    EXPECT_FALSE(live_->status().caught_up);
    EXPECT_EQ(live_->status().phase, LiveGatewayStatus::Phase::kStandby);
    EXPECT_EQ(counters().applied + counters().dead_letters, 0);
  }
  void AwaitRecords(std::uint64_t count) {
    ASSERT_TRUE(testing::Eventually([&] {
      return live_->status().phase == LiveGatewayStatus::Phase::kStopped ||
             (live_->Readiness().ok() && counters().records == count);
    }));
    ASSERT_EQ(live_->Readiness(), absl::OkStatus());
  }
  // Release 0.5.0 ended a position with the digest of the converted record.
  void StorePositionLikeRelease050() {
    live_.reset();
    const auto rows = store::OpenRocksKeyValue({.path = directory_.path() + "/gateway-north"}).value();
    std::string position;
    for (const std::uint64_t field : {0, 1000, 0, 0, 0, 12345}) AppendVarint(position, field);
    const store::TableId table = rows->OpenTable("cdc.state").value();
    const std::string key = absl::StrCat("p", kTopic, std::string(4, '\0'));
    ASSERT_TRUE(rows->Get(table, key).value().has_value());
    store::WriteBatch batch;
    batch.Put(table, key, position);
    ASSERT_EQ(rows->Write(batch, store::Durability::kSynced), absl::OkStatus());
  }
  cdc::GatewayCounters counters() const { return live_->status().instances.front().counters; }

  testing::TemporaryDirectory directory_;
  std::atomic<const char*> login_ = "Basic YW5uOnJpZ2h0";
  std::atomic<bool> is_down_ = false;
  std::unique_ptr<http::Server> registry_;
  const std::unique_ptr<bus::Bus> bus_ = bus::NewMemoryBus();
  LiveGatewayOptions options_ = {
      .database = &Depot(), .data_dir = directory_.path(), .sources = {{"north", "depot-north"}}};
  std::unique_ptr<LiveGateway> live_;
};

TEST_F(AvroCaptureTest, AnOutageOrAWrongPasswordPausesCaptureAcrossARestart) {
  Send(Framed(7, ClientDatum()));
  is_down_ = true;
  Start();
  AwaitPause("status 503");
  std::ofstream(options_.schema_registry.password_file) << "wrong";
  Start();
  AwaitPause("--schema_registry_user");
  is_down_ = false;
  std::ofstream(options_.schema_registry.password_file) << "right";
  EXPECT_TRUE(testing::Eventually([&] { return live_->Readiness().ok() && counters().applied == 1; }));
  EXPECT_EQ(counters().dead_letters, 0);
}

TEST_F(AvroCaptureTest, ARestartContinuesButNotInAnotherTopicWithTheSameTimestamps) {
  for (int start = 0; start < 2; ++start) {
    Send(Framed(7, ClientDatum()));
    Start();
    ASSERT_NO_FATAL_FAILURE(AwaitRecords(1));
    live_.reset();
  }
  ASSERT_EQ(bus_->admin().DeleteTopic(kTopic, absl::Minutes(1)), absl::OkStatus());
  ASSERT_EQ(bus_->admin().CreateTopic({.topic = kTopic}, absl::Minutes(1)), absl::OkStatus());
  for (int record = 0; record < 2; ++record) Send(Framed(6, ClientDatum()));
  Start();
  EXPECT_TRUE(testing::Eventually([&] { return ReasonOf(live_->Readiness()) == "TOPIC_RECREATED"; }));
}

TEST_F(AvroCaptureTest, ItContinuesFromAPositionOfRelease050) {
  Send(Framed(7, ClientDatum()));
  Start();
  ASSERT_NO_FATAL_FAILURE(AwaitRecords(1));
  ASSERT_NO_FATAL_FAILURE(StorePositionLikeRelease050());
  Start();
  ASSERT_NO_FATAL_FAILURE(AwaitRecords(0));
  Send(Framed(7, ClientDatum()));
  ASSERT_NO_FATAL_FAILURE(AwaitRecords(1));
  Start();
  AwaitRecords(0);
}

TEST_F(AvroCaptureTest, OnlyDamagedRecordsAndSkippedSchemasAreDeadLettered) {
  for (const char id : {'\11', '\10', '\7'}) Send(Framed(id, ClientDatum()));
  Send(Framed(7, "\2"));
  Start();
  AwaitPause("--schema_registry_skip_ids=9");
  options_.schema_registry.skipped_ids = {9};
  Start();
  AwaitPause("PROTOBUF");
  options_.schema_registry.skipped_ids = {8, 9};
  Start();
  EXPECT_TRUE(testing::Eventually([&] { return counters().dead_letters == 3 && counters().applied == 1; }));
}

TEST_F(AvroCaptureTest, KeysInHeadersAreConvertedButUnframedRecordsAreNot) {
  internal::AvroRecords avro(internal::SchemaRegistry::Open(options_.schema_registry).value(), options_);
  const std::string framed = Framed(7, ClientDatum());
  const std::vector<bus::Header> moved = {{"__debezium.newkey", framed}, {"other", framed}};
  const std::vector<bus::Header> unframed = {{"apicurio.value.globalId", "1"}};
  bus::RecordBatch batch({{.headers = moved}, {.value = framed, .headers = unframed}}, nullptr);
  ASSERT_TRUE(testing::Eventually([&] { return avro.FetchSchemas(batch, absl::Seconds(1)); }));
  batch = avro.Convert(std::move(batch));
  EXPECT_THAT(std::string(batch.records()[0].headers[0].value.value_or("")), HasSubstr(R"("code":"ACME")"));
  EXPECT_EQ(batch.records()[0].headers[1].value, framed);
  EXPECT_EQ(batch.records()[1].value, framed);
}

TEST_F(AvroCaptureTest, EachTopicGetsTheSchemaOfItsContextWithAToken) {
  login_ = "Bearer right";
  const SchemaRegistryOptions registry = {.url = options_.schema_registry.url,
                                          .token_file = options_.schema_registry.password_file};
  internal::AvroRecords avro(internal::SchemaRegistry::Open(registry).value(), options_);
  const std::string client = Framed(7, ClientDatum());
  const std::string number = Framed(7, "\6");
  const std::vector<bus::Header> unframed = {{"__value_schema_id", "1"}};
  bus::RecordBatch batch({{.topic = "unknown", .value = client},
                          {.topic = "linked", .value = number},
                          {.value = client, .headers = unframed}},
                         nullptr);
  ASSERT_TRUE(testing::Eventually([&] { return avro.FetchSchemas(batch, absl::Seconds(1)); }));
  batch = avro.Convert(std::move(batch));
  EXPECT_THAT(std::string(batch.records()[0].value.value_or("")), HasSubstr("ACME"));
  EXPECT_EQ(batch.records()[1].value, "3");
  EXPECT_EQ(batch.records()[2].value, client);
}

TEST(SchemaRegistryTest, APasswordNeedsTls) {
  EXPECT_THAT(internal::SchemaRegistry::Check({"http://registry.invalid", "ann", "file"}).status().ToString(),
              HasSubstr("must use https"));
}

}  // namespace
}  // namespace daybook::capture
