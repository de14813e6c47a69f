// Which clients a caller may read and write, at every route.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "beneficiary/api/tests/access_fixture.h"
#include "beneficiary/domain/identity.h"
#include "daybook/app/internal/identifiers.h"

namespace beneficiary {

namespace app = daybook::app;
namespace {

using ::testing::HasSubstr;
using Headers = daybook::http::testing::Headers;

constexpr char kAccountBody[] =
    R"({"currency":"EUR","account_holder":"Acme","iban":"DE89370400440532013000","bank":{"country_code":"DE"}})";

// One request for each route of the document, so that it would succeed but for the caller.
struct RouteRequest {
  std::string method;
  std::string route;
  std::string target;
  std::string body;
  bool forbids = false;  // the route refuses a caller without access to the client
};

class AccessTest : public AccessFixture {
 protected:
  static Headers May(const std::string& read, const std::string& write, const std::string& roles = "reviewer,eraser") {
    return {{"X-Caller-Identity", "ebo"}, {"X-Read-Clients", read}, {"X-Write-Clients", write}, {"X-Roles", roles}};
  }

  // A caller with another name, who has sent nothing.
  static Headers Stranger(const std::string& read, const std::string& write) {
    Headers caller = May(read, write);
    caller.front().second = "stranger";
    return caller;
  }

  Reply SendAs(Headers caller, const RouteRequest& request) {
    caller.emplace_back("Idempotency-Key", absl::StrCat("key-", ++keys_));
    if (request.method == "PATCH") caller.emplace_back("If-Match", "*");
    if (request.method != "GET") caller.emplace_back("Prefer", "wait=10");
    if (!request.body.empty()) caller.emplace_back("Content-Type", "application/json");
    return Send(request.method, request.target, caller, request.body);
  }
  Reply GetAs(const Headers& caller, const std::string& target) { return Send("GET", target, caller); }

  // Whether the route answers as BOS does.
  static bool IsAsBos(const RouteRequest& request) {
    return !absl::StrContains(request.route, " /v1/") && request.route != "GET /openapi.json";
  }

  // Of an operation on the beneficiary, decided just now.
  std::string AnOperation() {
    const Reply reply = SendAs(May("", "*"), {"POST", "", absl::StrCat("/v1/beneficiaries/", kId, ":deactivate"), ""});
    EXPECT_EQ(reply.status, 202) << reply.body;
    return std::string(reply.Header("Operation-Location"));
  }

