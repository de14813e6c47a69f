// Owners and roles, on every way to a command or a read.
#include <google/protobuf/empty.pb.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "daybook/app/app.h"
#include "daybook/app/internal/access/access_checks.h"
#include "daybook/app/pipeline.h"
#include "daybook/app/ports.h"
#include "daybook/app/tests/owned_accounts.h"
#include "daybook/base/reason.h"
#include "daybook/grpc/internal/named_methods.h"
#include "daybook/projection/states.h"
#include "daybook/v1/operations.pb.h"

namespace daybook::app::owned {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;

struct Plan {
  static constexpr std::string_view kCategory = "plan";
  using State = v1::PlanState;
  using Command = std::variant<v1::Open, v1::Enable>;
  using Event = std::variant<v1::Offered>;

  template <class C>
  static Decision<Event> Decide(const State& /*state*/, const C& /*command*/, const Context& /*context*/) {
    return Emit(v1::Offered());
  }
  static void Evolve(State& /*state*/, const v1::Offered& /*event*/) {}
};

struct Plans : projection::States<Plan> {
  static constexpr std::string_view kName = "plans.v1";
};

struct CustomEnable final : Extension {
  absl::Status Serve(const ApiContext& context, http::Router& router,
                     std::vector<rpc::ServiceEntry>& /*services*/) override {
    const Pipeline pipeline(context, {.service = "accounts"});
    auto enable = [pipeline](const Caller& caller, const http::Request& request, http::Responder out) {
      auto respond = [out = std::move(out)](const absl::StatusOr<WriteResult>& result) mutable {
        SendAnswer(out, "", Pipeline::ResponseTo(result, [] { return http::Response(http::StatusCode::kAccepted); }));
      };
      pipeline.Execute<Account>(caller, v1::Enable(), {.id = std::string(request.PathParam("id"))}, std::move(respond));
    };
    router.Add(Method::kPut, "/custom/{id}", pipeline.Admit(enable));
    return absl::OkStatus();
  }
};

App RestrictedApp() {
  App app = BasicApp();
  app.OwnedBy("tenant");
  app.Command<Account, v1::Enable>(Method::kPost, "/accounts/{id}:enable").Needs("support");
  app.List<Accounts, v1::AccountState>("/accounts").Needs("audit");
  app.View<Accounts, v1::AccountState>("/accounts/{id}").Unprotected();
  app.With(std::make_unique<CustomEnable>());
  return app;
}

using AccessTest = OwnedTest;

// An outcome belongs to its sender, so this caller has another name than those of As.
Headers AsStranger(const std::string& roles = "", Headers more = {}) {
  Headers headers = As("other", roles, std::move(more));
  std::ranges::find(headers, "x-caller-identity", &Headers::value_type::first)->second = "eve";
  return headers;
}

TEST_F(AccessTest, EveryRestRouteToACommandNeedsItsRole) {
  Start(RestrictedApp());
  Open("a", "acme");
  for (const auto& [method, path] : {std::pair("POST", "/accounts/a:enable"), std::pair("PUT", "/accounts/a/enabled"),
                                     std::pair("PUT", "/custom/a")}) {
    const Headers key = {{"idempotency-key", "k"}};
    EXPECT_EQ(Send(method, path, As("acme", "audit, support", key)).status, 202) << path;
    const Reply replayed = Send(method, path, As("*", "audit", key));
    EXPECT_EQ(replayed.status, 403) << path;
    EXPECT_THAT(replayed.body, HasSubstr("needs the role support"));
    EXPECT_THAT(Send(method, path, AsStranger("support", key)).body, HasSubstr("client-not-allowed"));
  }
  const std::string batch = R"({"requests":[{"method":"PUT","path":"/accounts/a/enabled"}]})";
  EXPECT_THAT(Send("POST", "/operations:batch", As("acme"), batch).body, HasSubstr("needs the role support"));
  EXPECT_THAT(Send("POST", "/operations:batch", As("acme", "support"), batch).body, HasSubstr(R"("status":202)"));
}

TEST_F(AccessTest, GrpcMethodsAndBatchesNeedTheRole) {
  Start(RestrictedApp());
  Open("a", "acme");
  v1::Enable enable;
  enable.set_id("a");
  google::protobuf::Empty nothing;
  const absl::Status refused = Call("/access_test.v1.Accounts/EnableAccount", enable, nothing, As("acme"));
  EXPECT_TRUE(absl::IsPermissionDenied(refused));
  EXPECT_THAT(refused.ToString(), HasSubstr("needs the role support"));
  EXPECT_TRUE(Call("/access_test.v1.Accounts/EnableAccount", enable, nothing, As("acme", "support")).ok());

  daybook::v1::BatchRequest batch;
  batch.add_requests()->mutable_command()->PackFrom(enable);
  daybook::v1::BatchResponse results;
  ASSERT_TRUE(Call("/daybook.v1.Operations/Batch", batch, results, As("acme")).ok());
  EXPECT_THAT(results.responses(0).error().message(), HasSubstr("needs the role support"));

  v1::ListAccountsResponse page;
  const std::string list = "/access_test.v1.Accounts/ListAccounts";
  EXPECT_EQ(ReasonOf(Call(list, v1::ListAccountsRequest(), page, As("acme"))), "ROLE_REQUIRED");
  EXPECT_TRUE(Call(list, v1::ListAccountsRequest(), page, As("acme", "audit")).ok());
  EXPECT_EQ(page.items_size(), 1);
}

TEST_F(AccessTest, ARowNeedsTheRoleOfItsViewOnEveryRouteAndInTheResponseToAWrite) {
  App app = BasicApp();
  app.OwnedBy("tenant").View<Accounts, v1::AccountState>("/accounts/{id}");
  app.View<Accounts, v1::AccountState>("/v2/accounts/{id}").Needs("audit").Needs("support");
  Start(app);
  EXPECT_EQ(Open("a", "acme").status, 201);
  EXPECT_EQ(Get("/accounts/a", As("acme", "audit")).status, 403);
  EXPECT_EQ(Get("/accounts/a", As("acme", "audit,support")).status, 200);
  EXPECT_EQ(Send("PUT", "/accounts/a/enabled", As("acme", "", {{"prefer", "wait=60"}})).status, 202);
}

TEST_F(AccessTest, TheDeclaredFieldNamesTheOwner) {
  Start(RestrictedApp());
  EXPECT_EQ(Send("PUT", "/accounts/a", As("other"), R"({"tenant":"acme"})").status, 403);
  const Reply opened = Send("PUT", "/accounts/a", As("acme"), R"({"tenant":"acme"})");
  const std::string operation(opened.Header("Operation-Location"));
  Open("b", "other");
  Enable("a");
  EXPECT_EQ(Get(operation, As("acme")).status, 200);
  EXPECT_EQ(Get(operation, AsStranger()).status, 403);
  EXPECT_EQ(Get("/accounts/a", As("acme")).status, 200);
  EXPECT_EQ(Get("/accounts/a", As("other")).status, 403);
  EXPECT_EQ(Get("/accounts/none", As("other")).status, 403);
  EXPECT_THAT(FieldOfItems(Get("/accounts", As("other", "audit")), "id"), ElementsAre("b"));
}

TEST_F(AccessTest, AnotherClientCannotClaimAnAggregateThatHasLostItsOwner) {
  Start(RestrictedApp());
  Open("a", "acme", "secret");
  ASSERT_EQ(Send("PUT", "/accounts/a", As("acme"), R"({"name":"secret"})").status, 202);
  EXPECT_EQ(Send("PUT", "/accounts/a", As("other"), R"({"tenant":"other"})").status, 403);
  EXPECT_EQ(Send("PUT", "/accounts/a", As("*"), R"({"tenant":"acme"})").status, 202);
}

TEST_F(AccessTest, TheRolesHeaderIsReadLikeTheClientHeaders) {
  settings_.edges.admission.read_clients_header = settings_.edges.admission.write_clients_header = "";
  App app = NewApp();
  app.Add<Account>().Project<Accounts, Account>();
  Start(app.List<Accounts, v1::AccountState>("/accounts").Needs("audit"));
  EXPECT_EQ(Get("/accounts", {{"x-roles", "audit"}}).status, 401);
  EXPECT_EQ(Get("/accounts", {{"x-caller-identity", "ann"}}).status, 403);
  EXPECT_EQ(Get("/accounts", {{"x-caller-identity", "ann"}, {"x-roles", "audit"}}).status, 200);
  EXPECT_THAT(Get("/accounts", As("*", "audit;support")).body, HasSubstr("roles-malformed"));
  EXPECT_THAT(Get("/accounts", As("*", "audit", {{"x-roles", "audit"}})).body, HasSubstr("more than once"));
}

TEST_F(AccessTest, RolesAndClientsMayHaveTheNamesThatIdentityProvidersIssue) {
  App app = BasicApp();
  Start(app.OwnedBy("tenant").List<Accounts, v1::AccountState>("/accounts").Needs("reports:read"));
  Open("a", "example.org");
  Open("b", "example");
  const std::string others = "Reports.Read, Domain Admins, https://example.org/roles/admin, reports:*";
  EXPECT_THAT(Get("/accounts", As("example.org", others)).body, HasSubstr("role-required"));
  const Reply page = Get("/accounts", As("example.org, auth0|7", others + ",reports:read"));
  EXPECT_THAT(FieldOfItems(page, "id"), ElementsAre("a"));
  EXPECT_THAT(Get("/accounts", As("example/a", "reports:read")).body, HasSubstr("clients-malformed"));
  EXPECT_THAT(Get("/accounts", As("example", "audit,*")).body, HasSubstr("roles-malformed"));
}

TEST_F(AccessTest, AServiceWithRulesStartsOnlyWithTheirHeadersOrWithOpenAccess) {
  settings_.edges.admission.roles_header = "";
  EXPECT_THAT(Refusal(RestrictedApp()), EndsWith("Set --roles_header"));
  settings_.edges.open_access = true;
  EXPECT_THAT(Refusal(RestrictedApp()), HasSubstr("--open_access contradicts"));
  settings_.edges.admission = {};
  Start(RestrictedApp());
  EXPECT_EQ(Get("/accounts", {}).status, 200);
  settings_.edges.open_access = false;
  EXPECT_THAT(Refusal(BasicApp().OwnedBy("tenant")), EndsWith("Set --read_clients_header and --write_clients_header"));
  EXPECT_EQ(Refusal(BasicApp()), "OK");
}

TEST_F(AccessTest, AnEmptyAddressTurnsItsApiOff) {
  settings_.edges.http_address = "";
  Start(RestrictedApp());
  EXPECT_EQ(running_->http_port(), 0);
  EXPECT_NE(running_->grpc_port(), 0);
  settings_.edges.grpc_address = "";
  Start(RestrictedApp());
  EXPECT_EQ(running_->http_port() + running_->grpc_port(), 0);
}

TEST_F(AccessTest, MistakesInDeclarationsAreRefusedByName) {
  EXPECT_THAT(Refusal(RestrictedApp().Add<Plan>()), HasSubstr("PlanState, the state of the aggregate plan, has no"));
  EXPECT_THAT(Refusal(RestrictedApp().Project<Plans, Plan>().View<Plans, v1::PlanState>("/plans/{id}")),
              HasSubstr("PlanState, the row of /plans/{id}, has no string field tenant"));
  EXPECT_THAT(Refusal(NewApp().Needs("support")), HasSubstr("call it after the route"));
  EXPECT_THAT(Refusal(BasicApp().Needs("*")), HasSubstr("a role has 1 to 256"));
  EXPECT_THAT(Refusal(BasicApp().Shared()), HasSubstr("must follow a View or a List"));
  EXPECT_THAT(Refusal(RestrictedApp().OwnedBy("name")), HasSubstr("exactly one owner field"));
}

TEST_F(AccessTest, AGrpcMethodWithoutARouteIsRefused) {
  App app({.name = "accounts", .about = "Accounts.", .version = "0.1.0"});
  app.Add<Account>().Project<Accounts, Account>().View<Accounts, v1::AccountState>("/accounts/{id}");
  EXPECT_THAT(Refusal(app),
              HasSubstr("methods: access_test.v1.Accounts.EnableAccount, access_test.v1.Accounts.ListAccounts."));
  settings_.edges.grpc_address = "";
  Start(app);
}

TEST_F(AccessTest, AnAuthenticationThatDoesNotFitTheServiceIsRefused) {
  const auto refusal = [&](App app, Authentication authentication) {
    authentication.identify = [](HeaderValues) -> absl::StatusOr<Caller> { return Caller::Unlimited(); };
    return Refusal(app.Authenticate(std::move(authentication)));
  };
  EXPECT_THAT(refusal(BasicApp(), {}), HasSubstr("Remove --read_clients_header"));
  settings_.edges.admission = {};
  EXPECT_THAT(refusal(BasicApp(), {.assumes_tenants = true}), HasSubstr("--oidc_clients_claim=none"));
  EXPECT_EQ(refusal(BasicApp(), {.grants_all_clients = true}), "OK");
  EXPECT_EQ(refusal(RestrictedApp(), {.assumes_tenants = true}), "OK");
}

TEST_F(AccessTest, EveryClientReadsSharedDataAndOnlyARoleOrAllClientsChangeIt) {
  App app = RestrictedApp();
  // [shared]
  app.Add<Plan>().Shared<Plan>();
  app.Project<Plans, Plan>().View<Plans, v1::PlanState>("/plans/{id}").Shared();
  // [shared]
  app.Command<Plan, v1::Open>(Method::kPut, "/plans/{id}");
  app.Command<Plan, v1::Enable>(Method::kPut, "/plans/{id}/enabled").Needs("sales");
  Start(app);
  EXPECT_EQ(Get("/plans/p", As("acme")).status, 404);
  EXPECT_EQ(Send("PUT", "/plans/p", As("acme", "*"), R"({"tenant":"acme"})").status, 403);
  Write("PUT", "/plans/p");
  EXPECT_EQ(Get("/plans/p", As("acme")).status, 200);
  EXPECT_EQ(Send("PUT", "/plans/p/enabled", As("acme", "sales")).status, 202);
}

TEST_F(AccessTest, OpenApiNamesTheRolesOfEachRoute) {
  Start(RestrictedApp());
  const boost::json::value paths = boost::json::parse(Get("/openapi.json").body).at("paths");
  EXPECT_EQ(paths.at("/accounts/{id}/enabled").at("put").at("x-required-roles").at(0), "support");
  EXPECT_EQ(paths.at("/accounts").at("get").at("x-required-roles").at(0), "audit");
  EXPECT_FALSE(paths.at("/accounts/{id}").at("get").as_object().contains("x-required-roles"));
}

TEST_F(AccessTest, OpenApiDescribesTheHeaders) {
  Start(RestrictedApp());
  const boost::json::value paths = boost::json::parse(Get("/openapi.json").body).at("paths");
  const auto headers = [&](const char* path, const char* method, const char* status) {
    return boost::json::serialize(paths.at(path).at(method).at("responses").at(status).at("headers"));
  };
  EXPECT_THAT(headers("/accounts/{id}", "get", "200"), HasSubstr(R"("ETag":)"));
  EXPECT_THAT(headers("/accounts", "get", "200"), HasSubstr(R"("Missing-Changes":)"));
  EXPECT_THAT(headers("/accounts", "get", "default"), HasSubstr(R"("Retry-After":)"));
  for (const std::string name : {"ETag", "Location", "Consistency-Token", "Preference-Applied"}) {
    EXPECT_THAT(headers("/accounts/{id}", "put", "201"), HasSubstr('"' + name + "\":"));
  }
  EXPECT_EQ(paths.at("/operations:batch").at("post").at("parameters").at(0).at("name"), "Prefer");
  EXPECT_EQ(paths.at("/operations/{operation_id}").at("get").at("parameters").at(1).at("name"), "Consistency-Token");
}

TEST(PortsTest, OnlyLoopbackNeedsNoDecision) {
  for (const char* const address :
       {"", "127.0.0.1:80", "127.8.0.1:0", "localhost:80", "[::1]:80", "[::ffff:127.0.0.1]:80"})
    EXPECT_FALSE(IsBeyondLoopback(address)) << address;
  for (const char* const address : {"0.0.0.0:80", "[::]:80", ":80", "0:80", "192.0.2.1:80", "orders:80",
                                    "127.example.org:80", "localhost.example.org:80", "[::ffff:0.0.0.0]:80"})
    EXPECT_TRUE(IsBeyondLoopback(address)) << address;
}

TEST(PortsTest, TheApiBeyondLoopbackNeedsTokensOrAProxyOrOpenAccess) {
  const auto check = [](const App& app, const EdgeSettings& edges) {
    return internal::CheckPorts(app::internal::PartsOf(app), {}, edges).ToString();
  };
  EdgeSettings edges;
  edges.http_address = "127.0.0.1:8080";
  EXPECT_EQ(check(BasicApp(), edges), "OK");
  edges.grpc_address = "0.0.0.0:9090";
  EXPECT_THAT(check(BasicApp(), edges), AllOf(HasSubstr("--grpc_address=0.0.0.0:9090"), HasSubstr("--open_access")));
  const auto keeps_rules = AllOf(HasSubstr("--behind_proxy"), Not(HasSubstr("--open_access")));
  EXPECT_THAT(check(RestrictedApp(), edges), keeps_rules);
  edges.admission.roles_header = "x-roles";  // every caller can send it
  EXPECT_THAT(check(BasicApp(), edges), keeps_rules);
  edges.behind_proxy = true;
  EXPECT_EQ(check(RestrictedApp(), edges), "OK");
  edges.open_access = true;
  EXPECT_THAT(check(BasicApp(), edges), HasSubstr("contradicts"));
  edges.behind_proxy = false;
  EXPECT_EQ(check(BasicApp(), edges), "OK");
  edges.open_access = false;
  edges.admission.authentication.emplace();
  EXPECT_EQ(check(RestrictedApp(), edges), "OK");
}

TEST(PortsTest, APortBetweenInstancesBeyondLoopbackNeedsMutualTlsOrTheSecret) {
  EdgeSettings edges;
  edges.open_access = true;  // it concerns only the API
  EXPECT_TRUE(ProtectPeerPort(edges, "writes", "127.0.0.1:1", std::nullopt).ok());
  EXPECT_THAT(ProtectPeerPort(edges, "writes", "0.0.0.0:1", std::nullopt).status().ToString(),
              AllOf(HasSubstr("--writes_address=0.0.0.0:1"), HasSubstr("--peer_secret_file")));
  EXPECT_FALSE(ProtectPeerPort(edges, "writes", "0.0.0.0:1", TlsFiles{"certificate", "key", ""}).ok());
  edges.peer_secret.text = "secret";
  for (const char* const address : {"0.0.0.0:1", "127.0.0.1:1"})
    EXPECT_EQ(ProtectPeerPort(edges, "writes", address, std::nullopt).value().text, "secret");
  // A cluster with certificates can get a secret for its backups in one rolling restart.
  EXPECT_EQ(ProtectPeerPort(edges, "writes", "0.0.0.0:1", TlsFiles{"certificate", "key", "ca"}).value().text, "");
}

// Nothing here admits its callers.
struct Careless final : Extension {
  absl::Status Serve(const ApiContext& /*context*/, http::Router& router,
                     std::vector<rpc::ServiceEntry>& services) override {
    const auto page = [](const http::Request&) { return http::Response(http::StatusCode::kOk); };
    router.Add(Method::kGet, "/careless", http::Answering(page));
    router.Add(Method::kGet, "/public", http::Answering(page), {.skips_authentication = true});
    services.push_back(methods.entry());
    services.back().public_methods = {public_method};
    return absl::OkStatus();
  }

