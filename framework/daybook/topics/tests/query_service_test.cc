// A query service serves the routes that App declares, with a real command side behind an in-memory bus.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/base/reason.h"
#include "daybook/grpc/internal/status.h"
#include "daybook/http/testing/client.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/internal/forgetting_bus.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/testing/tests/reserved_address.h"
#include "daybook/topics/internal/query/query_role.h"
#include "daybook/topics/internal/query/writes_server.h"
#include "daybook/topics/tests/parcel_caller.h"
#include "daybook/topics/tests/topic_service.h"
#include "daybook/v1/operations.pb.h"

namespace daybook::topics {
namespace {

using app::MakeParcelApp;
using app::ParcelAggregate;
using ::testing::Not;

struct QueryOptions : internal::QueryRoleOptions {
  std::string data_dir;
};

class QueryServiceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    const KafkaTopics topics = {.command_topics = {"parcels.commands"},
                                .routes = {{.category = "parcel", .events_topic = "parcels.events"}}};
    side_ = std::make_unique<TopicService>(MakeParcelApp(), topics, *bus_, directory_.path() + "/command");
    ASSERT_TRUE(testing::Eventually([&] { return side_->stages().Readiness().ok(); }));
  }

  // Returns the address at which the command side now accepts writes.
  std::string ServeWrites(const std::string& address = testing::ReserveAddress()) {
    server_ = std::make_unique<app::Host>(observe::BuildInfo{"parcels", "", ""});
    return internal::ServeWrites({.writes = {address, {}}}, side_->engine(), *server_).value();
  }

  QueryOptions Options(const std::string& writes_address = "", const std::string& name = "query") {
    QueryOptions options;
    options.program = "parcels-query";
    options.data_dir = directory_.path() + "/" + name;
    options.events_topics = {"parcels.events"};
    options.writes.address = writes_address;
    return options;
  }

  std::unique_ptr<Node> Start(const QueryOptions& options, App declared = MakeParcelApp()) {
    declared.With(Role(options));
    return std::make_unique<Node>(std::move(declared), options.data_dir);
  }
  std::unique_ptr<app::Extension> Role(const internal::QueryRoleOptions& options) {
    return internal::NewQueryRole(options, bus_.get());
  }

  // Executes a command on the command side, and returns its consistency token.
  std::string Store(const std::string& id, const std::string& client = "ACME") {
    const auto outcome =
        runtime::Executor<ParcelAggregate>(side_->engine().partition()).ExecuteAndWait(id, SendOf(client), {});
    return app::History().TokenOf("parcels", outcome.value().place()).Encode();
  }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<bus::Bus> bus_ = testing::NewForgettingMemoryBus();
  std::unique_ptr<TopicService> side_;
  std::unique_ptr<app::Host> server_;
};

TEST_F(QueryServiceTest, ItRespondsLikeTheServiceInOneProcess) {
  const auto running = MakeParcelApp().Start(RestrictingSettings(directory_.path() + "/single")).value();
  const Caller single = {running->http_port(), running->grpc_port(), running->admin_port()};
  const auto query = Start(Options(ServeWrites()));
  ASSERT_TRUE(single.BecomesReady());
  ASSERT_TRUE(query->BecomesReady());
  const std::vector<std::string> expected = PlayAll(single);
  const std::vector<std::string> actual = PlayAll(*query);
  ASSERT_EQ(actual.size(), expected.size());
  for (std::size_t i = 0; i < expected.size(); ++i) EXPECT_EQ(actual[i], expected[i]);
}

TEST_F(QueryServiceTest, WhileTheCommandServiceIsAwayItServesOnlyReads) {
  const std::string address = ServeWrites();
  const auto query = Start(Options(address));
  ASSERT_TRUE(query->BecomesReady());
  const auto post = [&](const std::string& key) {
    return query->Send("POST", "/clients/ACME/parcels", Writing("ACME", key), kRiga);
  };
  const std::string path(post("a").Header("Location"));
  server_.reset();
  ASSERT_TRUE(testing::Eventually([&] { return !(*query->probe->engine)->partition().health().ok(); }));
  for (const Reply& reply : {post("b"), query->Get(kUnknownOperation)}) {
    EXPECT_EQ(reply.status, 503);
    EXPECT_THAT(reply.body, HasSubstr("command-service-away"));
  }
  EXPECT_EQ(ReasonOf(query->CallSendParcel(Writing("*", "b"))), "COMMAND_SERVICE_AWAY");
  EXPECT_EQ(query->Get(path, "ACME").status, 200);
  EXPECT_EQ(query->Admin("/readyz").status, 200);
  EXPECT_THAT(query->Admin("/metrics").body, HasSubstr("\ncommand_service_away 1\n"));
  ServeWrites(address);
  EXPECT_TRUE(testing::Eventually([&] { return post("b").status == 201; }));
  EXPECT_EQ(side_->engine().store().DurableWatermark(), Position(2));
}

