// A query service serves the routes that App declares, with a real command side behind an in-memory bus.
#include "daybook/topics/internal/query_service.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/identifiers.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/base/reason.h"
#include "daybook/forwarding/command_server.h"
#include "daybook/grpc/named_methods.h"
#include "daybook/grpc/status.h"
#include "daybook/http/testing/client.h"
#include "daybook/subscriptions/serve.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/forgetting_bus.h"
#include "daybook/testing/temporary_directory.h"
#include "daybook/topics/command_side.h"
#include "daybook/v1/operations.pb.h"
#include "google/protobuf/empty.pb.h"

namespace daybook::topics {
namespace {

namespace pb = daybook_test::v1;
using app::MakeParcelApp;
using app::ParcelAggregate;
using http::testing::Client;
using http::testing::Headers;
using http::testing::Reply;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kRiga[] = R"({"to":"Riga"})";
constexpr char kParcels[] = "/daybook_test.v1.Parcels/";
constexpr char kUnknownOperation[] = "/operations/0-157402e8-078d-5764-bea8-198235e56fd6";

Headers As(const std::string& client, Headers more = {}) {
  more.insert(more.end(), {{"x-caller-identity", "c"}, {"x-read", client}, {"x-write", client}});
  return more;
}

// The headers of a write that waits for the read models.
Headers Writing(const std::string& client, const std::string& key, Headers more = {}) {
  more.insert(more.end(), {{"idempotency-key", key}, {"prefer", "wait=60"}});
  return As(client, std::move(more));
}

pb::Send SendOf(const std::string& client) {
  pb::Send send;
  send.set_client_id(client);
  send.set_to("Riga");
  return send;
}

std::string StringIn(const Reply& reply, const char* field) {
  return std::string(boost::json::parse(reply.body).at(field).as_string());
}

// A client of one service.
struct Caller {
  Reply Send(const std::string& method, const std::string& path, const Headers& headers,
             const std::string& body = "") const {
    auto reply = Client(http_port, absl::Seconds(120)).Send(method, path, headers, body);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.value_or(Reply());
  }
  Reply Get(const std::string& path, const std::string& client = "*") const { return Send("GET", path, As(client)); }
  Reply Admin(const std::string& path) const { return Client(admin_port).Get(path).value_or(Reply()); }
  bool BecomesReady() const {
    return testing::Eventually([&] { return Admin("/readyz").status == 200; });
  }

  template <class Request, class Response>
  absl::Status Call(const std::string& path, const Request& request, Response& response, const Headers& headers) const {
    const auto channel =
        ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", grpc_port), ::grpc::InsecureChannelCredentials());
    ::grpc::ClientContext context;
    for (const auto& [name, value] : headers) context.AddMetadata(name, value);
    const ::grpc::internal::RpcMethod method(path.c_str(), ::grpc::internal::RpcMethod::NORMAL_RPC);
    return rpc::FromGrpc(::grpc::internal::BlockingUnaryCall(channel.get(), method, &context, request, &response));
  }
  absl::Status CallSendParcel(const Headers& headers) const {
    pb::Parcel parcel;
    return Call(absl::StrCat(kParcels, "SendParcel"), SendOf("ACME"), parcel, headers);
  }

  std::uint16_t http_port = 0;
  std::uint16_t grpc_port = 0;
  std::uint16_t admin_port = 0;
};

// Only the process that holds a log puts the log's random identity into its tokens.
std::string WithoutLogIdentities(std::string text) {
  for (const std::string label : {"Consistency-Token: ", R"(Token":")", R"(_token":")", R"(_token: ")"}) {
    for (std::size_t at = 0; (at = text.find(label, at)) != std::string::npos;) {
      at += label.size();
      const std::size_t size = text.find_first_of("\"\n", at) - at;
      std::optional<app::ConsistencyToken> token = app::ConsistencyToken::Parse(text.substr(at, size));
      if (!token) continue;
      token->log = 0;
      text.replace(at, size, token->Encode());
    }
  }
  return text;
}

// Sends requests, checks their status codes, and records their whole responses.
class Transcript {
 public:
  explicit Transcript(const Caller& caller) : caller_(caller) {}

  Reply Rest(int status, const std::string& method, const std::string& path, const Headers& headers,
             const std::string& body = "") {
    const Reply reply = caller_.Send(method, path, headers, body);
    std::string text = absl::StrCat(method, " ", path, ": ", reply.status, "\n");
    for (const auto& [name, value] : reply.headers) {
      if (name != "Date" && name != "Content-Length") absl::StrAppend(&text, name, ": ", value, "\n");
    }
    entries_.push_back(WithoutLogIdentities(text + reply.body));
    EXPECT_EQ(reply.status, status) << entries_.back();
    return reply;
  }