  std::vector<RouteRequest> EveryRoute() {
    const std::map<std::string, std::string> bodies = {
        {"POST /v1/clients/{client_id}/beneficiaries", kAcme},
        {"PATCH /v1/beneficiaries/{id}", R"({"reference_information":"Other"})"},
        {"POST /v1/beneficiaries/{id}/bank-accounts", kAccountBody},
        {"PATCH /v1/beneficiaries/{id}/bank-accounts/{account_id}", R"({"account_holder":"Other"})"},
        {"POST /v1/beneficiaries/{id}:screening-result", R"({"status":"clear"})"},
        {"POST /beneficiaries", absl::StrCat(R"({"name":"Acme","client_id":")", kClientId, "\"}")},
        {"PATCH /beneficiaries/{id}", R"({"reference_information":"Other"})"},
    };
    const std::map<std::string, std::string> queries = {
        {"GET /client/beneficiaries", absl::StrCat("?client_id=", kClientId)},
        {"GET /v1/conflicts", absl::StrCat("?client_id=", kClientId)},
        {"GET /v1/beneficiary-requirements", "?bank_country=ES&currency=EUR&type=business"},
    };
    const std::set<std::string> open_to_all = {"/v1/beneficiary-requirements", "/v1/screening-reviews"};
    const std::string operation = AnOperation();
    std::vector<RouteRequest> all = {{"GET", "GET /openapi.json", "/openapi.json", ""}};  // it does not list itself
    const boost::json::value document = Parse(GetAs(May("", ""), "/openapi.json").body);
    for (const auto& path : document.at("paths").as_object()) {
      for (const auto& method : path.value().as_object()) {
        RouteRequest request;
        request.method = std::string(method.key());
        std::transform(request.method.begin(), request.method.end(), request.method.begin(),
                       [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
        const std::string template_text(path.key());
        if (template_text == "/v1/operations:batch") continue;  // it has nothing but what the others do
        request.route = request.method + " " + template_text;
        request.target = absl::StrReplaceAll(template_text, {{"{client_id}", kClientId},
                                                             {"{id}", kId},
                                                             {"{account_id}", kAccount},
                                                             {"{alias}", "acme"},
                                                             {"/v1/operations/{operation_id}", operation}});
        if (const auto query = queries.find(request.route); query != queries.end()) request.target += query->second;
        if (const auto body = bodies.find(request.route); body != bodies.end()) request.body = body->second;
        request.forbids = !open_to_all.contains(template_text);
        all.push_back(std::move(request));
      }
    }
    return all;
  }
};

TEST_F(AccessTest, EveryRouteRefusesWhoIsNotNamed) {
  const std::vector<RouteRequest> all = EveryRoute();
  ASSERT_GE(all.size(), 20u);
  const daybook::Revision before = RevisionOf(kId);
  for (const RouteRequest& request : all) {
    const bool compat = IsAsBos(request);
    Reply reply = SendAs({{"X-Read-Clients", "*"}, {"X-Write-Clients", "*"}}, request);
    EXPECT_EQ(reply.status, 401) << request.route << ": " << reply.body;
    EXPECT_THAT(std::string(reply.Header("WWW-Authenticate")), HasSubstr("realm=")) << request.route;
    if (compat) {
      EXPECT_EQ(reply.body, R"({"detail":"Authentication credentials were not provided."})");
    } else {
      EXPECT_EQ(reply.Header("Content-Type"), "application/problem+json");
      EXPECT_EQ(At(reply.body, "/type"), "\"urn:daybook:problem:identity-required\"");
      EXPECT_EQ(At(reply.body, "/instance"),
                absl::StrCat("\"", request.target.substr(0, request.target.find('?')), "\""));
    }
    Headers twice = May("*", "*");
    twice.emplace_back("X-Read-Clients", kOtherClientId);
    reply = SendAs(twice, request);
    EXPECT_EQ(reply.status, 400) << request.route << ": " << reply.body;
  }
  EXPECT_EQ(RevisionOf(kId), before);
}

TEST_F(AccessTest, EveryRouteOfAClientRefusesWhoMayNotHaveIt) {
  const daybook::Revision before = RevisionOf(kId);
  int forbidden = 0;
  for (const RouteRequest& request : EveryRoute()) {
    const Reply reply = SendAs(Stranger(kOtherClientId, kOtherClientId), request);
    if (!request.forbids) {
      EXPECT_EQ(reply.status, 200) << request.route << ": " << reply.body;
      continue;
    }
    ++forbidden;
    EXPECT_EQ(reply.status, 403) << request.route << ": " << reply.body;
    if (IsAsBos(request)) {
      EXPECT_EQ(reply.body, R"({"detail":"You do not have permission to perform this action."})");
      EXPECT_EQ(reply.Header("Content-Type"), "application/json");
    } else {
      EXPECT_EQ(At(reply.body, "/type"), "\"urn:daybook:problem:client-not-allowed\"") << request.route;
    }
    // May read it, and that is all; or may write it, and that is all.
    const bool reads = request.method == "GET";
    const bool operation = absl::StrContains(request.route, "operations");
    EXPECT_EQ(SendAs(May(reads ? "" : kClientId, reads ? kClientId : ""), request).status, operation ? 200 : 403)
        << request.route;
  }
  EXPECT_GE(forbidden, 18);
  EXPECT_EQ(RevisionOf(kId), daybook::Revision(before.value() + 1)) << "AnOperation's only";
}

TEST_F(AccessTest, EveryRouteServesWhoMayHaveItsClient) {
  for (const RouteRequest& request : EveryRoute()) {
    if (request.route == "GET /clients") continue;    // only for callers who may read every client
    if (request.route.ends_with(":erase")) continue;  // or write every client
    const Reply reply = SendAs(May(kClientId, absl::StrCat(kOtherClientId, ",", kClientId)), request);
    // The alias is there only after the PUT, and the account is gone after the DELETE.
    EXPECT_TRUE(reply.status / 100 == 2 || reply.status == 404 || reply.status == 409)
        << request.route << ": " << reply.status << " " << reply.body;
  }
}

TEST_F(AccessTest, ABatchMayDoWhatEachOfItsWritesMay) {
  const std::string activate =
      absl::StrCat(R"({"method":"POST","path":"/v1/beneficiaries/)", kId, R"(:deactivate","headers":{)");
  const std::string body = absl::StrCat(R"({"requests":[)", activate, R"("Idempotency-Key":"in a batch"}}]})");
  const auto send = [&](const Headers& caller, const std::string& text) {
    return Send("POST", "/v1/operations:batch", caller, text);
  };
  EXPECT_EQ(send({{"X-Read-Clients", "*"}, {"X-Write-Clients", "*"}}, body).status, 401);
  const Reply denied = send(May(kOtherClientId, kOtherClientId), body);
  EXPECT_EQ(denied.status, 200) << denied.body;
  EXPECT_EQ(At(denied.body, "/responses/0/status"), "403");
  const std::string disguised = absl::StrCat(R"({"requests":[)", activate, R"("X-Write-Clients":"*"}}]})");
  EXPECT_EQ(send(May(kOtherClientId, kOtherClientId), disguised).status, 400);
  EXPECT_EQ(At(send(May("", kClientId), body).body, "/responses/0/status"), "202");
}

TEST_F(AccessTest, AScreeningResultNeedsTheRoleAlsoInABatch) {
  const std::string path = absl::StrCat("/v1/beneficiaries/", kId, ":screening-result");
  const std::string batch = absl::StrCat(R"({"requests":[{"method":"POST","path":")", path,
                                         R"(","headers":{"Idempotency-Key":"k"},"body":{"status":"pending"}}]})");
  ASSERT_EQ(SendAs(May(kClientId, kClientId), {"POST", "", path, R"({"status":"blocked"})"}).status, 200);
  const daybook::Revision blocked = RevisionOf(kId);
  for (const Headers& caller : {May(kClientId, kClientId, ""), May("*", "*", "support")}) {
    EXPECT_THAT(SendAs(caller, {"POST", "", path, R"({"status":"clear"})"}).body, HasSubstr("role-required"));
    EXPECT_THAT(Send("POST", "/v1/operations:batch", caller, batch).body, HasSubstr("role-required"));
  }
  EXPECT_EQ(RevisionOf(kId), blocked);
}

