#include "daybook/auth/internal/console_login.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/strings/substitute.h"
#include "absl/time/time.h"
#include "daybook/app/answers.h"
#include "daybook/app/internal/access/operator_gate.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/html_text.h"
#include "daybook/auth/internal/console_sessions.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/auth/internal/sealed_cookie.h"
#include "daybook/base/config.h"
#include "daybook/base/hash.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace daybook::auth::internal {
namespace {

using app::internal::AdminLevel;
using app::internal::AuditLogLevel;

constexpr absl::Duration kLoginTimeMax = absl::Minutes(10);
constexpr std::size_t kLoginAttemptsMax = 8;  // of one browser, so that their cookies fit into a request
constexpr std::size_t kConsoleKeyBytesMin = 32;
constexpr char kAttemptPrefix[] = "daybook-login-";  // of the cookie with an attempt's PKCE verifier; its state follows
constexpr char kRootSuffix[] = ".root";              // of a state, if the attempt began at / instead of /console
constexpr char kSignedOut[] = "signed-out";          // replaces the session in its cookie

std::string RandomText() { return absl::WebSafeBase64Escape(daybook::internal::RandomBytes(32)); }

auto HeaderReader(const http::Request& request) {
  return [&request](std::string_view name) { return request.HeaderAll(name); };
}

http::Response RedirectTo(const std::string& location, http::StatusCode status = http::StatusCode::kSeeOther) {
  http::Response response(status);
  response.AddHeader("Location", location);
  app::ForbidCaching(response);
  return response;
}

// Makes the browser repeat a request. The URL is relative, because a proxy may have removed a prefix.
http::Response RedirectToSelf(const http::Request& request) {
  return RedirectTo("." + std::string(request.target().substr(request.path().rfind('/'))), http::StatusCode{307});
}

absl::Status LoginFailed(absl::string_view why) {
  return WithReason(
      absl::PermissionDeniedError(absl::StrCat("The sign-in has failed. ", why, " Open the console to try again.")),
      "LOGIN_FAILED");
}

constexpr char kFailureHtml[] = R"(<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>The sign-in has failed</title>
<main style="font: 1rem/1.5 system-ui, sans-serif; max-width: 36rem; margin: 4rem auto; padding: 0 1rem">
<h1>The sign-in has failed</h1>
<p>$0</p>
<p><a href="login?switch&amp;$1">Sign in with another account</a> or <a href="login?$1">try again</a>.</p>
</main>
</html>
)";

// It is for a person in a browser, and may quote the provider.
http::Response FailurePage(absl::string_view why, const std::string& attempt) {
  http::Response response(
      http::StatusCode::kForbidden, "text/html; charset=utf-8",
      absl::Substitute(kFailureHtml, app::EscapedHtml(std::string(why)), attempt.ends_with(kRootSuffix) ? "root" : ""));
  app::ForbidCaching(response);
  response.AddHeader("Content-Security-Policy",
                     "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'");
  response.AddHeader("X-Content-Type-Options", "nosniff");
  return response;
}

http::Response SessionDocument(const boost::json::object& body) {
  http::Response response(http::StatusCode::kOk, http::kJson, boost::json::serialize(body));
  app::ForbidCaching(response);
  return response;
}

std::string SchemeOfConsole(const OidcOptions& options, const app::EdgeSettings& edges) {
  if (options.console_url.empty()) return edges.admin_tls ? "https" : "http";
  return absl::StartsWithIgnoreCase(options.console_url, "https:") ? "https" : "http";
}

// Returns "" without the setting.
absl::StatusOr<std::string> ReadConsoleKey(const std::string& file) {
  if (file.empty()) return "";
  absl::StatusOr<std::string> key = ReadSecretFile(file);
  if (!key.ok()) return Annotate(key.status(), "--oidc_console_key_file");
  if (key->size() >= kConsoleKeyBytesMin) return key;
  return absl::InvalidArgumentError(
      "--oidc_console_key_file needs at least 32 random characters. Make them with: openssl rand -hex 32");
}