  template <class Response, class Request>
  Response Grpc(absl::StatusCode code, const std::string& path, const Request& request, const Headers& headers) {
    Response response;
    const absl::Status status = caller_.Call(path, request, response, headers);
    entries_.push_back(WithoutLogIdentities(absl::StrCat(path, ": ", status.ToString(), "\n", response.DebugString())));
    EXPECT_EQ(status.code(), code) << entries_.back();
    return response;
  }

  const std::vector<std::string>& entries() const { return entries_; }

 private:
  const Caller caller_;
  std::vector<std::string> entries_;
};

void PlayRest(Transcript& t) {
  const std::string list = "/clients/ACME/parcels";
  t.Rest(200, "GET", "/openapi.json", As("*"));
  t.Rest(401, "GET", list, {});
  t.Rest(404, "GET", "/parcels/none", As("*"));
  t.Rest(400, "POST", list, As("*"), kRiga);
  t.Rest(422, "POST", list, Writing("*", "rejected"), "{}");
  const Reply created = t.Rest(201, "POST", list, Writing("ACME", "a"), kRiga);
  const std::string path(created.Header("Location"));
  t.Rest(201, "POST", list, Writing("ACME", "a"), kRiga);
  t.Rest(422, "POST", list, Writing("ACME", "a"), R"({"to":"Oslo"})");
  t.Rest(304, "GET", path, As("ACME", {{"If-None-Match", std::string(created.Header("ETag"))}}));
  t.Rest(428, "PATCH", path, Writing("*", "b"), R"({"grams":5})");
  t.Rest(412, "PATCH", path, Writing("*", "c", {{"If-Match", "\"9\""}}), R"({"grams":5})");
  t.Rest(404, "PATCH", "/parcels/none", Writing("*", "d", {{"If-Match", "\"1\""}}), R"({"grams":5})");
  const Reply weighed = t.Rest(200, "PATCH", path, Writing("ACME", "e", {{"If-Match", "\"1\""}}), R"({"grams":5})");
  t.Rest(200, "GET", path, As("ACME", {{"Consistency-Token", std::string(weighed.Header("Consistency-Token"))}}));
  t.Rest(400, "GET", path, As("*", {{"Consistency-Token", "nonsense"}}));

  t.Rest(403, "GET", path, As("OTHER"));
  t.Rest(403, "GET", "/parcels/none", As("OTHER"));
  t.Rest(403, "DELETE", path, Writing("OTHER", "f"));
  t.Rest(403, "POST", list, Writing("OTHER", "g"), kRiga);
  t.Rest(200, "GET", list, As("OTHER"));
  const Headers write_only = {
      {"x-caller-identity", "c"}, {"x-write", "ACME"}, {"idempotency-key", "h"}, {"prefer", "wait=60"}};
  const std::string operation(t.Rest(202, "POST", list, write_only, kRiga).Header("Operation-Location"));
  t.Rest(200, "GET", operation, As("ACME"));
  t.Rest(403, "GET", operation, As("OTHER"));
  t.Rest(404, "GET", kUnknownOperation, As("*"));

  const auto post = [](const std::string& client) {
    return absl::StrCat(R"({"method":"POST","path":"/clients/)", client,
                        R"(/parcels","headers":{"Idempotency-Key":"i"},"body":{"to":"Bern"}})");
  };
  const Reply batch = t.Rest(200, "POST", "/operations:batch", As("ACME", {{"prefer", "wait=60"}}),
                             absl::StrCat(R"({"requests":[)", post("ACME"), ",", post("OTHER"), "]}"));
  EXPECT_THAT(batch.body, ::testing::AllOf(HasSubstr(R"("status":201)"), HasSubstr(R"("status":403)")));
  const Reply page = t.Rest(200, "GET", list + "?limit=2", As("ACME"));
  t.Rest(200, "GET", list + "?cursor=" + StringIn(page, "next_cursor"), As("ACME"));
  t.Rest(204, "DELETE", path, Writing("ACME", "j"));
  t.Rest(404, "GET", path, As("*"));
}

