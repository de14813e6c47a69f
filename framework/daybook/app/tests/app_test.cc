#include "daybook/app/app.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <memory>
#include <string>
#include <thread>

#include "daybook/app/tests/parcel.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app {
namespace {

using http::testing::Client;
using ::testing::HasSubstr;
using Headers = std::vector<std::pair<std::string, std::string>>;

// With one partition, and with several.
class AppTest : public ::testing::TestWithParam<std::size_t> {
 protected:
  void SetUp() override { Start(); }

  void Start(Settings settings = {}) {
    running_.reset();
    const Settings local = Settings::ForTests(directory_.path());
    settings.data_dir = local.data_dir;
    settings.may_start_empty = true;
    settings.partitions = GetParam();
    settings.edges.http_address = local.edges.http_address;
    settings.edges.grpc_address = local.edges.grpc_address;
    settings.edges.admin_address = local.edges.admin_address;
    auto started = MakeParcelApp().Start(settings);
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
    // Until all read models are complete, a write is answered before it can be shown.
    Client operators(running_->admin_port());
    while (operators.Get("/readyz")->status != 200) std::this_thread::yield();
  }

  auto Send(const std::string& method, const std::string& path, const std::string& body, const Headers& headers = {}) {
    Client client(running_->http_port());
    auto reply = client.Send(method, path, headers, body);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return *std::move(reply);
  }