TEST_F(AccessTest, ABeneficiaryOfBosIsNeitherErasedNorReverted) {
  const std::string path = absl::StrCat("/v1/beneficiaries/", kId);
  ASSERT_EQ(SendAs(May("*", "*"), {"DELETE", "", path, ""}).status, 204);
  const daybook::Revision deleted = RevisionOf(kId);
  EXPECT_THAT(SendAs(May("*", "*"), {"POST", "", path + ":erase", ""}).body, HasSubstr("kept-by-bos"));
  EXPECT_EQ(RevisionOf(kId), deleted);
}

TEST_F(AccessTest, OnlyAnEraserWhoMayWriteEveryClientErases) {
  const std::string path(SendAs(May("*", "*"), {"POST", "", kCollection, kAcme}).Header("Location"));
  ASSERT_EQ(SendAs(May("*", "*"), {"DELETE", "", path, ""}).status, 204);
  const RouteRequest erase = {"POST", "", path + ":erase", ""};
  EXPECT_EQ(ProblemOf(SendAs(May("*", "*", "reviewer"), erase)), "403 role-required");
  EXPECT_EQ(ProblemOf(SendAs(May("*", kClientId, "eraser"), erase)), "403 client-not-allowed");
  EXPECT_EQ(GetAs(May("*", ""), path).status, 200);
  EXPECT_EQ(SendAs(May("", "*", "eraser"), erase).status, 204);
  EXPECT_EQ(GetAs(May("*", ""), path).status, 404);
}

TEST_F(AccessTest, WithoutARolesHeaderOnlyWhoMayWriteEveryClientIsAReviewer) {
  settings_.edges.admission.roles_header = "";
  ASSERT_NO_FATAL_FAILURE(Start());
  const RouteRequest result = {"POST", "", absl::StrCat("/v1/beneficiaries/", kId, ":screening-result"),
                               R"({"status":"clear"})"};
  EXPECT_EQ(ProblemOf(SendAs(May("*", kClientId), result)), "403 role-required");
  EXPECT_EQ(SendAs(May("*", "*", ""), result).status, 200);
}

// Ids are derived from BOS's keys: who could tell unknown ones from those of others could count their beneficiaries.
TEST_F(AccessTest, AnUnknownIdAndAnotherClientsAreTheSame) {
  for (const RouteRequest& request : EveryRoute()) {
    if (!absl::StrContains(request.target, kId) && !absl::StrContains(request.route, "operations")) continue;
    RouteRequest unknown = request;
    unknown.target = absl::StrReplaceAll(request.target, {{kId, kUnknownId}});
    if (absl::StrContains(request.route, "operations")) {
      const app::OperationId nobodys{engine_->partition().options().partition,
                                     app::CommandIdOfKey(kNamespace, "nobody", "anywhere", "never")};
      unknown.target = "/v1/operations/" + nobodys.Encode();
    }
    const Reply theirs = SendAs(Stranger(kOtherClientId, kOtherClientId), request);
    const Reply nobodys = SendAs(Stranger(kOtherClientId, kOtherClientId), unknown);
    EXPECT_EQ(nobodys.status, 403) << request.route << ": " << nobodys.body;
    EXPECT_EQ(absl::StrReplaceAll(nobodys.body, {{unknown.target, request.target}}), theirs.body) << request.route;
    EXPECT_EQ(SendAs(May("*", "*"), unknown).status, 404) << "who may have every client may know that there is none";
  }
}

