#include "daybook/auth/internal/provider_client.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/local_only.h"
#include "daybook/base/status.h"
#include "daybook/http/internal/send_and_wait.h"

namespace daybook::auth::internal {
namespace {

constexpr int kRedirectsMax = 5;

bool IsRedirect(http::StatusCode status) {
  const int code = http::ToInt(status);
  return code == 301 || code == 302 || code == 303 || code == 307 || code == 308;
}

// Resolves the header Location. Dot segments are left to the server.
absl::StatusOr<std::string> RedirectTarget(const std::string& from, const std::string& location) {
  DAYBOOK_ASSIGN_OR_RETURN(const HttpUrl base, ParseHttpUrl(from));
  const std::string scheme = base.is_https ? "https:" : "http:";
  const std::string origin = absl::StrCat(scheme, "//", base.address());
  std::string target = location;
  if (location.starts_with('/')) {
    target = (location.starts_with("//") ? scheme : origin) + location;
  } else if (location.starts_with('?')) {
    target = absl::StrCat(origin, base.path, location);
  } else if (location.find(':') >= location.find_first_of("/?")) {  // it has no scheme
    target = absl::StrCat(origin, base.path.substr(0, base.path.rfind('/') + 1), location);
  }
  const absl::StatusOr<HttpUrl> parsed = ParseProviderUrl(target);
  if (parsed.ok() && (parsed->is_https || !base.is_https)) return target;
  return absl::UnavailableError(from + " redirects to a URL without https. Correct that at the provider");
}

http::ClientOptions ProviderConnection(std::optional<http::ClientTls> tls, http::ProxyUse proxy) {
  return {.connections_max = 4,
          .waiting_max = 16,
          .body_bytes_max = 1 << 20,
          .tls = std::move(tls),
          .request_timeout = absl::Seconds(5),
          .proxy = proxy};
}

}  // namespace

absl::StatusOr<HttpUrl> ParseProviderUrl(const std::string& text) {
  DAYBOOK_ASSIGN_OR_RETURN(HttpUrl url, ParseHttpUrl(text));
  if (url.is_https || app::CheckLocal(url.address(), url.address(), "").ok()) return url;
  return absl::InvalidArgumentError(absl::StrCat(text, " must use https, because it is not on loopback"));
}

ProviderClient::ProviderClient(const OidcOptions& options)
    : plain_(ProviderConnection(std::nullopt, options.proxy)),
      secure_(ProviderConnection(http::ClientTls{.ca_file = options.ca_file}, options.proxy)) {}

void ProviderClient::Send(const std::string& url, http::ClientRequest request, http::Client::Callback done) {
  const absl::StatusOr<HttpUrl> parsed = ParseProviderUrl(url);
  if (!parsed.ok()) return done(parsed.status());
  request.target = parsed->target();
  if (!http::FindHeader(request.headers, "Accept")) request.headers.emplace_back("Accept", "application/json");
  request.headers.emplace_back("User-Agent", "daybook");
  // Providers derive their issuer's name from this header, so it must not have a default port.
  if (parsed->is_https && parsed->port == 443) request.headers.emplace_back("Host", parsed->host);
  (parsed->is_https ? secure_ : plain_).Send(parsed->address(), std::move(request), std::move(done));
}

absl::StatusOr<std::string> ProviderClient::Get(const std::string& url) {
  std::string current = url;
  for (int redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    DAYBOOK_ASSIGN_OR_RETURN(http::ClientResponse response, GetOnce(current));
    if (response.status == http::StatusCode::kOk) return std::move(response.body);
    const std::string location(response.Header("Location").value_or(""));
    if (!IsRedirect(response.status) || location.empty())
      return absl::UnavailableError(absl::StrCat(current, " returned status ", http::ToInt(response.status)));
    DAYBOOK_ASSIGN_OR_RETURN(current, RedirectTarget(current, location));
  }
  return absl::UnavailableError(absl::StrCat(url, " redirects more than ", kRedirectsMax, " times"));
}

absl::StatusOr<http::ClientResponse> ProviderClient::GetOnce(const std::string& url) {
  absl::StatusOr<http::ClientResponse> response =
      http::internal::SendAndWait(*this, {.headers = {{"Accept", "application/json, application/jwk-set+json"}}}, url);
  if (!response.ok()) {
    const bool is_tls = http::FailureReason(response.status()) == "TLS_FAILED";
    return Annotate(response.status(), is_tls ? url + " (a private CA needs --oidc_ca_file)" : url);
  }
  return response;
}

void ProviderClient::Stop() {
  plain_.Stop();
  secure_.Stop();
}

}  // namespace daybook::auth::internal