  // Sends a parcel and returns its id.
  std::string SendParcel(const std::string& key, const std::string& client = "ACME",
                         const std::string& body = R"({"to":"Riga","size":"small"})") {
    const auto reply =
        Send("POST", "/clients/" + client + "/parcels", body, {{"Idempotency-Key", key}, {"Prefer", "wait=20"}});
    EXPECT_EQ(reply.status, 201) << reply.body;
    const auto row = boost::json::parse(reply.body);
    return std::string(row.at("id").as_string());
  }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<RunningApp> running_;
};

INSTANTIATE_TEST_SUITE_P(Partitions, AppTest, ::testing::Values(1, 4), ::testing::PrintToStringParamName());

TEST_P(AppTest, APostCreatesOnceAndSaysWhere) {
  const Headers headers = {{"Idempotency-Key", "k"}, {"Prefer", "wait=20"}};
  const auto first = Send("POST", "/clients/ACME/parcels", R"({"to":"Riga","size":"large","tags":["x"]})", headers);
  EXPECT_EQ(first.status, 201);
  const auto again = Send("POST", "/clients/ACME/parcels", R"({"tags":["x"],"size":"large","to":"Riga"})", headers);
  EXPECT_EQ(again.status, 201);
  EXPECT_EQ(again.body, first.body);
  EXPECT_EQ(Send("GET", std::string(first.Header("Location")), "").body, first.body);
  const auto other = Send("POST", "/clients/ACME/parcels", R"({"to":"Oslo"})", headers);
  EXPECT_EQ(other.status, 422);
  EXPECT_THAT(other.body, HasSubstr("idempotency-key-reused"));
  EXPECT_THAT(Send("POST", "/clients/ACME/parcels", R"({"to":"Oslo"})").body, HasSubstr("idempotency-key-required"));
}

TEST_P(AppTest, AWriteWithoutPreferenceIsAnsweredOnceItIsStored) {
  const auto accepted = Send("POST", "/clients/ACME/parcels", R"({"to":"Riga"})", {{"Idempotency-Key", "k"}});
  EXPECT_EQ(accepted.status, 202);
  const auto operation = boost::json::parse(accepted.body);
  EXPECT_EQ(operation.at("status"), "succeeded");
  const auto token = std::string(accepted.Header("Consistency-Token"));
  const std::string path(operation.at("resource").as_string());
  EXPECT_EQ(Send("GET", path, "", {{"Consistency-Token", token}}).status, 200);
  EXPECT_EQ(Send("GET", std::string(accepted.Header("Operation-Location")), "").status, 200);
  EXPECT_EQ(Send("GET", "/operations/0-157402e8-078d-5764-bea8-198235e56fd6", "").status, 404);
}

TEST_P(AppTest, AChangeNeedsWhatTheCallerHasSeen) {
  const std::string path = "/parcels/" + SendParcel("k");
  const std::string body = R"({"grams":250})";
  EXPECT_EQ(Send("PATCH", path, body).status, 428);
  EXPECT_EQ(Send("PATCH", path, body, {{"If-Match", "\"7\""}}).status, 412);
  const auto weighed = Send("PATCH", path, body, {{"If-Match", "\"9\", \"1\""}, {"Prefer", "wait=20"}});
  EXPECT_EQ(weighed.status, 200) << weighed.body;
  EXPECT_THAT(weighed.body, HasSubstr(R"("grams":250,"version":2)"));
  EXPECT_EQ(weighed.Header("ETag"), "\"2\"");
  EXPECT_EQ(Send("GET", path, "", {{"If-None-Match", "\"2\""}}).status, 304);
  EXPECT_EQ(Send("PATCH", "/parcels/nothing", body, {{"If-Match", "\"1\""}}).status, 404);
  EXPECT_EQ(Send("DELETE", path, "", {{"Prefer", "wait=20"}}).status, 204);
  EXPECT_EQ(Send("GET", path, "").status, 404);
}

TEST_P(AppTest, AnAnswerIsNeverOlderThanItsWriteWhicheverModelIsAwaited) {
  const std::string path = "/parcels/" + SendParcel("k");
  for (int grams = 1; grams <= 50; ++grams) {
    const std::string weight = "\"grams\":" + std::to_string(grams);
    const auto weighed = Send("PATCH", path, "{" + weight + "}",
                              {{"If-Match", "*"}, {"Prefer", "wait=20, models=\"parcels_by_client.v1\""}});
    ASSERT_EQ(weighed.status, 200) << weighed.body;
    ASSERT_THAT(weighed.body, HasSubstr(weight + ","));
  }
}

TEST_P(AppTest, AStarMeansThatSomethingExists) {
  const Headers key = {{"Idempotency-Key", "k"}, {"If-Match", "*"}};
  EXPECT_EQ(Send("POST", "/clients/ACME/parcels", R"({"to":"Riga"})", key).status, 412);
  const Headers only_new = {{"Idempotency-Key", "k"}, {"If-None-Match", "*"}};
  EXPECT_EQ(Send("POST", "/clients/ACME/parcels", R"({"to":"Riga"})", only_new).status, 202);
  EXPECT_EQ(Send("DELETE", "/parcels/" + SendParcel("k2"), "", {{"If-None-Match", "*"}}).status, 412);
}

TEST_P(AppTest, EveryMistakeInABodyIsNamed) {
  const auto reply = Send("POST", "/clients/ACME/parcels", R"({"to":7,"size":"huge","colour":"red","client_id":"B"})",
                          {{"Idempotency-Key", "k"}});
  EXPECT_EQ(reply.status, 400);
  for (const char* const pointer : {"/to", "/size", "/colour", "/client_id"}) {
    EXPECT_THAT(reply.body, HasSubstr("\"pointer\":\"" + std::string(pointer) + "\""));
  }
  const auto refused = Send("POST", "/clients/ACME/parcels", "{}", {{"Idempotency-Key", "k"}});
  EXPECT_EQ(refused.status, 422);
  EXPECT_THAT(refused.body, HasSubstr(R"("pointer":"/to")"));
}

TEST_P(AppTest, AListComesInPagesAndCanBeFiltered) {
  for (int i = 0; i < 5; ++i) SendParcel("k" + std::to_string(i));
  SendParcel("large", "ACME", R"({"to":"Riga","size":"large"})");
  SendParcel("other", "OTHER");
  std::size_t seen = 0;
  std::string cursor;
  do {
    const auto page = boost::json::parse(Send("GET", "/clients/ACME/parcels?limit=2&cursor=" + cursor, "").body);
    seen += page.at("items").as_array().size();
    const boost::json::value& next = page.at("next_cursor");
    cursor = next.is_null() ? "" : std::string(next.as_string());
  } while (!cursor.empty());
  EXPECT_EQ(seen, 6u);
  const auto large = boost::json::parse(Send("GET", "/clients/ACME/parcels?size=large", "").body);
  EXPECT_EQ(large.at("items").as_array().size(), 1u);
  EXPECT_EQ(Send("GET", "/clients/ACME/parcels?limit=0", "").status, 400);
  EXPECT_EQ(Send("GET", "/clients/ACME/parcels?colour=red", "").status, 400);
  EXPECT_EQ(Send("GET", "/clients/ACME/parcels?cursor=x", "").status, 400);
}

TEST_P(AppTest, ACallerGetsItsOwnClientsOnly) {
  Settings settings;
  settings.edges.admission.read_clients_header = "X-Read";
  settings.edges.admission.write_clients_header = "X-Write";
  Start(settings);
  const auto as = [](const std::string& client, Headers more = {}) {
    more.insert(more.end(), {{"X-Caller-Identity", "c"}, {"X-Read", client}, {"X-Write", client}});
    return more;
  };
  const std::string body = R"({"to":"Riga"})";
  EXPECT_EQ(Send("POST", "/clients/ACME/parcels", body, {{"Idempotency-Key", "k"}}).status, 401);
  EXPECT_EQ(Send("POST", "/clients/ACME/parcels", body, as("OTHER", {{"Idempotency-Key", "k"}})).status, 403);
  const auto sent =
      Send("POST", "/clients/ACME/parcels", body, as("ACME", {{"Idempotency-Key", "k"}, {"Prefer", "wait=20"}}));
  ASSERT_EQ(sent.status, 201) << sent.body;
  const std::string path(sent.Header("Location"));
  EXPECT_EQ(Send("GET", path, "", as("ACME")).status, 200);
  const auto denied = Send("GET", path, "", as("OTHER"));
  EXPECT_EQ(denied.status, 403);
  EXPECT_EQ(Send("DELETE", path, "", as("OTHER")).status, 403);
  EXPECT_EQ(Send("GET", "/parcels/nothing", "", as("OTHER")).status, 403);
  EXPECT_THAT(Send("GET", "/clients/ACME/parcels", "", as("OTHER")).body, HasSubstr("\"items\":[]"));
}

TEST_P(AppTest, TheApiDescribesItself) {
  const auto document = boost::json::parse(Send("GET", "/openapi.json", "").body);
  const auto& paths = document.at("paths").as_object();
  for (const char* const path : {"/clients/{client_id}/parcels", "/parcels/{id}", "/operations/{operation_id}"}) {
    EXPECT_TRUE(paths.contains(path)) << path;
  }
  EXPECT_TRUE(paths.at("/clients/{client_id}/parcels").as_object().contains("get"));
  EXPECT_TRUE(paths.at("/clients/{client_id}/parcels").as_object().contains("post"));
  EXPECT_TRUE(document.at("components").at("schemas").as_object().contains("daybook_test.v1.Parcel"));
}

TEST_P(AppTest, TagsAreKeptOnDisk) {
  SendParcel("k");
  running_.reset();
  const auto engine = MakeParcelApp().Open({.data_dir = directory_.path(), .partitions = GetParam()});
  ASSERT_TRUE(engine.ok()) << engine.status();
  std::uint64_t found = 0;
  for (runtime::Partition* const partition : (*engine)->partitions()) {
    found += partition->store().FindTag("to:Riga")->value();
    EXPECT_EQ(*partition->store().FindTag("to:Oslo"), Position());
  }
  EXPECT_EQ(found, 1u);
}

TEST_P(AppTest, OperatorsSetTheLogLevel) {
  Client operators(running_->admin_port());
  EXPECT_EQ(operators.Get("/log_level")->body, "info\n");
  EXPECT_EQ(operators.Send("PUT", "/log_level", {}, "warning")->body, "warning\n");
  EXPECT_EQ(operators.Send("PUT", "/log_level", {}, "loud")->status, 400);
  EXPECT_EQ(operators.Send("PUT", "/log_level", {}, "info")->status, 200);
  EXPECT_THAT(operators.Get("/status")->body, HasSubstr("\"name\":\"parcels.v1\""));
}

TEST(AppMistakesTest, AreNamedWhenItStarts) {
  testing::TemporaryDirectory directory;
  const auto refused = [&](const App& app) {
    return std::string(app.Start(Settings::ForTests(directory.path())).status().message());
  };
  App no_aggregate({.name = "x", .about = "", .version = ""});
  no_aggregate.Command<ParcelAggregate, pb::Weigh>(http::Method::kPut, "/parcels/{id}");
  EXPECT_THAT(refused(no_aggregate), HasSubstr("App::Add"));
  App no_field({.name = "x", .about = "", .version = ""});
  no_field.Add<ParcelAggregate>();
  no_field.Command<ParcelAggregate, pb::Weigh>(http::Method::kPut, "/boxes/{box}/parcels/{id}");
  EXPECT_THAT(refused(no_field), HasSubstr("no field box"));
  App no_model({.name = "x", .about = "", .version = ""});
  no_model.View<Parcels<false>, pb::Parcel>("/parcels/{id}");
  EXPECT_THAT(refused(no_model), HasSubstr("App::Project"));
  App no_old_model({.name = "x", .about = "", .version = ""});
  no_old_model.Add<ParcelAggregate>();
  no_old_model.Project<Parcels<true>, ParcelAggregate>().Replaces<Parcels<false>>();
  EXPECT_THAT(refused(no_old_model), HasSubstr("App::Replaces: there is no projection parcels.v1"));
  App same_version({.name = "x", .about = "", .version = ""});
  same_version.Add<ParcelAggregate>().Project<Parcels<false>, ParcelAggregate>();
  same_version.Project<Parcels<true>, ParcelAggregate>().Replaces<Parcels<false>>();
  EXPECT_THAT(refused(same_version), HasSubstr("the same ETags"));
}

TEST(AppAccessTest, GivingEveryCallerAllClientsNeedsAConfirmation) {
  const auto identify = [](HeaderValues) -> absl::StatusOr<Caller> { return Caller::Unlimited(); };
  const testing::TemporaryDirectory directory;
  App app = MakeParcelApp();
  app.Authenticate({.identify = identify, .grants_all_clients = true});
  EXPECT_THAT(app.Start(Settings::ForTests(directory.path())).status().ToString(),
              ::testing::HasSubstr("the aggregate parcel has a client_id"));
}

}  // namespace
}  // namespace daybook::app
