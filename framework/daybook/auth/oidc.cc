#include "daybook/auth/oidc.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "daybook/auth/internal/console_login.h"
#include "daybook/auth/internal/issuer.h"
#include "daybook/auth/internal/trust.h"
#include "daybook/auth/internal/trust_report.h"
#include "daybook/auth/internal/verifier.h"
#include "daybook/base/status.h"

namespace daybook::auth {
namespace {

// Only the main issuer decides readiness, or one partner's fault would take the service away from all callers.
absl::StatusOr<internal::Issuer*> StartIssuer(const internal::Trust& trust, app::Host& host) {
  internal::Issuer& issuer = host.Keep(std::make_unique<internal::Issuer>(trust.options, trust.name));
  DAYBOOK_RETURN_IF_ERROR(trust.Locate(issuer.Start()));
  if (trust.name.empty()) {
    host.health().AddCheck("issuer", [&issuer] { return issuer.keys().ok() ? absl::OkStatus() : issuer.problem(); });
    host.health().AddNote("issuer",
                          [&issuer] { return issuer.keys().ok() ? std::string(issuer.problem().message()) : ""; });
  } else {
    host.health().AddNote("issuer." + trust.name, [&issuer] { return std::string(issuer.problem().message()); });
  }
  return &issuer;
}

// With allowed_clients, the settings say explicitly which tenants this issuer's callers get.
bool IgnoresTenants(const internal::Trust& trust) {
  return trust.options.clients_claim == internal::kNoTenants && !trust.lists_clients();
}

bool AssumesTenants(const internal::Trust& trust) {
  return trust.options.clients_claim == OidcOptions().clients_claim && !trust.lists_clients() &&
         trust.options.grants.empty();
}

absl::Status StartOidc(const OidcOptions& options, app::EdgeSettings& edges, app::Host& host) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<internal::Trust> trusts, internal::ReadTrusts(options));
  std::vector<internal::Issuer*> issuers;
  std::vector<internal::Verifier*> verifiers;
  for (const internal::Trust& trust : trusts) {
    DAYBOOK_ASSIGN_OR_RETURN(internal::Issuer* const issuer, StartIssuer(trust, host));
    issuers.push_back(issuer);
    verifiers.push_back(&host.Keep(std::make_unique<internal::Verifier>(trust, *issuer, *edges.admission.clock)));
  }
  app::Authentication& running = *edges.admission.authentication;
  running.identify = std::bind_front(internal::IdentifyBearer, verifiers);
  running.security_scheme = R"({"type":"http","scheme":"bearer","bearerFormat":"JWT"})";
  running.grants_all_clients = std::ranges::any_of(trusts, IgnoresTenants);
  running.assumes_tenants = std::ranges::all_of(trusts, AssumesTenants);
  if (options.console_client.empty()) return absl::OkStatus();
  return internal::AddConsoleLogin(options, *issuers.front(), *verifiers.front(), edges, host);
}

absl::StatusOr<internal::TrustReport> DescribeOidc(const OidcOptions& options, const app::EdgeSettings& edges) {
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<internal::Trust> trusts, internal::ReadTrusts(options));
  internal::TrustReport report;
  for (const internal::Trust& trust : trusts) {
    DAYBOOK_RETURN_IF_ERROR(trust.Locate(internal::Issuer(trust.options, trust.name).CheckFiles()));
    internal::DescribeTrust(trust, report);
  }
  if (!options.console_client.empty()) DAYBOOK_RETURN_IF_ERROR(internal::CheckConsoleSettings(options, edges));
  return report;
}

}  // namespace

app::Authentication Oidc(OidcOptions options) {
  return {.start = std::bind_front(StartOidc, options), .describe = std::bind_front(DescribeOidc, std::move(options))};
}

}  // namespace daybook::auth