class ConsoleLogin {
 public:
  ConsoleLogin(const OidcOptions& options, const app::EdgeSettings& edges, ConsoleClient& client,
               const std::string& key)
      : url_(options.console_url),
        scheme_(SchemeOfConsole(options, edges)),
        roles_(edges.admin_roles),
        client_(client),
        cookie_(key, absl::StrJoin(
                         {std::string("session.v1"), options.issuer, options.audience, options.console_client}, "\n")),
        sessions_(client, cookie_, edges) {}

  absl::StatusOr<http::Response> Begin(const http::Request& request) const {
    const auto headers = HeaderReader(request);
    const std::string state = RandomText() + (request.raw_query().ends_with("root") ? kRootSuffix : "");
    const std::string proof = RandomText();
    FormFields query = {{"response_type", "code"},
                        {"redirect_uri", CallbackUrl(request)},
                        {"state", state},
                        {"code_challenge", absl::WebSafeBase64Escape(Sha256(proof))},
                        {"code_challenge_method", "S256"}};
    // The provider's own session would otherwise let the browser's next user in, or repeat a refused sign-in.
    if (CookieValue(headers, cookie_.Name(headers)) == kSignedOut || request.raw_query().starts_with("switch"))
      query["prompt"] = "login";
    const absl::StatusOr<std::string> url = client_.AuthorizationUrl(std::move(query));
    if (!url.ok()) return absl::IsUnavailable(url.status()) ? url.status() : LoginFailed(url.status().message());
    http::Response response = RedirectTo(*url);
    auto attempts = CookiesOf(headers);
    std::erase_if(attempts, [](const auto& cookie) { return !cookie.first.starts_with(kAttemptPrefix); });
    for (std::size_t i = 0; i + kLoginAttemptsMax <= attempts.size(); ++i) DeleteCookie(attempts[i].first, response);
    response.AddHeader("Set-Cookie", CookieHeader(kAttemptPrefix + state, proof, kLoginTimeMax, scheme_));
    return response;
  }

  void Complete(http::Request request, http::Responder responder) {
    const absl::StatusOr<http::Query> query = http::Query::Parse(request.raw_query());
    if (!query.ok()) return responder.Send(query.status());
    const std::string attempt = kAttemptPrefix + std::string(query->Last("state").value_or(""));
    const std::string proof = CookieValue(HeaderReader(request), attempt);
    if (proof.empty())
      return responder.Send(FailurePage("It has expired, or began in another browser or at another address.", attempt));
    if (!query->Has("code")) {
      return responder.Send(FailurePage(
          absl::StrCat("The provider reports ", ToAbsl(query->Last("error").value_or("no code")), "."), attempt));
    }
    FormFields form = {{"grant_type", "authorization_code"},
                       {"code", std::string(*query->Last("code"))},
                       {"redirect_uri", CallbackUrl(request)},
                       {"code_verifier", proof}};
    auto respond = [this, attempt, request = std::move(request),
                    responder = std::move(responder)](const absl::StatusOr<OperatorGrant>& grant) mutable {
      http::Response response =
          grant.ok() ? SignIn(request, *grant, attempt) : FailurePage(grant.status().message(), attempt);
      DeleteCookie(attempt, response);
      responder.Send(std::move(response));
    };
    client_.Exchange(std::move(form), std::move(respond));
  }

  absl::StatusOr<app::Caller> Identify(app::HeaderValues headers) const {
    const std::optional<ConsoleSession> session = sessions_.Find(headers);
    if (session && sessions_.IsConfirmed(*session)) return session->grant.caller;
    const std::string value = CookieValue(headers, cookie_.Name(headers));
    const bool is_foreign = !value.empty() && value != kSignedOut && !cookie_.Open(headers);
    return WithReason(
        absl::UnauthenticatedError(absl::StrCat(
            "Sign in to the console, or send a bearer token.",
            is_foreign ? " The session is from another process. To share sessions, set --oidc_console_key_file." : "")),
        "TOKEN_REQUIRED");
  }