void PlayGrpc(Transcript& t) {
  using Code = absl::StatusCode;
  const std::string parcels = kParcels;
  const auto sent = t.Grpc<pb::Parcel>(Code::kOk, parcels + "SendParcel", SendOf("ACME"), Writing("ACME", "k"));
  t.Grpc<pb::Parcel>(Code::kPermissionDenied, parcels + "SendParcel", SendOf("ACME"), Writing("OTHER", "l"));
  pb::Weigh weigh;
  weigh.set_id(sent.id());
  weigh.set_grams(250);
  t.Grpc<google::protobuf::Empty>(Code::kAborted, parcels + "WeighParcel", weigh,
                                  Writing("*", "m", {{"if-match", "\"9\""}}));
  v1::BatchRequest batch;
  v1::BatchCommand& command = *batch.add_requests();
  command.mutable_command()->PackFrom(weigh);
  command.set_if_match("\"1\"");
  t.Grpc<v1::BatchResponse>(Code::kOk, "/daybook.v1.Operations/Batch", batch, As("ACME", {{"prefer", "wait=60"}}));
  pb::GetParcelRequest get;
  get.set_id(sent.id());
  EXPECT_EQ(t.Grpc<pb::Parcel>(Code::kOk, parcels + "GetParcel", get, As("ACME")).grams(), 250);
  t.Grpc<pb::Parcel>(Code::kPermissionDenied, parcels + "GetParcel", get, As("OTHER"));
  pb::ListParcelsRequest list;
  list.set_client_id("ACME");
  EXPECT_EQ(t.Grpc<pb::ListParcelsResponse>(Code::kOk, parcels + "ListParcels", list, As("ACME")).items_size(), 3);
}

std::vector<std::string> PlayAll(const Caller& caller) {
  Transcript transcript(caller);
  PlayRest(transcript);
  PlayGrpc(transcript);
  return transcript.entries();
}

app::Settings RestrictingSettings(const std::string& data_dir) {
  app::Settings settings = app::Settings::ForTests(data_dir);
  settings.edges.admission.read_clients_header = "x-read";
  settings.edges.admission.write_clients_header = "x-write";
  return settings;
}

// Records how a query service calls an extension.
struct Probe final : app::Extension {
  absl::Status Start(app::Engine& /*engine*/, app::Host& /*host*/) override {
    was_started = true;
    return absl::OkStatus();
  }
  absl::Status Serve(const app::ApiContext& context, http::Router& /*router*/,
                     std::vector<rpc::ServiceEntry>& /*services*/) override {
    engine = context.engine;
    return absl::OkStatus();
  }

  bool was_started = false;
  std::optional<app::Engine*> engine;
};

class QueryServiceTest : public ::testing::Test {
 protected:
  struct Query : Caller {
    explicit Query(App declared) : service(std::move(declared)) {}

    App service;
    Probe* probe = nullptr;
    app::Host host{{"parcels-query", "0.1.0", ""}};
  };

  void SetUp() override {
    const CommandService service = {.name = "parcels-command",
                                    .aggregates = AggregatesOf(MakeParcelApp()),
                                    .command_topics = {"parcels.commands"},
                                    .routes = {{.category = "parcel", .events_topic = "parcels.events"}}};
    auto started = CommandSide::Start({.service = service, .data_dir = directory_.path() + "/command"}, *bus_);
    ASSERT_TRUE(started.ok()) << started.status();
    side_ = *std::move(started);
    ASSERT_TRUE(testing::Eventually([&] { return side_->CommandsReadiness().ok() && side_->TopicsReadiness().ok(); }));
  }

  // Returns the address at which the command side now accepts writes.
  std::string ServeWrites(const std::string& address = "127.0.0.1:0") {
    forwarding::CommandServerOptions options;
    options.address = address;
    options.copies = [this] { return std::vector{forwarding::CopyState{.health = side_->CommandsReadiness()}}; };
    options.timelines = [this] { return side_->timelines(); };
    options.copy_of = [this](PartitionId) {
      return std::shared_ptr<store::EventStore>(std::shared_ptr<void>(), &side_->store());
    };
    server_ = forwarding::CommandServer::Start(options, side_->router(), side_->partition()).value();
    return absl::StrCat("127.0.0.1:", server_->port());
  }

  internal::QueryServiceOptions Options(const std::string& writes_address = "", const std::string& name = "query") {
    internal::QueryServiceOptions options;
    options.program = "parcels-query";
    options.captured = "source";
    options.data_dir = directory_.path() + "/" + name;
    options.events_topics = {"parcels.events"};
    options.edges = RestrictingSettings("").edges;
    options.writes.address = writes_address;
    return options;
  }

