#include "daybook/auth/internal/provider_client.h"

#include <future>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/local_only.h"
#include "daybook/base/status.h"

namespace daybook::auth::internal {
namespace {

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
  request.headers.emplace_back("Accept", "application/json");
  // Providers derive their issuer's name from this header, so it must not have a default port.
  if (parsed->is_https && parsed->port == 443) request.headers.emplace_back("Host", parsed->host);
  (parsed->is_https ? secure_ : plain_).Send(parsed->address(), std::move(request), std::move(done));
}

absl::StatusOr<std::string> ProviderClient::Get(const std::string& url) {
  using Result = absl::StatusOr<http::ClientResponse>;
  const auto promise = std::make_shared<std::promise<Result>>();
  std::future<Result> future = promise->get_future();
  Send(url, {}, [promise](Result result) { promise->set_value(std::move(result)); });
  Result response = future.get();
  if (!response.ok()) {
    const bool is_tls = http::FailureReason(response.status()) == "TLS_FAILED";
    return Annotate(response.status(), is_tls ? url + " (a private CA needs --oidc_ca_file)" : url);
  }
  if (response->status == http::StatusCode::kOk) return std::move(response->body);
  return absl::UnavailableError(absl::StrCat(url, " returned status ", http::ToInt(response->status)));
}

void ProviderClient::Stop() {
  plain_.Stop();
  secure_.Stop();
}

}  // namespace daybook::auth::internal