  void RenewInFrontOf(http::Router& pages) {
    pages.ForEach([this](http::Router::Route& route) {
      if (route.options.skips_authentication) return;
      route.handler = std::bind_front(&ConsoleLogin::RenewOrServe, this,
                                      std::make_shared<const http::Handler>(std::move(route.handler)));
    });
  }

  http::Response Describe(const http::Request& request) const {
    const app::Caller& caller = *app::internal::OperatorOf(request);
    boost::json::object body = {{"may_see_data", CheckLevel(caller, roles_, AdminLevel::kData).ok()},
                                {"may_act", CheckLevel(caller, roles_, AdminLevel::kAction).ok()}};
    if (const std::optional<ConsoleSession> session = SessionOf(request)) {
      body["name"] = caller.name;
      body["display_name"] = session->grant.display_name.empty() ? caller.name : session->grant.display_name;
      body["roles"] = boost::json::value_from(caller.roles.ids());
      body["expiry"] = absl::ToUnixSeconds(caller.expires_at);
    }
    return SessionDocument(body);
  }

  void End(http::Request request, http::Responder responder) {
    const std::optional<ConsoleSession> session = sessions_.Find(HeaderReader(request));
    auto respond = [this, request = std::move(request),
                    responder = std::move(responder)](const absl::Status& ended) mutable {
      boost::json::object body;
      if (!ended.ok()) {
        body["warning"] = absl::StrCat("This browser is signed out, but the session was not revoked. ", ended.message(),
                                       " End the session there too.");
      }
      responder.Send(WithSession(SessionDocument(body), request, kSignedOut));
    };
    if (!session) return respond(absl::OkStatus());
    Log(AuditLogLevel(), "an operator has signed out", {{"caller", session->grant.caller.name}});
    sessions_.End(*session, std::move(respond));
  }

 private:
  // The provider accepts only registered URLs, so a forged Host gains nothing.
  std::string CallbackUrl(const http::Request& request) const {
    const std::string base =
        url_.empty() ? absl::StrCat(scheme_, "://", ToAbsl(request.Header("Host").value_or(""))) : url_;
    return absl::StrCat(absl::StripSuffix(base, "/"), "/console/callback");
  }

  std::optional<ConsoleSession> SessionOf(const http::Request& request) const {
    return request.Header("Authorization") ? std::nullopt : sessions_.Find(HeaderReader(request));
  }

  void DeleteCookie(const std::string& name, http::Response& response) const {
    response.AddHeader("Set-Cookie", CookieHeader(name, "", absl::ZeroDuration(), scheme_));
  }

  http::Response WithSession(http::Response response, const http::Request& request, const std::string& value) const {
    response.AddHeader("Set-Cookie",
                       CookieHeader(cookie_.Name(HeaderReader(request)), value, kSessionTimeMax, scheme_));
    return response;
  }

  http::Response SignIn(const http::Request& request, const OperatorGrant& grant, const std::string& attempt) const {
    const bool is_operator = CheckLevel(grant.caller, roles_, AdminLevel::kView).ok();
    Log(AuditLogLevel(), is_operator ? "an operator has signed in" : "a sign-in without an admin role was refused",
        {{"caller", grant.caller.name}});
    if (!is_operator) {
      const std::string& name = grant.display_name.empty() ? grant.caller.name : grant.display_name;
      return FailurePage(absl::StrCat("You need the role ", roles_.view, ", which the account ", name, " lacks."),
                         attempt);
    }
    const std::string page = attempt.ends_with(kRootSuffix) ? "../" : "../console";
    return WithSession(RedirectTo(page), request, sessions_.Open(grant, sessions_.Find(HeaderReader(request))));
  }

