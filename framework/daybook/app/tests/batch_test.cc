#include "daybook/api/internal/batch.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <iostream>
#include <memory>
#include <random>
#include <string>
#include <utility>
#include <vector>

#include "daybook/app/tests/parcel.h"
#include "daybook/base/internal/budget.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/v1/operations.pb.h"

namespace daybook::app {
namespace {

namespace json = boost::json;
using http::testing::Client;
using ::testing::HasSubstr;
using Headers = std::vector<std::pair<std::string, std::string>>;

// A service with a log of its own.
class BatchedService {
 public:
  explicit BatchedService(Settings settings = {}) {
    const Settings local = Settings::ForTests(directory_.path());
    settings.data_dir = local.data_dir;
    settings.may_start_empty = true;
    settings.edges.http_address = local.edges.http_address;
    settings.edges.grpc_address = local.edges.grpc_address;
    settings.edges.admin_address = local.edges.admin_address;
    auto started = MakeParcelApp().Start(settings);
    EXPECT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
  }

  http::testing::Reply Send(const std::string& method, const std::string& path, const std::string& body,
                            const Headers& headers = {}) {
    Client client(running_->http_port());
    auto reply = client.Send(method, path, headers, body);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return *std::move(reply);
  }

  http::testing::Reply SendBatch(const json::array& requests, const Headers& headers = {}) {
    return Send("POST", "/operations:batch", json::serialize(json::object{{"requests", requests}}), headers);
  }

  json::array Responses(const json::array& requests, const Headers& headers = {}) {
    const auto reply = SendBatch(requests, headers);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return json::parse(reply.body).at("responses").as_array();
  }

  std::uint16_t grpc_port() const { return running_->grpc_port(); }

