#ifndef DAYBOOK_TOPICS_INTERNAL_OIDC_TOKENS_H_
#define DAYBOOK_TOPICS_INTERNAL_OIDC_TOKENS_H_

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "daybook/http/client.h"
#include "daybook/kafka/internal/kafka_bus.h"

namespace daybook::topics::internal {

struct OidcOptions {
  std::string token_url;
  std::string client_id;
  std::string client_secret_file;  // read for each request
  std::string scope;
  std::string ca_file;  // "" = the system's CAs
  http::ProxyUse proxy = http::ProxyUse::kNever;
};

using TokenSource = std::function<absl::StatusOr<bus::KafkaToken>()>;

// Returns a function that gets a token by the client credentials grant (RFC 6749, section 4.4), from any thread. Debian
// 12's librdkafka is built without its own. Errors name the setting, and never contain a secret.
absl::StatusOr<TokenSource> OidcTokenSource(const OidcOptions& options);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_OIDC_TOKENS_H_