  void RenewOrServe(const std::shared_ptr<const http::Handler>& serve, http::Request request,
                    http::Responder responder) {
    const std::optional<ConsoleSession> session = SessionOf(request);
    const bool is_confirmed = session && sessions_.IsConfirmed(*session);
    // The console asks for its session before each refresh. Renewing then keeps its parallel requests from spending one
    // refresh token at several instances.
    const bool is_due = !is_confirmed || (request.route() == "/console/session" && sessions_.IsRenewalNear(*session));
    if (!session || session->grant.refresh_token.empty() || !is_due)
      return (*serve)(std::move(request), std::move(responder));
    sessions_.Renew(*session, [this, serve, is_confirmed, request = std::move(request),
                               responder = std::move(responder)](const absl::StatusOr<std::string>& value) mutable {
      if (value.ok()) return responder.Send(WithSession(RedirectToSelf(request), request, *value));
      if (absl::IsUnavailable(value.status()) && !is_confirmed) return responder.Send(value.status());
      (*serve)(std::move(request), std::move(responder));
    });
  }

  const std::string url_;
  const std::string scheme_;
  const app::AdminRoles roles_;
  ConsoleClient& client_;
  const SealedCookie cookie_;
  ConsoleSessions sessions_;  // last, because it cancels the callbacks that use the other members
};

}  // namespace

absl::Status CheckConsoleSettings(const OidcOptions& options, const app::EdgeSettings& edges) {
  if (edges.admin_roles.view.empty())
    return absl::InvalidArgumentError(
        "--oidc_console_client needs --admin_view_role, --admin_data_role and --admin_action_role");
  if (!options.console_url.empty())
    DAYBOOK_RETURN_IF_ERROR(Annotate(ParseHttpUrl(options.console_url).status(), "--oidc_console_url"));
  for (const std::string& parameter : options.console_parameters) {
    if (!absl::StrContains(parameter, "="))
      return absl::InvalidArgumentError("--oidc_console_parameters takes NAME=VALUE, separated by commas");
  }
  if (!options.console_secret_file.empty())
    DAYBOOK_RETURN_IF_ERROR(
        Annotate(ReadSecretFile(options.console_secret_file).status(), "--oidc_console_secret_file"));
  return ReadConsoleKey(options.console_key_file).status();
}

absl::Status AddConsoleLogin(const OidcOptions& options, Issuer& issuer, Verifier& verifier, app::EdgeSettings& edges,
                             app::Host& host) {
  DAYBOOK_RETURN_IF_ERROR(CheckConsoleSettings(options, edges));
  std::unique_ptr<RenewedSecret> secret;
  if (!options.console_secret_file.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(std::string first, ReadSecretFile(options.console_secret_file));
    secret =
        std::make_unique<RenewedSecret>(options.console_secret_file, std::move(first), "--oidc_console_secret_file");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::string key, ReadConsoleKey(options.console_key_file));
  ConsoleClient& client =
      host.Keep(std::make_unique<ConsoleClient>(options, issuer, verifier, *edges.admission.clock, std::move(secret)));
  ConsoleLogin* const login = &host.Keep(std::make_unique<ConsoleLogin>(options, edges, client, key));
  app::internal::HostAccess(host).BeforeServingPages(std::bind_front(&ConsoleLogin::RenewInFrontOf, login));
  edges.admission.authentication->identify_session = std::bind_front(&ConsoleLogin::Identify, login);
  const http::RouteOptions open = {.skips_authentication = true};
  host.pages()
      .Add(http::Method::kGet, "/console/login", http::Answering(std::bind_front(&ConsoleLogin::Begin, login)), open)
      .Add(http::Method::kGet, "/console/callback", std::bind_front(&ConsoleLogin::Complete, login), open)
      .Add(http::Method::kGet, "/console/session", http::Answering(std::bind_front(&ConsoleLogin::Describe, login)))
      .Add(http::Method::kDelete, "/console/session", std::bind_front(&ConsoleLogin::End, login), open);
  return absl::OkStatus();
}

}  // namespace daybook::auth::internal
