// What App's routes do for restricted callers, for keys of several parts, and for idempotency keys that have expired.
#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>
#include <grpcpp/impl/client_unary_call.h>
#include <grpcpp/impl/codegen/proto_utils.h>
#include <gtest/gtest.h>
#include <pthread.h>

#include <array>
#include <boost/json.hpp>
#include <cstddef>
#include <memory>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/synchronization/notification.h"
#include "daybook/app/app.h"
#include "daybook/app/tests/parcel.h"
#include "daybook/http/testing/client.h"
#include "daybook/projection/states.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/fake_clock.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::app::routes_test {
namespace {

using http::testing::Client;
using http::testing::Headers;
using http::testing::Reply;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// One row for each parcel, under "to/id". Weighing a parcel adds a copy of its row for each gram.
struct ByAddress {
  static constexpr std::string_view kName = "by_address.v1";
  using RowMessage = pb::Parcel;

  static void On(const Recorded<pb::Sent>& recorded, ViewWriter& out) {
    pb::Parcel row;
    row.set_id(std::string(recorded.stream.key()));
    row.set_client_id(recorded.event.parcel().client_id());
    row.set_to(recorded.event.parcel().to());
    out.Put(Key(row.to(), row.id()), row);
  }
  static void On(const Recorded<pb::Weighed>& recorded, ViewWriter& out) {
    const std::string key = "Riga/" + std::string(recorded.stream.key());
    const std::string row = out.Get(key).value_or("");
    for (std::int64_t i = 0; i < recorded.event.grams() && !row.empty(); ++i) out.Put(absl::StrCat(key, "-", i), row);
  }
  static void On(const Recorded<pb::Discarded>& /*recorded*/, ViewWriter& /*out*/) {}
};

// Only the projection's thread fails to fold a crate for "nowhere".
struct Crate {
  static constexpr std::string_view kCategory = "crate";
  using State = pb::Parcel;
  using Command = std::variant<pb::Send>;
  using Event = std::variant<pb::Parcel>;

  static Decision<Event> Decide(const State& /*state*/, const pb::Send& command, const Context& /*context*/) {
    pb::Parcel event;
    event.set_client_id(command.client_id());
    event.set_to(command.to());
    return Emit(event);
  }
  static void Evolve(State& state, const pb::Parcel& event) {
    std::array<char, 16> thread = {};
    pthread_getname_np(pthread_self(), thread.data(), thread.size());
    if (event.to() == "nowhere" && std::string_view(thread.data()).starts_with("p:")) throw std::runtime_error("lost");
    state = event;
  }
};

struct Crates : projection::States<Crate> {
  static constexpr std::string_view kName = "crates.v1";
};

class Probe final : public Extension {
 public:
  Probe(const Clock& clock, Engine*& engine) : clock_(clock), engine_(engine) {}
  absl::Status Configure(EngineOptions& options, Host& /*host*/) override {
    options.clock = &clock_;
    return absl::OkStatus();
  }
  absl::Status Start(Engine& engine, Host& /*host*/) override {
    engine_ = &engine;
    return absl::OkStatus();
  }

 private:
  const Clock& clock_;
  Engine*& engine_;
};

class RoutesTest : public ::testing::Test {
 protected:
  void SetUp() override { Start(); }
  void TearDown() override { fails_at_13 = false; }

  void Start(App app = MakeParcelApp()) {
    running_.reset();
    app.Project<ByAddress, ParcelAggregate>();
    app.List<ByAddress, pb::Parcel>("/to/{to}/parcels").View<ByAddress, pb::Parcel>("/to/{to}/parcels/{id}");
    app.Command<ParcelAggregate, pb::Send>(http::Method::kPut, "/to/{to}/parcels/{id}");
    app.Command<ParcelAggregate, pb::Send>(http::Method::kPut, "/parcels/{id}");
    app.With(std::make_unique<Probe>(clock_, engine_));
    Settings settings = Settings::ForTests(directory_.path());
    settings.partitions = 2;
    settings.outcome_retention = absl::Hours(24 * 100);
    settings.edges.admission.read_clients_header = "x-read";
    settings.edges.admission.write_clients_header = "x-write";
    auto started = app.Start(settings);
    ASSERT_TRUE(started.ok()) << started.status();
    running_ = *std::move(started);
    Client operators(running_->admin_port());
    ASSERT_TRUE(testing::Eventually([&] { return operators.Get("/readyz")->status == 200; }));
  }

