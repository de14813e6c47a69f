#include "daybook/http/internal/admin_access.h"

#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/config.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/internal/environment.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/status.h"
#include "daybook/base/url.h"

namespace daybook::http {
namespace {

struct SentSecret {
  absl::Mutex mu;
  HeaderList headers ABSL_GUARDED_BY(mu);
};

SentSecret& SecretOfProcess() {
  static auto* const secret = new SentSecret;
  return *secret;
}

HeaderList SecretHeaders() {
  SentSecret& sent = SecretOfProcess();
  const absl::MutexLock lock(&sent.mu);
  return sent.headers;
}

}  // namespace

void UsePeerSecret(std::string secret) {
  SentSecret& sent = SecretOfProcess();
  const absl::MutexLock lock(&sent.mu);
  sent.headers.clear();
  if (!secret.empty()) sent.headers.emplace_back(kPeerSecretHeader, std::move(secret));
}

absl::StatusOr<ClientOptions> AdminClientOptions(const std::string& address, const std::string& ca_file) {
  if (!absl::StrContains(address, "://")) return ClientOptions{.address = address};
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(address);
  if (!url.ok() || url->target() != "/")
    return absl::InvalidArgumentError("an admin address must be HOST:PORT or https://HOST:PORT, without a path");
  ClientOptions options = {.address = url->address()};
  if (url->is_https)
    options.tls =
        ClientTls{.ca_file = ca_file.empty() ? daybook::internal::EnvironmentVariable("DAYBOOK_CA_FILE") : ca_file};
  return options;
}

absl::StatusOr<HeaderList> AdminHeaders(const std::string& token_file) {
  const std::string file =
      token_file.empty() ? daybook::internal::EnvironmentVariable("DAYBOOK_TOKEN_FILE") : token_file;
  HeaderList headers = SecretHeaders();
  if (file.empty()) return headers;
  const absl::StatusOr<std::string> token = ReadSecretFile(file);
  // kNotFound would mean that the service lacks the page.
  if (!token.ok()) return absl::InvalidArgumentError(absl::StrCat("cannot read the token: ", token.status().message()));
  headers.emplace_back("Authorization", absl::StrCat("Bearer ", absl::StripPrefix(*token, "Bearer ")));
  return headers;
}

std::string ExplainAdminRefusal(const ClientResponse& response) {
  if (absl::StrContains(response.body, "peer-secret-required"))
    return "requires the peer secret. Give both programs the same --peer_secret_file";
  return "requires a role. Set DAYBOOK_TOKEN_FILE to a readable file with a valid token";
}

absl::Status ExplainAdminFailure(const std::string& address, const absl::Status& error) {
  const auto with = [&](const char* step) { return absl::Status(error.code(), absl::StrCat(error.message(), step)); };
  if (FailureReason(error) == "TLS_FAILED")
    return with(". Use a host name that its certificate has, and name a private CA in DAYBOOK_CA_FILE");
  // A TLS server accepts the connection, and closes it at the first plain bytes.
  const bool was_cut_off = daybook::internal::CauseOf(error) == daybook::internal::cause::kReadFailed;
  if (!was_cut_off || absl::StartsWithIgnoreCase(address, "https:")) return error;
  return with(". If it uses TLS, write its address as https://HOST:PORT");
}

}  // namespace daybook::http