 private:
  testing::TemporaryDirectory directory_;
  std::unique_ptr<RunningApp> running_;
};

json::object Write(const char* method, const std::string& path, json::object body, json::object headers) {
  return {{"method", method}, {"path", path}, {"headers", std::move(headers)}, {"body", std::move(body)}};
}

json::object SendTo(const std::string& to, const std::string& key) {
  return Write("POST", "/clients/ACME/parcels", {{"to", to}}, {{"Idempotency-Key", key}});
}

std::vector<std::int64_t> StatusesOf(const json::array& responses) {
  std::vector<std::int64_t> statuses;
  for (const json::value& one : responses) statuses.push_back(one.at("status").as_int64());
  return statuses;
}

// What a write was answered with, without what depends on the moment or on the identity of the log.
std::string Lasting(int status, json::value body) {
  if (json::object* const object = body.if_object()) {
    object->erase("pending");
    if (json::value* const token = object->if_contains("consistency_token")) {
      *token = ConsistencyToken::Parse(std::string(token->as_string())).value().position.value();
    }
  }
  return std::to_string(status) + " " + json::serialize(body);
}

json::array RandomWrites(std::mt19937_64& random, const std::vector<std::string>& ids) {
  json::array writes;
  for (int i = 0; i < 120; ++i) {
    if (!writes.empty() && random() % 8 == 0) {
      writes.push_back(writes[random() % writes.size()]);  // sent again
      continue;
    }
    const std::string key = "key " + std::to_string(random() % 60);
    const std::string path = "/parcels/" + ids[random() % ids.size()];
    const std::string revision = "\"" + std::to_string(1 + random() % 5) + "\"";
    switch (random() % 6) {
      case 0:
        writes.push_back(SendTo(random() % 3 == 0 ? "" : "Riga", key));
        break;
      case 1:
        writes.push_back(Write("DELETE", path, {}, {{"Idempotency-Key", key}}));
        break;
      case 2:
        writes.push_back(Write("PATCH", path, {{"colour", "red"}}, {{"If-Match", revision}}));
        break;
      case 3:
        writes.push_back(Write("POST", "/nowhere", {}, {}));
        break;
      default:
        writes.push_back(Write("PATCH", path, {{"grams", static_cast<std::int64_t>(random() % 3)}},
                               {{"Idempotency-Key", key}, {"If-Match", random() % 2 == 0 ? "*" : revision}}));
    }
  }
  return writes;
}

TEST(BatchTest, ABatchWhoseWritesDoNotFitIntoMemoryIsRefusedAsAWhole) {
  BatchedService service;
  json::array writes;
  for (int i = 0; i < 300; ++i) writes.push_back(SendTo("Oslo", std::to_string(i)));
  daybook::internal::Allowance& memory = daybook::internal::Budget::OfProcess().request_bytes();
  {
    const daybook::internal::Lease others(memory, memory.limit() - (1 << 20));
    EXPECT_EQ(service.SendBatch(writes).status, 503);
    const json::array responses = service.Responses({SendTo("Rome", "0"), SendTo("Rome", "299")});
    for (const json::value& response : responses) EXPECT_LT(response.at("status").as_int64(), 300) << response;
  }
  EXPECT_EQ(service.Responses(writes).size(), writes.size());
  EXPECT_TRUE(testing::Eventually([&] { return memory.used() == 0; }));
}

TEST(BatchTest, ComesToWhatItsWritesComeToOneByOne) {
  const std::uint64_t seed = std::random_device()();
  std::cout << "seed " << seed << "\n";
  SCOPED_TRACE("seed " + std::to_string(seed));
  std::mt19937_64 random(seed);
  BatchedService single;
  BatchedService batched;
  std::vector<std::string> ids;
  for (const char* const key : {"a", "b", "c"}) {
    const json::array created = batched.Responses({SendTo("Oslo", key)});
    const std::string path(created.at(0).at("body").at("resource").as_string());
    EXPECT_EQ(single.Send("POST", "/clients/ACME/parcels", R"({"to":"Oslo"})", {{"Idempotency-Key", key}}).status, 202);
    ids.push_back(path.substr(path.rfind('/') + 1));
  }
  const json::array writes = RandomWrites(random, ids);
  const json::array answers = batched.Responses(writes);
  ASSERT_EQ(answers.size(), writes.size());
  for (std::size_t i = 0; i < writes.size(); ++i) {
    const json::value& write = writes[i];
    Headers headers;
    for (const auto& header : write.at("headers").as_object()) {
      headers.emplace_back(std::string(header.key()), std::string(header.value().as_string()));
    }
    const auto reply =
        single.Send(std::string(write.at("method").as_string()), std::string(write.at("path").as_string()),
                    json::serialize(write.at("body")), headers);
    EXPECT_EQ(Lasting(static_cast<int>(answers[i].at("status").as_int64()), answers[i].at("body")),
              Lasting(reply.status, json::parse(reply.body)))
        << json::serialize(write);
  }
}

TEST(BatchTest, WaitsForTheReadModelsAndShowsWhatItWrote) {
  BatchedService service;
  const auto reply =
      service.SendBatch({SendTo("Riga", "1"), SendTo("", "2"), SendTo("Oslo", "3")}, {{"Prefer", "wait=20"}});
  const json::array responses = json::parse(reply.body).at("responses").as_array();
  EXPECT_EQ(StatusesOf(responses), (std::vector<std::int64_t>{201, 422, 201}));
  EXPECT_EQ(responses[0].at("body").at("to"), "Riga");
  EXPECT_EQ(responses[0].at("headers").at("ETag"), "\"1\"");
  EXPECT_EQ(responses[1].at("body").at("errors").at(0).at("pointer"), "/to");
  const std::string last(responses[2].at("headers").at("Location").as_string());
  EXPECT_EQ(
      service.Send("GET", last, "", {{"Consistency-Token", std::string(reply.Header("Consistency-Token"))}}).status,
      200);
  EXPECT_EQ(reply.Header("Consistency-Token"), responses[2].at("headers").at("Consistency-Token").as_string());
}

TEST(BatchTest, ReturnsOperationsOnceItsRowsHaveFilledIt) {
  BatchedService service;
  const json::object large = {{"to", "Riga"}, {"tags", json::array{std::string(500'000, 'x')}}};
  const json::array created =
      service.Responses(json::array(1, Write("POST", "/clients/ACME/parcels", large, {{"Idempotency-Key", "1"}})),
                        {{"Prefer", "wait=20"}});
  const std::string path(created[0].at("headers").at("Location").as_string());
  const json::array writes(100, Write("PATCH", path, {{"grams", 5}}, {{"If-Match", "*"}}));
  const std::vector<std::int64_t> statuses = StatusesOf(service.Responses(writes, {{"Prefer", "wait=20"}}));
  EXPECT_EQ(std::ranges::count(statuses, 200), 9);
  EXPECT_EQ(std::ranges::count(statuses, 202), 91);
}

TEST(BatchTest, ListsALimitedNumberOfErrors) {
  BatchedService service;
  const auto errors = [&](std::size_t elements) {
    return json::parse(service.SendBatch(json::array(elements, 1)).body).at("errors").as_array();
  };
  ASSERT_EQ(errors(1000).size(), 101U);
  EXPECT_EQ(errors(1000).back().at("code"), "TOO_MANY_ERRORS");
  EXPECT_EQ(errors(300'000).size(), 1U);
}

TEST(BatchTest, AnErrorAtAHugeFieldNameKeepsItsCode) {
  BatchedService service;
  const json::array writes(
      1, Write("POST", "/clients/ACME/parcels", {{std::string(100'000, 'x'), 1}}, {{"Idempotency-Key", "1"}}));
  EXPECT_EQ(service.Responses(writes, {})[0].at("body").at("errors").at(0).at("code"), "UNKNOWN_FIELD");
}

TEST(BatchTest, CountsAsItsWritesAgainstTheCallersLimit) {
  Settings settings;
  settings.edges.admission.requests_per_second_max = 0.001;
  settings.edges.admission.requests_burst = 3;
  BatchedService service(settings);
  EXPECT_EQ(StatusesOf(service.Responses({SendTo("Riga", "1"), SendTo("Oslo", "2"), SendTo("Bern", "3")})),
            (std::vector<std::int64_t>{202, 202, 202}));
  EXPECT_EQ(service.SendBatch({SendTo("Rome", "4")}).status, 429);
}

TEST(BatchTest, TakesOnlyWhatItCanCarryOut) {
  BatchedService service;
  EXPECT_EQ(service.Responses({}).size(), 0u);
  EXPECT_EQ(service.SendBatch(json::array(kBatchRequestsMax + 1, SendTo("Riga", "1"))).status, 413);
  EXPECT_EQ(service.Send("POST", "/operations:batch", "{}").status, 400);
  const auto key = service.SendBatch({SendTo("Riga", "1")}, {{"Idempotency-Key", "all"}});
  EXPECT_EQ(key.status, 400);
  EXPECT_THAT(key.body, HasSubstr("header-of-one-request"));
  const auto malformed = service.SendBatch({SendTo("Riga", "1"), Write("GET", "/parcels/1", {}, {}),
                                            Write("POST", "clients", {}, {{"X-Caller-Identity", "root"}}), 7});
  EXPECT_EQ(malformed.status, 400);
  for (const char* const pointer :
       {"/requests/1/method", "/requests/2/path", "/requests/2/headers/X-Caller-Identity", "/requests/3"}) {
    EXPECT_THAT(malformed.body, HasSubstr("\"pointer\":\"" + std::string(pointer) + "\""));
  }
  const json::array nested = service.Responses({Write("POST", "/operations:batch", {{"requests", json::array()}}, {})});
  EXPECT_EQ(StatusesOf(nested), std::vector<std::int64_t>{400});
}

TEST(BatchTest, IsNoWayAroundALimitOfTheCaller) {
  Settings settings;
  settings.edges.admission.read_clients_header = "X-Read";
  settings.edges.admission.write_clients_header = "X-Write";
  settings.edges.admission.requests_per_second_max = 0.001;
  settings.edges.admission.requests_burst = 3;
  BatchedService service(settings);
  const json::array writes = {SendTo("Riga", "1"),
                              Write("POST", "/clients/OTHER/parcels", {{"to", "x"}}, {{"Idempotency-Key", "2"}}),
                              SendTo("Oslo", "3"), SendTo("Bern", "4")};
  const json::array responses =
      service.Responses(writes, {{"X-Caller-Identity", "c"}, {"X-Read", "ACME"}, {"X-Write", "ACME"}});
  EXPECT_EQ(StatusesOf(responses), (std::vector<std::int64_t>{202, 403, 202, 429}));
}

TEST(BatchTest, IsDescribed) {
  BatchedService service;
  const json::value document = json::parse(service.Send("GET", "/openapi.json", "").body);
  const json::value& body = document.at("paths").at("/operations:batch").at("post").at("requestBody");
  const json::value& requests = body.at("content").at("application/json").at("schema").at("properties").at("requests");
  EXPECT_EQ(requests.at("maxItems"), kBatchRequestsMax);
  const json::array& kinds = requests.at("items").at("anyOf").as_array();
  ASSERT_EQ(kinds.size(), 3u);
  EXPECT_EQ(kinds[0].at("properties").at("path").at("pattern"), "^/clients/[^/]+/parcels$");
}

class GrpcBatchTest : public ::testing::Test {
 protected:
  template <class Command>
  static void Add(v1::BatchRequest& batch, const Command& command, const std::string& key,
                  const std::string& match = "") {
    v1::BatchCommand& one = *batch.add_requests();
    one.mutable_command()->PackFrom(command);
    one.set_idempotency_key(key);
    one.set_if_match(match);
  }

  ::grpc::Status Call(const v1::BatchRequest& batch, v1::BatchResponse& response, bool with_key = false) {
    const auto channel = ::grpc::CreateChannel("127.0.0.1:" + std::to_string(service_.grpc_port()),
                                               ::grpc::InsecureChannelCredentials());
    ::grpc::ClientContext context;
    if (with_key) context.AddMetadata("idempotency-key", "k");
    return ::grpc::internal::BlockingUnaryCall(
        channel.get(),
        ::grpc::internal::RpcMethod("/daybook.v1.Operations/Batch", ::grpc::internal::RpcMethod::NORMAL_RPC), &context,
        batch, &response);
  }

  BatchedService service_;
};

TEST_F(GrpcBatchTest, CarriesOutCommandsOfDifferentTypesInOrder) {
  v1::BatchRequest first;
  pb::Send send;
  send.set_client_id("ACME");
  send.set_to("Riga");
  Add(first, send, "1");
  send.set_to("");
  Add(first, send, "2");
  send.set_to("Oslo");
  Add(first, send, "");
  Add(first, pb::Parcel(), "3");
  v1::BatchResponse response;
  ::grpc::Status status = Call(first, response);
  ASSERT_TRUE(status.ok()) << status.error_message();
  ASSERT_EQ(response.responses_size(), 4);
  EXPECT_FALSE(response.responses(0).has_error());
  EXPECT_EQ(response.responses(0).revision(), 1u);
  EXPECT_EQ(response.responses(1).error().code(), ::grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_THAT(response.responses(1).error().DebugString(), HasSubstr("NO_ADDRESS"));
  EXPECT_THAT(response.responses(2).error().DebugString(), HasSubstr("IDEMPOTENCY_KEY_REQUIRED"));
  EXPECT_THAT(response.responses(3).error().DebugString(), HasSubstr("UNKNOWN_COMMAND_TYPE"));

  v1::BatchRequest second;
  pb::Weigh weigh;
  weigh.set_id(response.responses(0).id());
  Add(second, weigh, "", "\"1\"");
  Add(second, weigh, "", "\"1\"");
  Add(second, weigh, "", "\"2\"");
  ASSERT_TRUE(Call(second, response).ok());
  EXPECT_EQ(response.responses(0).revision(), 2u);
  EXPECT_EQ(response.responses(1).error().code(), ::grpc::StatusCode::ABORTED);
  EXPECT_EQ(response.responses(2).revision(), 3u);
}

TEST_F(GrpcBatchTest, RefusesWhatItCannotCarryOut) {
  v1::BatchResponse response;
  EXPECT_EQ(Call(v1::BatchRequest(), response, true).error_code(), ::grpc::StatusCode::INVALID_ARGUMENT);
  v1::BatchRequest large;
  for (std::size_t i = 0; i <= kBatchRequestsMax; ++i) large.add_requests();
  EXPECT_EQ(Call(large, response).error_code(), ::grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_TRUE(Call(v1::BatchRequest(), response).ok());
}

TEST_F(GrpcBatchTest, ABatchWhoseWritesDoNotFitIntoMemoryIsRefusedAsAWhole) {
  v1::BatchRequest large;
  for (std::size_t i = 0; i < kBatchRequestsMax; ++i) large.add_requests();
  v1::BatchResponse response;
  daybook::internal::Allowance& memory = daybook::internal::Budget::OfProcess().request_bytes();
  daybook::internal::Lease others(memory, memory.limit() - (1 << 20));
  EXPECT_THAT(Call(large, response).error_message(), HasSubstr("none of this batch was executed"));
  others.GiveBack();
  EXPECT_TRUE(Call(large, response).ok());
}

}  // namespace
}  // namespace daybook::app