  static Headers As(const std::string& client, Headers more = {}) {
    more.insert(more.end(), {{"x-caller-identity", "c"}, {"x-read", client}, {"x-write", client}});
    return more;
  }
  Reply Send(const std::string& method, const std::string& path, const Headers& headers, const std::string& body = "") {
    auto reply = Client(running_->http_port(), absl::Seconds(120)).Send(method, path, headers, body);
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.value_or(Reply());
  }
  Reply Get(const std::string& path, const std::string& client = "*") { return Send("GET", path, As(client)); }
  Reply Post(const std::string& key, const std::string& to = "Riga", const std::string& client = "ACME") {
    return Send("POST", "/clients/" + client + "/parcels", As("*", {{"Idempotency-Key", key}, {"Prefer", "wait=60"}}),
                R"({"to":")" + to + "\"}");
  }
  std::string Create(const std::string& key, const std::string& to = "Riga") {
    const Reply reply = Post(key, to);
    EXPECT_EQ(reply.status, 201) << reply.body;
    return std::string(reply.Header("Location"));
  }

  // Bypasses the routes, as an earlier release or another edge would.
  void Execute(const std::string& id, ParcelAggregate::Command command) {
    ASSERT_TRUE(engine_->executor<ParcelAggregate>().ExecuteAndWait(id, std::move(command), {}).ok());
    absl::Notification shown;
    engine_->models().WhenReached(engine_->models().Names(), engine_->LogEnds(), absl::Seconds(120),
                                  [&](const absl::Status& /*reached*/) { shown.Notify(); });
    shown.WaitForNotification();
  }
  void Store(const std::string& client, const std::string& id, const std::string& to = "Riga") {
    pb::Send send;
    send.set_client_id(client);
    send.set_to(to);
    Execute(id, send);
  }
  void Weigh(const std::string& id, int grams) {
    pb::Weigh weigh;
    weigh.set_grams(grams);
    Execute(id, weigh);
  }

  struct Page {
    std::vector<std::string> ids;
    std::string cursor;
  };
  Page List(const std::string& path, const std::string& client = "*") {
    const Reply reply = Get(path, client);
    EXPECT_EQ(reply.status, 200) << reply.body;
    const boost::json::value body = boost::json::parse(reply.body);
    Page page;
    for (const auto& item : body.at("items").as_array()) page.ids.emplace_back(item.at("id").as_string());
    if (!body.at("next_cursor").is_null()) page.cursor = std::string(body.at("next_cursor").as_string());
    return page;
  }

  template <class Response, class Request>
  ::grpc::StatusCode Call(const std::string& method, const Request& request, Response& response,
                          const Headers& metadata) {
    const auto channel =
        ::grpc::CreateChannel(absl::StrCat("127.0.0.1:", running_->grpc_port()), ::grpc::InsecureChannelCredentials());
    const std::string path = "/daybook_test.v1.Parcels/" + method;
    ::grpc::ClientContext context;
    for (const auto& [name, value] : metadata) context.AddMetadata(name, value);
    const ::grpc::internal::RpcMethod rpc(path.c_str(), ::grpc::internal::RpcMethod::NORMAL_RPC);
    return ::grpc::internal::BlockingUnaryCall(channel.get(), rpc, &context, request, &response).error_code();
  }

  void LetKeysExpire() { clock_.Advance(absl::Hours(24 * 101)); }

  // In the past, because the deadlines of requests come from the system's clock.
  testing::FakeClock clock_{FromAbslTime(ToAbslTime(Clock::System().Now()) - absl::Hours(24 * 500))};
  testing::TemporaryDirectory directory_;
  Engine* engine_ = nullptr;
  std::unique_ptr<RunningApp> running_;
};

