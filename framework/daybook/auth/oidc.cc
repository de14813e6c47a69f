#include "daybook/auth/oidc.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "daybook/auth/internal/claims.h"
#include "daybook/auth/internal/console_login.h"
#include "daybook/auth/internal/issuer.h"
#include "daybook/auth/internal/verifier.h"
#include "daybook/base/status.h"

namespace daybook::auth {
namespace {

absl::Status CheckOidcOptions(const OidcOptions& options) {
  if (options.issuer.empty() || options.audience.empty())
    return absl::InvalidArgumentError("bearer tokens need both --oidc_issuer and --oidc_audience");
  if (options.caller_claim.empty())
    return absl::InvalidArgumentError("--oidc_caller_claim must name a claim, such as sub");
  if (options.clients_claim.empty())
    return absl::InvalidArgumentError(
        "--oidc_clients_claim must name a claim, or be none if the service has no tenants");
  if (options.console_client == options.audience) {
    return absl::InvalidArgumentError(
        "--oidc_console_client must differ from --oidc_audience, or the console's ID tokens would pass as access "
        "tokens");
  }
  return Annotate(internal::ParseProviderUrl(options.issuer).status(), "--oidc_issuer");
}

absl::Status StartOidc(const OidcOptions& options, app::EdgeSettings& edges, app::Host& host) {
  DAYBOOK_RETURN_IF_ERROR(CheckOidcOptions(options));
  internal::Issuer& issuer = host.Keep(std::make_unique<internal::Issuer>(options));
  DAYBOOK_RETURN_IF_ERROR(issuer.Start());
  host.health().AddCheck("issuer", [&issuer] { return issuer.keys().ok() ? absl::OkStatus() : issuer.problem(); });
  host.health().AddNote("issuer",
                        [&issuer] { return issuer.keys().ok() ? std::string(issuer.problem().message()) : ""; });
  internal::Verifier& verifier =
      host.Keep(std::make_unique<internal::Verifier>(options, issuer, *edges.admission.clock));
  app::Authentication& running = *edges.admission.authentication;
  running.identify = std::bind_front(&internal::Verifier::Identify, &verifier);
  running.security_scheme = R"({"type":"http","scheme":"bearer","bearerFormat":"JWT"})";
  running.grants_all_clients = options.clients_claim == internal::kNoTenants;
  if (options.console_client.empty()) return absl::OkStatus();
  return internal::AddConsoleLogin(options, issuer, verifier, edges, host);
}

}  // namespace

app::Authentication Oidc(OidcOptions options) { return {.start = std::bind_front(StartOidc, std::move(options))}; }

}  // namespace daybook::auth
