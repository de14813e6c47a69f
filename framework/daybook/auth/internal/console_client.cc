#include "daybook/auth/internal/console_client.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "daybook/auth/internal/json_members.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace daybook::auth::internal {
namespace {

constexpr std::size_t kDisplayNameBytesMax = 128;
constexpr absl::Duration kKeyWaitMax = absl::Seconds(10);  // the pause between two fetches, and one fetch
constexpr absl::Duration kKeyPoll = absl::Milliseconds(200);
constexpr std::size_t kKeyWaitersMax = 256;

// Some providers offer only select_account for changing the account, and none excludes all other values.
std::string CombinePrompts(const std::string& needed, const std::string& configured) {
  if (absl::StrContains(configured, needed) || absl::StrContains(configured, "select_account")) return configured;
  return configured.empty() || configured == "none" ? needed : absl::StrCat(needed, " ", configured);
}

std::string EncodeForm(const FormFields& fields) {
  return absl::StrJoin(fields, "&", [](std::string* out, const auto& field) {
    absl::StrAppend(out, http::PercentEncode(field.first), "=", http::PercentEncode(field.second));
  });
}

absl::Status CheckProviderResponse(const absl::StatusOr<http::ClientResponse>& response) {
  const auto unavailable = [](const std::string& why) {
    return WithReason(absl::UnavailableError(why), "ISSUER_UNAVAILABLE");
  };
  if (!response.ok()) return unavailable("The identity provider does not respond.");
  const int status = http::ToInt(response->status);
  if (status / 100 == 2) return absl::OkStatus();
  const std::string error = TextOf(ParseObject(response->body).value_or(boost::json::object()), "error");
  const std::string why =
      absl::StrCat("The identity provider reports status ", status, error.empty() ? "" : " ", error, ".");
  return status >= 500 || status == 429 ? unavailable(why) : absl::PermissionDeniedError(why);
}

absl::Status NoKeyForConsole() {
  return WithReason(absl::UnavailableError("The service could not fetch the identity provider's new key."),
                    "ISSUER_UNAVAILABLE");
}

// Returns no claims unless the token is a JWT.
boost::json::object UnverifiedClaimsOf(const std::string& token) {
  const std::vector<std::string> parts = absl::StrSplit(token, '.');
  return ParseObject(parts.size() == 3 ? FromBase64Url(parts[1]) : "").value_or(boost::json::object());
}

// The name grants nothing, and the tokens come directly from the provider.
std::string DisplayNameOf(const boost::json::object& tokens) {
  for (const char* const kind : {"id_token", "access_token"}) {
    const boost::json::object claims = UnverifiedClaimsOf(TextOf(tokens, kind));
    for (const char* const claim : {"name", "preferred_username", "email", "username"}) {
      std::string name = TextOf(claims, claim);
      if (!name.empty() && name.size() <= kDisplayNameBytesMax) return name;
    }
  }
  return "";
}

// An ID token is addressed to the console, and has no scopes.
Trust TrustInIdTokens(Trust trust) {
  trust.options.audience = trust.options.console_client;
  trust.options.extra_audiences.clear();
  trust.options.audience_fallback_claim.clear();
  trust.options.write_scope.clear();
  trust.options.also_accept.emplace_back(kIdToken);
  return trust;
}

}  // namespace

ConsoleClient::ConsoleClient(const OidcOptions& options, Issuer& issuer, Verifier& verifier, const Clock& clock,
                             std::unique_ptr<RenewedSecret> secret)
    : options_(options),
      issuer_(issuer),
      verifier_(verifier),
      id_verifier_(TrustInIdTokens(verifier.trust()), issuer, clock),
      secret_(std::move(secret)),
      client_(options) {
  retries_.emplace(kKeyPoll, [this] {
    for (Exchanged& one : TakeWaiting()) FinishOrWait(std::move(one));
  });
}

void ConsoleClient::Stop() {
  client_.Stop();
  retries_.reset();
  for (Exchanged& one : TakeWaiting()) one.done(NoKeyForConsole());
}