TEST_F(RoutesTest, PagesDoNotDependOnRowsThatTheCallerMayNotRead) {
  for (const char* const id : {"a", "c", "e"}) Store("small", id);
  const auto pages = [&] {
    std::vector<std::string> bodies;
    for (const char* const query : {"", "?limit=1", "?limit=3", "?client_id=big", "?id=e"}) {
      bodies.push_back(Get(absl::StrCat("/to/Riga/parcels", query), "small").body);
    }
    bodies.push_back(Get("/to/Riga/parcels?limit=1", "nobody").body);
    return bodies;
  };
  const std::vector<std::string> before = pages();
  for (const char* const id : {"b", "f"}) {
    Store("big", id);
    Weigh(id, 2'100);
  }
  EXPECT_EQ(pages(), before);
  // A cursor of release 0.2.0 may name any row.
  EXPECT_THAT(List("/to/Riga/parcels?cursor=" + absl::WebSafeBase64Escape("Riga/b-17"), "small").ids,
              ElementsAre("c", "e"));
}

TEST_F(RoutesTest, TheListOfAnotherClientIsEmpty) {
  const std::string nothing = Get("/clients/big/parcels", "small").body;
  for (int i = 0; i < 2'100; ++i) {
    pb::Send send;
    send.set_client_id("big");
    send.set_to("Oslo");
    engine_->executor<ParcelAggregate>().Execute(absl::StrCat(i), send, {}, [](const auto& /*outcome*/) {});
  }
  ASSERT_TRUE(testing::Eventually([&] { return engine_->partition().stats().events == 2'100; }));
  Store("big", "last");
  EXPECT_EQ(Get("/clients/big/parcels", "small").body, nothing);
  pb::ListParcelsRequest request;
  request.set_client_id("big");
  pb::ListParcelsResponse response;
  ASSERT_EQ(Call("ListParcels", request, response, As("small")), ::grpc::StatusCode::OK);
  EXPECT_EQ(response.SerializeAsString(), "");
}

TEST_F(RoutesTest, ALongRunOfUnreadableRowsEndsAPageWithAnEncryptedCursor) {
  Store("big", "secret");
  Weigh("secret", 100'001);
  Store("small", "z");
  Page page = List("/to/Riga/parcels", "small");
  ASSERT_THAT(page.ids, IsEmpty());
  std::string decoded;
  absl::WebSafeBase64Unescape(page.cursor.substr(page.cursor.find('.') + 1), &decoded);
  ASSERT_THAT(decoded, Not(IsEmpty()));
  ASSERT_THAT(decoded, Not(HasSubstr("secret")));
  std::string changed = page.cursor;
  changed[20] = changed[20] == 'A' ? 'B' : 'A';
  EXPECT_EQ(Get("/to/Riga/parcels?cursor=" + changed, "small").status, 400);
  // Otherwise the choice of a prefix would tell how the hidden key begins.
  EXPECT_EQ(Get("/to/Riga%2Fsecret/parcels?cursor=" + page.cursor, "small").status, 400);
  Start();
  while (page.ids.empty() && !page.cursor.empty()) page = List("/to/Riga/parcels?cursor=" + page.cursor, "small");
  EXPECT_THAT(page.ids, ElementsAre("z"));
  EXPECT_EQ(page.cursor, "");
}

TEST_F(RoutesTest, ErrorsAndCountsSayNothingAboutOtherClients) {
  fails_at_13 = true;
  for (const char* const id : {"1", "2"}) {
    Store("big", id);
    Weigh(id, 13);
  }
  const auto missing = [&](const std::string& path, const std::string& client) {
    return std::string(Send("GET", path, As(client, {{"Prefer", "handling=lenient"}})).Header("Missing-Changes"));
  };
  ASSERT_TRUE(testing::Eventually([&] { return missing("/clients/big/parcels", "*") == "2"; }));
  ASSERT_TRUE(testing::Eventually([&] { return Get("/parcels/1", "big").status == 503; }));
  EXPECT_EQ(Get("/parcels/1", "small").status, 403);
  EXPECT_EQ(missing("/clients/small/parcels", "small"), "1");
  EXPECT_EQ(Get("/operations/0-157402e8-078d-5764-bea8-198235e56fd6", "small").status, 403);
}

TEST_F(RoutesTest, AParkedStateRefusesOnlyTheListsOfItsOldAndNewOwner) {
  App app = MakeParcelApp();
  app.Add<Crate>().Project<Crates, Crate>().List<Crates, pb::Parcel>("/crates");
  Start(std::move(app));
  for (const auto& [client, to] : {std::pair("old", "Riga"), {"new", "nowhere"}}) {
    pb::Send send;
    send.set_client_id(client);
    send.set_to(to);
    ASSERT_TRUE(engine_->executor<Crate>().ExecuteAndWait("1", send, {}).ok());
  }
  ASSERT_TRUE(testing::Eventually([&] { return engine_->models().ParkedEvents(Crates::kName) == 1; }));
  for (const char* const client : {"*", "old", "new"})
    EXPECT_THAT(Get("/crates", client).body, HasSubstr("changes-parked"));
  EXPECT_EQ(Get("/crates", "other").status, 200);
}

TEST_F(RoutesTest, StoredKeysWithASlashBelongToTheirOwnPath) {
  Store("acme", "1");
  Store("acme", "uk/2");
  Store("acme/uk", "3", "Riga/Old Town");
  EXPECT_THAT(List("/clients/acme/parcels").ids, ElementsAre("1", "uk/2"));
  EXPECT_THAT(List("/clients/acme%2Fuk/parcels").ids, ElementsAre("3"));
  EXPECT_THAT(List("/clients/acme%2Fuk/parcels", "acme").ids, IsEmpty());
  EXPECT_EQ(Get("/to/Riga%2FOld%20Town/parcels/3").status, 200);
  EXPECT_EQ(Get("/to/Riga/parcels/Old%20Town%2F3").status, 404);
  EXPECT_EQ(Get("/to/Riga/parcels/uk%2F2").status, 200);
  EXPECT_EQ(Get("/to/Riga%2Fuk/parcels/2").status, 404);
  pb::ListParcelsRequest request;
  request.set_client_id("acme");
  pb::ListParcelsResponse response;
  ASSERT_EQ(Call("ListParcels", request, response, As("*")), ::grpc::StatusCode::OK);
  EXPECT_EQ(response.items_size(), 2);
  EXPECT_EQ(Send("PUT", "/to/Riga%2FOld%20Town/parcels/3", As("*"), "{}").status, 202) << "it can still be changed";
}

TEST_F(RoutesTest, NothingIsCreatedUnderAnAmbiguousKey) {
  const Reply refused = Post("k", "Riga", "acme%2Fuk");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body, HasSubstr("client_id"));
  EXPECT_EQ(Send("PUT", "/to/Riga/parcels/uk%2F2", As("*"), "{}").status, 400);
  pb::Send send;
  send.set_client_id("acme/uk");
  send.set_to("Riga");
  pb::Parcel parcel;
  EXPECT_EQ(Call("SendParcel", send, parcel, As("*", {{"idempotency-key", "k"}})),
            ::grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(engine_->partition().stats().events, 0U);
  EXPECT_EQ(Send("PUT", "/parcels/2026%2F7", As("*"), R"({"to":"Riga"})").status, 202) << "a key of one part";
}

TEST_F(RoutesTest, AnExpiredKeyIsRefusedAlsoInABatchAndOverGrpc) {
  Create("k", "Oslo");
  LetKeysExpire();
  const Position end = engine_->store().DurableWatermark();
  const Reply again = Post("k", "Oslo");
  EXPECT_EQ(again.status, 409);
  EXPECT_THAT(again.body, HasSubstr("idempotency-key-expired"));
  EXPECT_EQ(Post("k", "Bern").status, 422);
  const std::string one =
      R"({"method":"POST","path":"/clients/ACME/parcels","headers":{"Idempotency-Key":"k"},"body":{"to":"Oslo"}})";
  EXPECT_THAT(Send("POST", "/operations:batch", As("ACME"), absl::StrCat(R"({"requests":[)", one, "]}")).body,
              HasSubstr("idempotency-key-expired"));
  pb::Send send;
  send.set_client_id("ACME");
  send.set_to("Oslo");
  pb::Parcel parcel;
  EXPECT_EQ(Call("SendParcel", send, parcel, As("ACME", {{"idempotency-key", "k"}})),
            ::grpc::StatusCode::ALREADY_EXISTS);
  EXPECT_EQ(engine_->store().DurableWatermark(), end);
}

TEST_F(RoutesTest, AValueThatMakesATagTooLongIsTheCallersMistake) {
  const Reply refused = Post("k", std::string(300, 'x'));
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body, HasSubstr("255"));
  EXPECT_THAT(refused.body, HasSubstr("bad-tag"));
  EXPECT_EQ(Post("k", std::string(252, 'x')).status, 201);
  pb::Send send;
  send.set_client_id("ACME");
  send.set_to(std::string(253, 'x'));
  pb::Parcel parcel;
  EXPECT_EQ(Call("SendParcel", send, parcel, As("*", {{"idempotency-key", "g"}})),
            ::grpc::StatusCode::INVALID_ARGUMENT);
}

// If they change, a retry across an upgrade is refused or executed twice.
TEST_F(RoutesTest, CommandIdsAndFingerprintsNeverChange) {
  const std::string id = "3bf62737-ad0d-548c-b70b-9a6288d00151";
  EXPECT_EQ(Create("k"), "/parcels/" + id);
  const auto retried = engine_->executor<ParcelAggregate>().ExecuteAndWait(
      id, pb::Send(),
      {.id = CommandId(*Uuid::Parse("38d5264a-aa2f-574c-862b-366ea750a034")),
       .fingerprint = absl::HexStringToBytes("74c9774f3e7be5669e79d8e48968fdf9d93b53cf203fa375e3961775d8fa1ba8")});
  ASSERT_TRUE(retried.ok()) << retried.status();
  EXPECT_TRUE(retried->duplicate);
}

TEST_F(RoutesTest, StatusesWithoutABodyAreDescribed) {
  const boost::json::value document = boost::json::parse(Get("/openapi.json").body);
  for (const auto& [method, status] : Headers{{"get", "304"}, {"delete", "204"}}) {
    const auto& responses = document.at("paths").at("/parcels/{id}").at(method).at("responses").as_object();
    ASSERT_TRUE(responses.contains(status)) << status;
    EXPECT_FALSE(responses.at(status).as_object().contains("content")) << status;
  }
}

}  // namespace
}  // namespace daybook::app::routes_test