TEST_F(AccessTest, AMoveAtBosTakesTheBeneficiaryToTheOtherCaller) {
  const std::string path = absl::StrCat("/v1/beneficiaries/", kId);
  const Headers old_caller = May(kClientId, kClientId);
  const Headers new_caller = May(kOtherClientId, kOtherClientId);
  EXPECT_EQ(GetAs(old_caller, path).status, 200);
  EXPECT_EQ(GetAs(new_caller, path).status, 403);
  Headers keyed = old_caller;
  keyed.insert(keyed.end(), {{"Idempotency-Key", "once"}, {"Prefer", "wait=10"}});
  EXPECT_EQ(Send("PUT", path + "/aliases/acme", keyed).status, 200);

  BosSays(SyncFor(kOtherClientId));
  EXPECT_EQ(GetAs(old_caller, path).status, 403);
  EXPECT_EQ(GetAs(new_caller, path).status, 200);
  EXPECT_EQ(SendAs(old_caller, {"PUT", "", path + "/aliases/other", ""}).status, 403);
  EXPECT_EQ(SendAs(new_caller, {"PUT", "", path + "/aliases/other", ""}).status, 200);
  const Reply retried = Send("PUT", path + "/aliases/acme", keyed);
  EXPECT_EQ(retried.status, 202) << "its sender gets the outcome, but not the other client's beneficiary";
  EXPECT_THAT(retried.body, ::testing::Not(HasSubstr(kOtherClientId)));
  EXPECT_EQ(At(GetAs(old_caller, absl::StrCat("/v1/clients/", kClientId, "/beneficiaries")).body, "/items"), "[]");
}

TEST_F(AccessTest, ScreeningReviewsAreThoseOfTheCallersClients) {
  const std::string path = "/v1/screening-reviews";
  const auto ids = [&](const Headers& caller) { return At(GetAs(caller, path).body, "/items/0/id"); };
  const std::string id = absl::StrCat("\"", kId, "\"");
  EXPECT_EQ(GetAs(May("*", ""), path).body, R"({"items":[],"next_cursor":null})");
  LeaveScreeningToPeople("NO_ANSWER");
  EXPECT_EQ(ids(May("*", "")), id);
  EXPECT_EQ(ids(May(kClientId, "")), id);
  EXPECT_EQ(ids(May(kOtherClientId, "*")), "(absent)");
  EXPECT_EQ(At(GetAs(May("*", ""), path).body, "/items/0/screening/review"), "\"NO_ANSWER\"");
  EXPECT_EQ(GetAs(May("*", ""), path + "?limit=0").status, 400);
  EXPECT_EQ(GetAs(May("*", ""), path + "?status=active").status, 400);

  BosSays(SyncFor(kOtherClientId));  // the list follows
  EXPECT_EQ(ids(May(kClientId, "")), "(absent)");
  EXPECT_EQ(ids(May(kOtherClientId, "")), id);
  const std::string beneficiary = absl::StrCat("/v1/beneficiaries/", kId);
  EXPECT_EQ(SendAs(May("*", "*"), {"DELETE", "", beneficiary, ""}).status, 204);
  EXPECT_EQ(ids(May("*", "")), "(absent)");
  EXPECT_EQ(SendAs(May("*", "*"), {"POST", "", beneficiary + ":restore", ""}).status, 200);
  EXPECT_EQ(ids(May("*", "")), id);
  const Reply decided =
      SendAs(May("*", "*"), {"POST", "", beneficiary + ":screening-result", R"({"status":"blocked"})"});
  EXPECT_EQ(At(decided.body, "/screening/status"), "\"blocked\"");
  EXPECT_EQ(At(decided.body, "/screening/review"), "(absent)");
  EXPECT_EQ(ids(May("*", "")), "(absent)");
}

// A write's answer shows the whole beneficiary.
TEST_F(AccessTest, WhoMayWriteAndNotReadIsToldWhatBecameOfItAndNoMore) {
  const Reply reply =
      SendAs(May("", kClientId), {"PUT", "", absl::StrCat("/v1/beneficiaries/", kId, "/aliases/acme"), ""});
  EXPECT_EQ(reply.status, 202) << reply.body;
  EXPECT_EQ(At(reply.body, "/status"), "\"succeeded\"");
  EXPECT_THAT(reply.body, ::testing::Not(HasSubstr("Iberia")));
  const std::string operation(reply.Header("Operation-Location"));
  EXPECT_EQ(GetAs(May("", kClientId), operation).status, 200);
  EXPECT_EQ(GetAs(May("", ""), operation).status, 200) << "it belongs to its sender";
  EXPECT_EQ(GetAs(Stranger(kClientId, kClientId), operation).status, 403);
}