TEST_F(QueryServiceTest, WithoutAWritesAddressItRefusesWritesAndOperations) {
  const auto query = Start(Options());
  ASSERT_TRUE(query->BecomesReady());
  EXPECT_EQ(query->Send("GET", "/parcels/1", As("ACME", {{"Consistency-Token", Store("1")}})).status, 200);
  for (const Reply& reply :
       {query->Send("POST", "/clients/ACME/parcels", Writing("*", "a"), kRiga),
        query->Send("PATCH", "/parcels/1", As("*"), "malformed"),
        query->Send("POST", "/operations:batch", As("*"), R"({"requests":[]})"), query->Get(kUnknownOperation)}) {
    EXPECT_EQ(reply.status, 501);
    EXPECT_THAT(reply.body, ::testing::AllOf(HasSubstr("not-served-here"), HasSubstr("--writes_address")));
  }
  EXPECT_EQ(query->Send("DELETE", "/parcels/1", {}).status, 401);
  EXPECT_EQ(ReasonOf(query->CallSendParcel(As("*"))), "NOT_SERVED_HERE");
  v1::BatchResponse response;
  EXPECT_EQ(ReasonOf(query->Call("/daybook.v1.Operations/Batch", v1::BatchRequest(), response, As("*"))),
            "NOT_SERVED_HERE");
  EXPECT_EQ(query->probe->engine, std::optional<app::Engine*>(nullptr));
  EXPECT_THAT(query->Admin("/metrics").body, Not(HasSubstr("command_service_")));
}

TEST_F(QueryServiceTest, ItNeverResponds404DuringTheFirstLoad) {
  app::Host upstream({"parcels-command", "0.1.0", ""});
  upstream.pages().Add(http::Method::kGet, "/status", http::Answering([](const http::Request&) {
                         return http::Response(http::StatusCode::kOk, http::kJson,
                                               R"({"stages":{"events":{"durable_position":1}}})");
                       }));
  ASSERT_TRUE(upstream.ServeAdmin("127.0.0.1:0").ok());
  QueryOptions options = Options(ServeWrites());
  options.upstream_admin = {upstream.admin_address()};
  Start(options).reset();  // a restart must continue to wait
  const auto query = Start(options);
  ASSERT_TRUE(testing::Eventually([&] { return (*query->probe->engine)->models().Readiness().ok(); }));
  EXPECT_THAT(query->Get("/parcels/1").body, HasSubstr("catching-up"));
  EXPECT_EQ(query->Get("/clients/ACME/parcels").status, 503);
  pb::GetParcelRequest get;
  get.set_id("1");
  pb::Parcel parcel;
  EXPECT_EQ(ReasonOf(query->Call(absl::StrCat(kParcels, "GetParcel"), get, parcel, As("*"))), "CATCHING_UP");
  Store("1");
  upstream.NoteStarted();
  int status = 0;
  ASSERT_TRUE(testing::Eventually([&] { return (status = query->Get("/parcels/1").status) != 503; }));
  EXPECT_EQ(status, 200);
}

TEST_F(QueryServiceTest, ItHoldsNoLogAndServesNoSubscriptions) {
  App declared = MakeParcelApp();
  declared.With(subscriptions::Serve());
  const QueryOptions options = Options(ServeWrites());
  const auto query = Start(options, std::move(declared));
  ASSERT_TRUE(query->BecomesReady());
  EXPECT_FALSE((*query->probe->engine)->has_whole_log());
  EXPECT_FALSE(query->probe->was_started);
  const Reply refused = query->Get("/events");
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.body, HasSubstr("log-not-here"));
  ASSERT_TRUE(testing::Eventually([&] { return std::filesystem::exists(options.data_dir + "/folds"); }));
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(options.data_dir)) {
    files.push_back(entry.path().filename().string());
  }
  EXPECT_THAT(files, ::testing::UnorderedElementsAre("folds", "history", "read-models"));
  EXPECT_THAT(query->Admin("/readyz?verbose").body,
              ::testing::AllOf(HasSubstr("first_load"), HasSubstr("follows"), HasSubstr("read_models"),
                               Not(HasSubstr("partition"))));
}

TEST_F(QueryServiceTest, ARouteThatIsDeclaredTwicePreventsTheStart) {
  App declared = MakeParcelApp();
  declared.View<app::Parcels<false>, pb::Parcel>("/parcels/{id}");
  declared.With(Role(Options()));
  EXPECT_THAT(declared.Start(RestrictingSettings(Options().data_dir)).status().ToString(), HasSubstr("is taken"));
}

