#include "daybook/topics/internal/oidc_tokens.h"

#include <arpa/inet.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/secret_file.h"
#include "daybook/base/status.h"
#include "daybook/base/url.h"
#include "daybook/http/internal/send_and_wait.h"
#include "daybook/http/query.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kIssuerTimeout = absl::Seconds(5);
constexpr absl::Duration kUnstatedTokenLifetime = absl::Minutes(1);
constexpr char kClientSecretSetting[] = "--kafka_oauth_client_secret_file";

bool IsIssuerLocal(const HttpUrl& url) {
  in_addr address{};
  if (inet_pton(AF_INET, url.host.c_str(), &address) == 1) return url.host.starts_with("127.");
  return url.host == "localhost" || url.host == "[::1]";
}

// Returns a member of a JSON object as text, or "". Some issuers send numbers as strings.
std::string IssuerField(const boost::json::value& body, const char* name) {
  const boost::json::value* const field = body.is_object() ? body.get_object().if_contains(name) : nullptr;
  if (field == nullptr) return "";
  if (field->is_string()) return {field->get_string().data(), field->get_string().size()};
  return field->is_number() ? boost::json::serialize(*field) : "";
}

// Repeats only the standard error codes, because other parts of a response can quote the secret.
absl::Status IssuerRefusal(int status, const std::string& code) {
  std::string text = absl::StrCat("responded with status ", status);
  for (const char* known : {"invalid_request", "invalid_client", "invalid_grant", "unauthorized_client",
                            "unsupported_grant_type", "invalid_scope", "access_denied"}) {
    if (code == known) absl::StrAppend(&text, " (", code, ")");
  }
  if (status == 400 || status == 401 || status == 403) {
    return absl::UnauthenticatedError(
        absl::StrCat(text, ". Check --kafka_oauth_client_id, ", kClientSecretSetting, " and --kafka_oauth_scope"));
  }
  return absl::UnavailableError(text + ", and no access_token. Check the issuer and --kafka_oauth_token_url");
}

absl::StatusOr<bus::KafkaToken> RequestToken(http::Client& client, http::ClientRequest request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::ClientResponse response,
                           http::internal::SendAndWait(client, std::move(request)));
  boost::system::error_code malformed;
  const boost::json::value body = boost::json::parse(response.body, malformed);
  bus::KafkaToken token{IssuerField(body, "access_token"), kUnstatedTokenLifetime};
  if (response.status != http::StatusCode::kOk || token.value.empty()) {
    return IssuerRefusal(static_cast<int>(response.status), IssuerField(body, "error"));
  }
  double seconds = 0;
  if (absl::SimpleAtod(IssuerField(body, "expires_in"), &seconds) && seconds > 0)
    token.lifetime = absl::Seconds(seconds);
  return token;
}

http::ClientRequest TokenRequest(const OidcOptions& options, const HttpUrl& url, const std::string& secret) {
  const std::string login = http::PercentEncode(options.client_id) + ":" + http::PercentEncode(secret);
  http::ClientRequest request;
  request.method = http::Method::kPost;
  request.target = url.target();
  // An issuer may derive its own name from Host, so the default port is left out.
  request.headers = {{"Host", url.port == (url.is_https ? 443 : 80) ? url.host : url.address()},
                     {"Authorization", "Basic " + absl::Base64Escape(login)},
                     {"Content-Type", "application/x-www-form-urlencoded"},
                     {"Accept", "application/json"}};
  request.body = "grant_type=client_credentials";
  if (!options.scope.empty()) absl::StrAppend(&request.body, "&scope=", http::PercentEncode(options.scope));
  return request;
}

}  // namespace

absl::StatusOr<TokenSource> OidcTokenSource(const OidcOptions& options) {
  if (options.token_url.empty() || options.client_id.empty() || options.client_secret_file.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("OIDC needs --kafka_oauth_token_url, --kafka_oauth_client_id and ", kClientSecretSetting));
  }
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(options.token_url);
  if (!url.ok()) return Annotate(url.status(), "--kafka_oauth_token_url");
  if (!url->is_https && !IsIssuerLocal(*url)) {
    return absl::InvalidArgumentError("--kafka_oauth_token_url would send the secret unencrypted. Use https");
  }
  const absl::StatusOr<std::string> first = ReadSecretFile(options.client_secret_file);
  if (!first.ok()) return Annotate(first.status(), kClientSecretSetting);
  const auto secret = std::make_shared<RenewedSecret>(options.client_secret_file, *first, kClientSecretSetting);

  http::ClientOptions how;
  how.address = url->address();
  how.connect_timeout = kIssuerTimeout;
  how.request_timeout = kIssuerTimeout;
  how.proxy = options.proxy;
  if (url->is_https) how.tls.emplace().ca_file = options.ca_file;
  DAYBOOK_ASSIGN_OR_RETURN(const std::shared_ptr<http::Client> client, http::Client::Start(how));
  return TokenSource([options, url = *url, secret, client]() -> absl::StatusOr<bus::KafkaToken> {
    absl::StatusOr<bus::KafkaToken> token = RequestToken(*client, TokenRequest(options, url, secret->Get()));
    if (!token.ok()) return Annotate(token.status(), "the token issuer " + url.address());
    return token;
  });
}

}  // namespace daybook::topics::internal
