#ifndef DAYBOOK_AUTH_INTERNAL_PROVIDER_CLIENT_H_
#define DAYBOOK_AUTH_INTERNAL_PROVIDER_CLIENT_H_

#include <string>

#include "absl/status/statusor.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/url.h"
#include "daybook/http/clients.h"

namespace daybook::auth::internal {

// Parses one of the provider's URLs. kInvalidArgument: it is malformed, or uses plain HTTP beyond loopback.
absl::StatusOr<HttpUrl> ParseProviderUrl(const std::string& text);

// Sends requests to the provider's URLs. Thread safety: every method from any thread.
class ProviderClient {
 public:
  explicit ProviderClient(const OidcOptions& options);

  // Fails like ParseProviderUrl and http::Clients::Send.
  void Send(const std::string& url, http::ClientRequest request, http::Client::Callback done);
  // Waits for the body, and follows redirects unless they leave HTTPS. Any other status but 200 is an error,
  // which names the URL.
  absl::StatusOr<std::string> Get(const std::string& url);
  // Cancels all requests.
  void Stop();

 private:
  absl::StatusOr<http::ClientResponse> GetOnce(const std::string& url);

  http::Clients plain_;
  http::Clients secure_;
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_PROVIDER_CLIENT_H_