  static void Respond(const std::string& /*request*/, rpc::BytesCall call) { call.Respond(""); }
  rpc::NamedMethods methods{"test.Careless", {{"Find", Respond}, {"Version", Respond}}};
  std::string public_method = "Version";
};

TEST_F(AccessTest, OnlyPublicRoutesAndMethodsServeUnknownCallers) {
  App app = RestrictedApp();
  Start(app.With(std::make_unique<Careless>()));
  EXPECT_EQ(Get("/careless", {}).status, 401);
  EXPECT_EQ(Get("/careless", As("acme")).status, 200);
  EXPECT_EQ(Get("/public", {}).status, 200);
  google::protobuf::Empty nothing;
  EXPECT_EQ(ReasonOf(Call("/test.Careless/Find", google::protobuf::Empty(), nothing, {})), "IDENTITY_REQUIRED");
  EXPECT_TRUE(Call("/test.Careless/Find", google::protobuf::Empty(), nothing, As("acme")).ok());
  EXPECT_TRUE(Call("/test.Careless/Version", google::protobuf::Empty(), nothing, {}).ok());
}

TEST_F(AccessTest, APublicMethodMustExist) {
  auto careless = std::make_unique<Careless>();
  careless->public_method = "Verison";
  EXPECT_THAT(Refusal(RestrictedApp().With(std::move(careless))), HasSubstr(R"(has no method "Verison")"));
}

}  // namespace
}  // namespace daybook::app::owned
