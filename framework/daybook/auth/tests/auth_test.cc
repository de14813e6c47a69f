#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/admin/internal/process_watch.h"
#include "daybook/app/app.h"
#include "daybook/app/pipeline.h"
#include "daybook/auth/internal/sealed_cookie.h"
#include "daybook/auth/internal/token_cache.h"
#include "daybook/base/hash.h"
#include "daybook/http/testing/client.h"
#include "daybook/testing/eventually.h"
#include "daybook/testing/temporary_directory.h"

namespace daybook::auth::internal {
namespace {

TEST(TokenCacheTest, IsBoundedAndForgetsTheTokensOfOtherKeys) {
  TokenCache cache(100'000);
  const auto keys = std::make_shared<const KeySet>();
  const auto caller = std::make_shared<const VerifiedToken>();
  const auto token = [](int number) { return std::string(1000, 'x') + std::to_string(number); };
  for (int i = 0; i < 1000; ++i) cache.Add(token(i), keys, caller);
  EXPECT_LT(caller.use_count(), 100);
  EXPECT_EQ(cache.Find(token(999), *keys), caller);

  const auto rotated = std::make_shared<const KeySet>();
  EXPECT_EQ(cache.Find(token(999), *rotated), nullptr);
  cache.Add(token(0), rotated, caller);
  EXPECT_EQ(cache.Find(token(999), *rotated), nullptr);
}

TEST(SealedCookieTest, OpensOnlyWithTheSameKeyAndContext) {
  std::string sent;
  const auto headers = [&](std::string_view) { return std::vector<std::string_view>{sent}; };
  const std::string key(32, 'k');
  const SealedCookie cookie(key, "accounts");
  sent = "other=short; " + cookie.Name(headers) + "=" + cookie.Seal({{"name", "ann"}});
  EXPECT_TRUE(SealedCookie(key, "accounts").Open(headers));
  EXPECT_FALSE(SealedCookie(key, "school").Open(headers));
  EXPECT_FALSE(SealedCookie(std::string(32, 'x'), "accounts").Open(headers));
}

struct WhoAmI final : app::Extension {
  absl::Status Serve(const app::ApiContext& context, http::Router& router, std::vector<rpc::ServiceEntry>&) override {
    const auto greet = [](const app::Caller& caller, const http::Request&, http::Responder out) {
      out.Send(http::Response(http::StatusCode::kOk, http::kPlainText, caller.name));
    };
    router.Add(http::Method::kGet, "/me", app::Pipeline(context, {.service = "keys"}).Admit(greet));
    router.Add(http::Method::kPost, "/me", app::Pipeline(context, {.service = "keys"}).Admit(greet));
    router.Add(http::Method::kGet, "/public",
               http::Answering([](const http::Request&) { return http::Response(http::StatusCode::kOk); }),
               {.skips_authentication = true});
    return absl::OkStatus();
  }
};

TEST(AuthenticationHookTest, IdentifiesCallersInsteadOfTheHeaders) {
  const std::map<std::string, app::Caller> callers = {{Sha256("key-1"), {.name = "portal", .is_read_only = true}},
                                                      {Sha256("key-2"), {.name = ""}}};
  App app({.name = "keys", .about = "API keys.", .version = "1"});
  // [hook]
  const auto identify = [callers](daybook::app::HeaderValues headers) -> absl::StatusOr<daybook::app::Caller> {
    const std::vector<std::string_view> keys = headers("X-Api-Key");
    const auto found = keys.size() == 1 ? callers.find(daybook::Sha256(keys.front())) : callers.end();
    if (found == callers.end()) return absl::UnauthenticatedError("Send a valid X-Api-Key.");
    return found->second;
  };
  app.Authenticate({.identify = identify,
                    .challenge = "ApiKey",
                    .security_scheme = R"({"type":"apiKey","in":"header","name":"X-Api-Key"})"});
  // [hook]
  const daybook::testing::TemporaryDirectory directory;
  const auto running = app.With(std::make_unique<WhoAmI>()).Start(app::Settings::ForTests(directory.path()));
  ASSERT_TRUE(running.ok()) << running.status();
  const auto get = [&](const std::string& path, const std::string& key) {
    return http::testing::Client((*running)->http_port())
        .Get(path, {{"X-Api-Key", key}, {"X-Caller-Identity", "forged"}})
        .value();
  };
  EXPECT_EQ(get("/me", "key-1").body, "portal");
  EXPECT_EQ(http::testing::Client((*running)->http_port()).Send("POST", "/me", {{"X-Api-Key", "key-1"}})->status, 403);
  EXPECT_EQ(get("/me", "key-2").status, 401);
  EXPECT_EQ(get("/me", "other").status, 401);
  EXPECT_EQ(get("/public", "other").status, 200);
}

TEST(AuthenticationHookTest, AWatcherWithoutATokenDoesNotTrustAProtectedProcess) {
  App app({.name = "watched", .about = "Has admin roles.", .version = "1"});
  app.Authenticate({.identify = [](app::HeaderValues headers) -> absl::StatusOr<app::Caller> {
    if (headers("Authorization") == std::vector<std::string_view>{"Bearer good"}) return app::Caller::Unlimited();
    return absl::UnauthenticatedError("Send a token.");
  }});
  const daybook::testing::TemporaryDirectory directory;
  const std::string token_file = directory.path() + "/token";
  setenv("DAYBOOK_TOKEN_FILE", token_file.c_str(), 1);
  app::Settings settings = app::Settings::ForTests(directory.path() + "/data");
  settings.edges.admin_roles = {"ops", "ops", "ops"};
  const auto running = app.Start(settings).value();
  const auto watch = app::ProcessWatch::Start({.addresses = {"127.0.0.1:" + std::to_string(running->admin_port())},
                                               .interval = absl::Milliseconds(10)})
                         .value();
  const auto report = [&] { return watch->reports().empty() ? app::ProcessReport() : watch->reports().front(); };
  ASSERT_TRUE(
      daybook::testing::Eventually([&] { return report().why.find("DAYBOOK_TOKEN_FILE") != std::string::npos; }));
  EXPECT_FALSE(report().ready);
  std::ofstream(token_file) << "good";
  EXPECT_TRUE(daybook::testing::Eventually([&] { return report().ready && !report().status.empty(); }));
}

}  // namespace

}  // namespace daybook::auth::internal