  std::unique_ptr<Query> Start(const internal::QueryServiceOptions& options, App declared = MakeParcelApp()) {
    auto query = std::make_unique<Query>(std::move(declared));
    auto probe = std::make_unique<Probe>();
    query->probe = probe.get();
    query->service.With(std::move(probe));
    const app::Edges* const edges = internal::StartQueryService(options, query->service, *bus_, query->host).value();
    query->host.NoteStarted();
    query->http_port = edges->rest_port();
    query->grpc_port = edges->grpc_port();
    query->admin_port = query->host.admin_port();
    return query;
  }

  // Executes a command on the command side, and returns its consistency token.
  std::string Store(const std::string& id, const std::string& client = "ACME") {
    const auto outcome = runtime::Executor<ParcelAggregate>(side_->partition()).ExecuteAndWait(id, SendOf(client), {});
    return app::History().TokenOf("parcels", outcome.value().place()).Encode();
  }

  testing::TemporaryDirectory directory_;
  std::unique_ptr<bus::Bus> bus_ = testing::NewForgettingMemoryBus();
  std::unique_ptr<CommandSide> side_;
  std::unique_ptr<forwarding::CommandServer> server_;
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
  EXPECT_EQ(side_->store().DurableWatermark(), Position(2));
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
  internal::QueryServiceOptions options = Options(ServeWrites());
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
  const internal::QueryServiceOptions options = Options(ServeWrites());
  const auto query = Start(options, std::move(declared));
  ASSERT_TRUE(query->BecomesReady());
  EXPECT_FALSE((*query->probe->engine)->has_whole_log());
  EXPECT_FALSE(query->probe->was_started);
  const Reply refused = query->Get("/events");
  EXPECT_EQ(refused.status, 409);
  EXPECT_THAT(refused.body, HasSubstr("log-not-here"));
  std::vector<std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(options.data_dir)) {
    files.push_back(entry.path().filename().string());
  }
  EXPECT_THAT(files, ::testing::UnorderedElementsAre("history", "read-models"));
  std::vector<std::string> checks;
  for (const auto& check : query->host.health().Report()) checks.push_back(check.name);
  EXPECT_THAT(checks, ElementsAre("first_load", "follows", "read_models"));
}

// Serves routes that the parcel app also declares.
class OwnParcelRoutes final : public app::Extension {
  absl::Status Serve(const app::ApiContext& /*context*/, http::Router& router,
                     std::vector<rpc::ServiceEntry>& services) override {
    for (const char* const path : {"/parcels/{parcel}", "/openapi.json", "/clients/{client}/{anything}"}) {
      router.Add(http::Method::kGet, path, http::Answering([](const http::Request&) {
                   return http::Response(http::StatusCode::kOk, http::kPlainText, "own");
                 }));
    }
    services.push_back(grpc_.entry());
    return absl::OkStatus();
  }

  rpc::NamedMethods grpc_{"daybook_test.v1.Parcels",
                          {{"SendParcel", [](const std::string& /*request*/, rpc::BytesCall call) {
                              call.Refuse(absl::AlreadyExistsError("own"), "parcels");
                            }}}};
};

TEST_F(QueryServiceTest, AnExtensionKeepsItsOwnRoutes) {
  App declared = MakeParcelApp();
  declared.With(std::make_unique<OwnParcelRoutes>());
  const auto query = Start(Options(ServeWrites()), std::move(declared));
  ASSERT_TRUE(query->BecomesReady());
  EXPECT_EQ(query->Get("/parcels/1").body, "own");
  EXPECT_EQ(query->Get("/openapi.json").body, "own");
  EXPECT_EQ(query->CallSendParcel(Writing("*", "a")).message(), "own");
  EXPECT_THAT(query->Get("/clients/ACME/parcels").body, HasSubstr("items")) << "a more specific route is another one";
  EXPECT_EQ(query->Send("DELETE", "/parcels/1", Writing("*", "b")).status, 204) << "and so is another method";
}

TEST_F(QueryServiceTest, ARouteThatIsDeclaredTwicePreventsTheStart) {
  App declared = MakeParcelApp();
  declared.View<app::Parcels<false>, pb::Parcel>("/parcels/{id}");
  app::Host host({"parcels-query", "0.1.0", ""});
  EXPECT_THAT(internal::StartQueryService(Options(), declared, *bus_, host).status().ToString(), HasSubstr("is taken"));
}

// Has kCopies rows for each parcel of the client BIG, and one for other parcels.
template <int kCopies>
struct CopiedParcels {
  static constexpr std::string_view kName = "copied.v1";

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
    internal::QueryServiceOptions options = Options(writes_address, name);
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