TEST_F(AccessTest, ARejectedOperationIsForItsSenderAndForCallersWithEveryClient) {
  std::string body = kAcme;
  body = absl::StrReplaceAll(body, {{"ES9121000418450200051332", "ES0021000418450200051332"}});
  const Reply refused =
      SendAs(May(kClientId, kClientId), {"POST", "", absl::StrCat("/v1/clients/", kClientId, "/beneficiaries"), body});
  ASSERT_EQ(refused.status, 422) << refused.body;
  const auto id = app::CommandIdOfKey(kNamespace, "ebo", absl::StrCat("/v1/clients/", kClientId, "/beneficiaries"),
                                      absl::StrCat("key-", keys_));
  const std::string operation =
      absl::StrCat("/v1/operations/", app::OperationId{engine_->partition().options().partition, id}.Encode());
  EXPECT_EQ(GetAs(May(kClientId, kClientId), operation).status, 200);
  EXPECT_EQ(GetAs(Stranger(kClientId, kClientId), operation).status, 403);
  EXPECT_EQ(GetAs(Stranger("*", ""), operation).status, 200);
  EXPECT_EQ(GetAs(Stranger("", "*"), operation).status, 200);
}

TEST_F(AccessTest, APurgedBeneficiaryIsNobodysAgain) {
  commands::v1::ForgetFromBos forget;
  forget.set_instance("uk");
  forget.set_legacy_id("7");
  const auto outcome = engine_->executor<Beneficiary>().ExecuteAndWait(kId, forget, {});
  ASSERT_TRUE(outcome.ok()) << outcome.status();
  WaitUntilShown(outcome->position);
  const std::string path = absl::StrCat("/v1/beneficiaries/", kId);
  EXPECT_EQ(GetAs(May(kClientId, kClientId), path).status, 403);
  EXPECT_EQ(SendAs(May(kClientId, kClientId), {"POST", "", path + ":restore", ""}).status, 403);
  EXPECT_EQ(GetAs(May("*", "*"), path).status, 404);
}

// Otherwise a caller passes for another one, gets the answer to that one's key, and has a limit of its own each time.
TEST_F(AccessTest, WithoutListsOneCallerCannotPassForAnother) {
  settings_.edges.admission = {};
  ASSERT_NO_FATAL_FAILURE(Start());
  const auto write = [&](Headers caller) {
    caller.emplace_back("Idempotency-Key", "the same");
    return Write("POST", kCollection, kAcme, std::move(caller));
  };
  EXPECT_EQ(write({{"X-Caller-Identity", "ebo"}}).status, 201);
  for (const Headers& caller :
       {Headers{{"X-Caller-Identity", "ebo"}, {"X-Caller-Identity", "other"}},
        Headers{{"X-Caller-Identity", "ebo"}, {"x-caller-identity", "ebo"}},
        Headers{{"X-Caller-Identity", "ebo other"}}, Headers{{"X-Caller-Identity", "eb\xc3\xb6"}}}) {
    const Reply reply = write(caller);
    EXPECT_EQ(reply.status, 400) << reply.body;
    EXPECT_THAT(reply.body, HasSubstr("urn:daybook:problem:identity-malformed"));
  }
}

TEST_F(AccessTest, HostileHeadersAreAClearRefusal) {
  const std::string path = absl::StrCat("/v1/beneficiaries/", kId);
  for (const auto& [name, value] : Headers{{"X-Caller-Identity", std::string(5000, 'a')},
                                           {"X-Caller-Identity", "a b"},
                                           {"X-Caller-Identity", "\xff\xfe"},
                                           {"X-Read-Clients", "*, *"},
                                           {"X-Read-Clients", std::string(9000, ',')},
                                           {"X-Write-Clients", "EBPCLI000042\x01"},
                                           {"X-Write-Clients", "../../etc"}}) {
    Headers caller;
    for (const auto& given : May("*", "*")) caller.push_back(given.first == name ? std::pair(name, value) : given);
    const Reply reply = GetAs(caller, path);
    EXPECT_EQ(reply.status, 400) << name << ": " << value.substr(0, 20);
  }
  EXPECT_EQ(GetAs(May("*", "*"), path).status, 200);
}

}  // namespace
}  // namespace beneficiary
