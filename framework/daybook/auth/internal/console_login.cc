#include "daybook/auth/internal/console_login.h"

#include <map>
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
#include "absl/time/time.h"
#include "daybook/app/answers.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/auth/internal/sealed_cookie.h"
#include "daybook/base/hash.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace daybook::auth::internal {
namespace {

constexpr absl::Duration kLoginTimeMax = absl::Minutes(10);

using FormFields = std::map<std::string, std::string>;

std::string EncodeForm(const FormFields& fields) {
  return absl::StrJoin(fields, "&", [](std::string* out, const auto& field) {
    absl::StrAppend(out, http::PercentEncode(field.first), "=", http::PercentEncode(field.second));
  });
}

std::string RandomText() { return absl::WebSafeBase64Escape(daybook::internal::RandomBytes(32)); }

std::string HostHeader(const http::Request& request) { return std::string(request.Header("Host").value_or("")); }

http::Response RedirectTo(const std::string& location) {
  http::Response response(http::StatusCode::kSeeOther);
  response.AddHeader("Location", location);
  app::ForbidCaching(response);
  return response;
}

absl::Status LoginFailed(std::string_view why) {
  return WithReason(absl::PermissionDeniedError(
                        absl::StrCat("The sign-in has failed. ", ToAbsl(why), " Open the console to try again.")),
                    "LOGIN_FAILED");
}

// It is for a person in a browser, and may quote the provider.
http::Response FailurePage(const absl::Status& why) {
  http::Response response(http::HttpStatusOf(why.code()), http::kPlainText, absl::StrCat(why.message(), "\n"));
  response.AddHeader("X-Content-Type-Options", "nosniff");
  return response;
}

class ConsoleLogin {
 public:
  ConsoleLogin(const OidcOptions& options, Issuer& issuer, Verifier& verifier, const app::EdgeSettings& edges,
               std::unique_ptr<RenewedSecret> secret)
      : options_(options),
        issuer_(issuer),
        verifier_(verifier),
        roles_(edges.admin_roles),
        clock_(*edges.admission.clock),
        secret_(std::move(secret)),
        client_(options) {}

  absl::StatusOr<http::Response> Begin(const http::Request& request) const {
    DAYBOOK_ASSIGN_OR_RETURN(const Issuer::Endpoints endpoints, issuer_.endpoints());
    if (!ParseProviderUrl(endpoints.authorization).ok())
      return LoginFailed("The provider has no authorization endpoint with https.");
    const std::string state = RandomText();
    const std::string proof = RandomText();
    FormFields query = {{"response_type", "code"},
                        {"client_id", options_.console_client},
                        {"redirect_uri", CallbackUrl(request)},
                        {"state", state},
                        {"code_challenge", absl::WebSafeBase64Escape(Sha256(proof))},
                        {"code_challenge_method", "S256"}};
    for (const std::string& one : options_.console_parameters)
      query.emplace(one.substr(0, one.find('=')), one.substr(one.find('=') + 1));
    http::Response response = RedirectTo(absl::StrCat(
        endpoints.authorization, absl::StrContains(endpoints.authorization, "?") ? "&" : "?", EncodeForm(query)));
    attempt_.Set(HostHeader(request), {{"state", state}, {"proof", proof}}, ToAbslTime(clock_.Now()) + kLoginTimeMax,
                 response);
    return response;
  }

  void Complete(const http::Request& request, http::Responder responder) {
    const absl::StatusOr<Issuer::Endpoints> endpoints = issuer_.endpoints();
    absl::StatusOr<http::ClientRequest> exchange = endpoints.ok() ? CodeExchange(request) : endpoints.status();
    if (!exchange.ok()) return responder.Send(FailurePage(exchange.status()));
    client_.Send(endpoints->token, *std::move(exchange),
                 [this, host = HostHeader(request),
                  responder = std::move(responder)](const absl::StatusOr<http::ClientResponse>& tokens) mutable {
                   absl::StatusOr<http::Response> response = OpenSession(host, tokens);
                   if (!response.ok()) return responder.Send(FailurePage(response.status()));
                   responder.Send(*std::move(response));
                 });
  }

  absl::StatusOr<app::Caller> Identify(app::HeaderValues headers) const {
    const std::optional<boost::json::object> session = session_.Get(headers);
    if (!session)
      return WithReason(absl::UnauthenticatedError("Sign in to the console, or send a bearer token."),
                        "TOKEN_REQUIRED");
    return app::Caller{
        .name = TextOf(*session, "name"),
        .roles = app::RoleSet::Of(boost::json::value_to<std::vector<std::string>>(session->at("roles")))};
  }

  http::Response Describe(const http::Request& request) const {
    const auto session = session_.Get([&](std::string_view name) { return request.HeaderAll(name); });
    return {http::StatusCode::kOk, http::kJson, boost::json::serialize(session.value_or(boost::json::object()))};
  }

  http::Response End(const http::Request& request) const {
    http::Response response(http::StatusCode::kOk, http::kJson, "{}");
    session_.Set(HostHeader(request), {}, absl::UnixEpoch(), response);
    return response;
  }

 private:
  // The provider accepts only registered URLs, so a forged Host gains nothing.
  std::string CallbackUrl(const http::Request& request) const {
    const std::string base = options_.console_url.empty() ? "http://" + HostHeader(request) : options_.console_url;
    return absl::StrCat(absl::StripSuffix(base, "/"), "/console/callback");
  }