absl::StatusOr<std::string> ConsoleClient::AuthorizationUrl(FormFields query) const {
  DAYBOOK_ASSIGN_OR_RETURN(const Issuer::Endpoints endpoints, issuer_.endpoints());
  if (!ParseProviderUrl(endpoints.authorization).ok())
    return absl::PermissionDeniedError("The provider has no authorization endpoint with https.");
  query.emplace("client_id", options_.console_client);
  for (const std::string& one : options_.console_parameters) {
    const std::string value = one.substr(one.find('=') + 1);
    const auto [field, is_new] = query.emplace(one.substr(0, one.find('=')), value);
    if (!is_new && field->first == "prompt") field->second = CombinePrompts(field->second, value);
  }
  return absl::StrCat(endpoints.authorization, absl::StrContains(endpoints.authorization, "?") ? "&" : "?",
                      EncodeForm(query));
}

void ConsoleClient::Exchange(FormFields form, absl::AnyInvocable<void(absl::StatusOr<OperatorGrant>)> done) {
  Post(&Issuer::Endpoints::token, std::move(form),
       [this, done = std::move(done)](const absl::StatusOr<http::ClientResponse>& response) mutable {
         if (const absl::Status status = CheckProviderResponse(response); !status.ok()) return done(status);
         FinishOrWait({ParseObject(response->body).value_or(boost::json::object()), MonotonicNow() + kKeyWaitMax,
                       std::move(done)});
       });
}

void ConsoleClient::FinishOrWait(Exchanged exchanged) {
  absl::StatusOr<OperatorGrant> grant = GrantOf(exchanged.tokens);
  if (absl::IsUnavailable(grant.status())) {
    const absl::MutexLock lock(&mu_);
    if (MonotonicNow() < exchanged.deadline && waiting_.size() < kKeyWaitersMax) {
      waiting_.push_back(std::move(exchanged));
      return;
    }
    grant = NoKeyForConsole();
  }
  exchanged.done(std::move(grant));
}

std::vector<ConsoleClient::Exchanged> ConsoleClient::TakeWaiting() {
  const absl::MutexLock lock(&mu_);
  return std::exchange(waiting_, std::vector<Exchanged>());
}

bool ConsoleClient::CanRevoke() const {
  const absl::StatusOr<Issuer::Endpoints> endpoints = issuer_.endpoints();
  return !endpoints.ok() || !endpoints->revocation.empty();  // before the discovery, Revoke reports the error
}

void ConsoleClient::Revoke(const std::string& token, absl::AnyInvocable<void(absl::Status)> done) {
  Post(&Issuer::Endpoints::revocation, {{"token", token}, {"token_type_hint", "refresh_token"}},
       [done = std::move(done)](const absl::StatusOr<http::ClientResponse>& response) mutable {
         done(CheckProviderResponse(response));
       });
}

void ConsoleClient::Post(std::string Issuer::Endpoints::* endpoint, FormFields form, http::Client::Callback done) {
  const absl::StatusOr<Issuer::Endpoints> endpoints = issuer_.endpoints();
  if (!endpoints.ok()) return done(endpoints.status());
  // Some providers take a client_id beside HTTP Basic for a second set of credentials, and refuse it.
  if (secret_ == nullptr) form.emplace("client_id", options_.console_client);
  http::ClientRequest request = {.method = http::Method::kPost,
                                 .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
                                 .body = EncodeForm(form)};
  if (secret_ != nullptr) {
    const std::string credentials =
        http::PercentEncode(options_.console_client) + ":" + http::PercentEncode(secret_->Get());
    request.headers.emplace_back("Authorization", "Basic " + absl::Base64Escape(credentials));
  }
  client_.Send((*endpoints).*endpoint, std::move(request), std::move(done));
}

absl::StatusOr<OperatorGrant> ConsoleClient::GrantOf(const boost::json::object& tokens) {
  const std::string access_token = TextOf(tokens, "access_token");
  const bool uses_id_token = UnverifiedClaimsOf(access_token).empty() && tokens.contains("id_token");
  DAYBOOK_ASSIGN_OR_RETURN(app::Caller caller, uses_id_token ? id_verifier_.Verify(TextOf(tokens, "id_token"))
                                                             : verifier_.Verify(access_token));
  return OperatorGrant{std::move(caller), DisplayNameOf(tokens), TextOf(tokens, "refresh_token")};
}

}  // namespace daybook::auth::internal