// Has kCopies rows for each parcel of the client BIG, and one for other parcels.
template <int kCopies>
struct CopiedParcels {
  static constexpr std::string_view kName = "copied.v1";
  using RowMessage = pb::Parcel;

  static void On(const Recorded<pb::Sent>& recorded, ViewWriter& out) {
    pb::Parcel row;
    row.set_client_id(recorded.event.parcel().client_id());
    const std::string bytes = row.SerializeAsString();
    int copies = 1;
    if (row.client_id() == "BIG") copies = kCopies;
    for (int i = 0; i < copies; ++i) out.Put(absl::StrCat(row.client_id(), i), bytes);
  }
  static void On(const Recorded<pb::Weighed>& /*recorded*/, ViewWriter& /*out*/) {}
  static void On(const Recorded<pb::Discarded>& /*recorded*/, ViewWriter& /*out*/) {}
};

template <int kCopies>
App WithCopiedParcels() {
  App declared = MakeParcelApp();
  declared.Project<CopiedParcels<kCopies>, ParcelAggregate>();
  declared.List<CopiedParcels<kCopies>, pb::Parcel>("/copies");
  return declared;
}

TEST_F(QueryServiceTest, AnEncryptedCursorIsValidWhereverTheSecretIsTheSame) {
  Store("1", "BIG");
  Store("2", "SMALL");
  ASSERT_TRUE(testing::Eventually([&] { return side_->publisher().stats().published == Position(2); }));
  const auto start = [&](const std::string& writes_address, const std::string& name, const std::string& secret,
                         App declared) {
    QueryOptions options = Options(writes_address, name);
    options.cursor_secret = secret;
    auto query = Start(options, std::move(declared));
    EXPECT_TRUE(query->BecomesReady());
    return query;
  };
  auto issuer = start("", "issuer", "secret", WithCopiedParcels<100'001>());
  const std::string cursor = StringIn(issuer->Get("/copies", "SMALL"), "next_cursor");
  ASSERT_THAT(cursor, ::testing::StartsWith("s."));
  const std::string next = "/copies?cursor=" + cursor;
  EXPECT_THAT(start(ServeWrites(), "other", "secret", WithCopiedParcels<1>())->Get(next, "SMALL").body,
              HasSubstr(R"("client_id":"SMALL")"));

  issuer.reset();
  issuer = start("", "issuer", "", WithCopiedParcels<100'001>());
  const std::string own = "/copies?cursor=" + StringIn(issuer->Get("/copies", "SMALL"), "next_cursor");
  EXPECT_EQ(issuer->Get(own, "SMALL").status, 200);
  const Reply refused = start("", "other", "", WithCopiedParcels<1>())->Get(own, "SMALL");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body, HasSubstr("another cursor secret"));
}

// Passes commands to another engine in this process.
class LogOfEngine final : public app::SharedLog {
 public:
  explicit LogOfEngine(app::Engine& engine) : engine_(engine) {}
  std::size_t partitions() const override { return engine_.partitions().size(); }
  absl::StatusOr<runtime::Partition*> Open(const runtime::PartitionOptions& /*each*/,
                                           const std::vector<store::EventStore*>& /*stores*/) override {
    return &engine_.partition();
  }
  absl::Status Start(const bus::CommandRouter& /*router*/) override { return absl::OkStatus(); }
  void Leave() override {}
  void Stop(absl::Duration /*grace*/) override {}

 private:
  app::Engine& engine_;
};

TEST(ExternalEventsTest, ReadModelsFollowOneSourceForEachPartition) {
  const App declared = MakeParcelApp();
  app::EngineOptions options;
  options.partitions = 2;
  const auto writer = declared.OpenAggregates(options).value();
  projection::StoreEventSource first(writer->partitions()[0]->store());
  projection::StoreEventSource second(writer->partitions()[1]->store());
  options.shared_log = std::make_shared<LogOfEngine>(*writer);
  options.external_events.sources = {&first};
  EXPECT_EQ(declared.Open(options).status().code(), absl::StatusCode::kInvalidArgument);
  options.external_events.sources.push_back(&second);
  const auto reader = declared.Open(options).value();
  for (int i = 0; i < 20; ++i) {
    ASSERT_TRUE(reader->executor<ParcelAggregate>().ExecuteAndWait(absl::StrCat(i), SendOf("ACME"), {}).ok());
  }
  ASSERT_TRUE(first.end() != Position() && second.end() != Position());
  EXPECT_EQ(reader->LogEnds(), writer->LogEnds());
  ASSERT_TRUE(reader->models().CatchUp(writer->LogEnds(), absl::Minutes(1)).ok());
  const projection::ReadModel model = reader->models().Model("parcels.v1").value();
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(model.Get(absl::StrCat(i)).value().has_value()) << i;
}

}  // namespace
}  // namespace daybook::topics