  absl::StatusOr<http::ClientRequest> CodeExchange(const http::Request& request) {
    DAYBOOK_ASSIGN_OR_RETURN(const http::Query query,
                             http::Query::Parse(request.raw_query(), http::QuerySyntax::kStrict));
    const auto attempt = attempt_.Get([&](std::string_view name) { return request.HeaderAll(name); });
    if (!attempt || query.Last("state") != TextOf(*attempt, "state"))
      return LoginFailed("It has expired, or began in another browser or at another address.");
    if (!query.Has("code"))
      return LoginFailed(absl::StrCat("The provider reports ", ToAbsl(query.Last("error").value_or("no code")), "."));
    http::ClientRequest exchange = {.method = http::Method::kPost,
                                    .headers = {{"Content-Type", "application/x-www-form-urlencoded"}}};
    exchange.body = EncodeForm({{"grant_type", "authorization_code"},
                                {"code", std::string(*query.Last("code"))},
                                {"client_id", options_.console_client},
                                {"redirect_uri", CallbackUrl(request)},
                                {"code_verifier", TextOf(*attempt, "proof")}});
    if (secret_ != nullptr) {
      const std::string credentials =
          http::PercentEncode(options_.console_client) + ":" + http::PercentEncode(secret_->Get());
      exchange.headers.emplace_back("Authorization", "Basic " + absl::Base64Escape(credentials));
    }
    return exchange;
  }

  absl::StatusOr<http::Response> OpenSession(const std::string& host,
                                             const absl::StatusOr<http::ClientResponse>& tokens) {
    if (!tokens.ok()) return LoginFailed("The provider's token endpoint does not respond.");
    const boost::json::object body = ParseObject(tokens->body).value_or(boost::json::object());
    if (tokens->status != http::StatusCode::kOk)
      return LoginFailed(
          absl::StrCat("The provider reports status ", http::ToInt(tokens->status), " ", TextOf(body, "error"), "."));
    const absl::StatusOr<app::Caller> caller = verifier_.Verify(TextOf(body, "access_token"));
    if (!caller.ok()) return LoginFailed(ToStd(caller.status().message()));
    boost::json::array held;
    for (const std::string& role : {roles_.view, roles_.data, roles_.action}) {
      if (caller->roles.Contains(role)) held.emplace_back(role);
    }
    if (held.empty()) return LoginFailed(absl::StrCat("You need the role ", roles_.view, "."));
    Log(LogLevel::kInfo, "an operator has signed in", {{"caller", caller->name}});
    http::Response response = RedirectTo("../console");
    session_.Set(host, {{"name", caller->name}, {"roles", std::move(held)}}, caller->expires_at, response);
    attempt_.Set(host, {}, absl::UnixEpoch(), response);
    return response;
  }

  const OidcOptions options_;
  Issuer& issuer_;
  Verifier& verifier_;
  const app::AdminRoles roles_;
  const Clock& clock_;
  const std::unique_ptr<RenewedSecret> secret_;  // null for a public client
  const std::string cookie_attributes_ = absl::StartsWithIgnoreCase(options_.console_url, "https:") ? "; Secure" : "";
  const SealedCookie attempt_{"daybook-login", cookie_attributes_, clock_};
  const SealedCookie session_{"daybook-session", cookie_attributes_, clock_};
  ProviderClient client_;  // last, because its callbacks use the other members
};

}  // namespace

absl::Status AddConsoleLogin(const OidcOptions& options, Issuer& issuer, Verifier& verifier, app::EdgeSettings& edges,
                             app::Host& host) {
  if (edges.admin_roles.view.empty())
    return absl::InvalidArgumentError(
        "--oidc_console_client needs --admin_view_role, --admin_data_role and --admin_action_role");
  if (!options.console_url.empty())
    DAYBOOK_RETURN_IF_ERROR(Annotate(ParseHttpUrl(options.console_url).status(), "--oidc_console_url"));
  for (const std::string& parameter : options.console_parameters) {
    if (!absl::StrContains(parameter, "="))
      return absl::InvalidArgumentError("--oidc_console_parameters takes NAME=VALUE, separated by commas");
  }
  std::unique_ptr<RenewedSecret> secret;
  if (!options.console_secret_file.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(std::string first, ReadSecretFile(options.console_secret_file));
    secret =
        std::make_unique<RenewedSecret>(options.console_secret_file, std::move(first), "--oidc_console_secret_file");
  }
  ConsoleLogin* const login =
      &host.Keep(std::make_unique<ConsoleLogin>(options, issuer, verifier, edges, std::move(secret)));
  edges.admission.authentication->identify_session = std::bind_front(&ConsoleLogin::Identify, login);
  const http::RouteOptions open = {.skips_authentication = true};
  host.pages()
      .Add(http::Method::kGet, "/console/login", http::Answering(std::bind_front(&ConsoleLogin::Begin, login)), open)
      .Add(http::Method::kGet, "/console/callback", std::bind_front(&ConsoleLogin::Complete, login), open)
      .Add(http::Method::kGet, "/console/session", http::Answering(std::bind_front(&ConsoleLogin::Describe, login)))
      .Add(http::Method::kDelete, "/console/session", http::Answering(std::bind_front(&ConsoleLogin::End, login)),
           open);
  return absl::OkStatus();
}

}  // namespace daybook::auth::internal
