#include "daybook/app/admin_protection.h"

#include <memory>

#include "daybook/app/internal/access/operator_gate.h"
#include "daybook/app/internal/host_access.h"
#include "daybook/app/internal/startup_probes.h"
#include "daybook/app/ports.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"

namespace daybook::app {
namespace {

absl::Status CheckAdminRoles(const EdgeSettings& edges) {
  const auto& [view, data, action] = edges.admin_roles;
  if (view.empty() && data.empty() && action.empty()) return absl::OkStatus();
  if (!Admission::IsRole(view) || !Admission::IsRole(data) || !Admission::IsRole(action)) {
    return absl::InvalidArgumentError(
        "--admin_view_role, --admin_data_role and --admin_action_role must each name one role. They may name the same");
  }
  if (edges.admission.authentication) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "admin roles need a service that authenticates its callers. Call app.Authenticate(auth::Oidc()), and set "
      "--oidc_issuer");
}

void WarnOfPlainTokens(const EdgeSettings& edges) {
  if (IsBeyondLoopback(edges.admin_address) && !edges.admin_roles.view.empty() && !edges.admin_tls) {
    Log(LogLevel::kWarning,
        "the admin address has no TLS, so operators' tokens are not encrypted: set --admin_certificate_file and "
        "--admin_key_file",
        {{"address", edges.admin_address}});
  }
}

}  // namespace

absl::Status internal::StartAuthentication(EdgeSettings& edges, Host& host) {
  internal::HostAccess(host).probes().UseTls(edges.admin_tls);
  DAYBOOK_RETURN_IF_ERROR(CheckAdminRoles(edges));
  internal::HostAccess(host).probes().UseAccess({edges.peer_secret, !edges.admin_roles.view.empty()});
  if (edges.peer_secret.is_optional) {
    Log(LogLevel::kWarning,
        "peers need no secret, so the ports between instances are open. Remove --accept_peers_without_secret once all "
        "programs of the service have the secret");
  }
  if (!edges.admission.authentication) return absl::OkStatus();
  WarnOfPlainTokens(edges);
  // The gate is added first, so that the authentication can renew sessions in front of it.
  internal::HostAccess(host).BeforeServingPages([&edges](http::Router& pages) {
    if (!edges.admin_roles.view.empty()) RequireOperators(edges, pages);
  });
  const auto start = edges.admission.authentication->start;  // a copy, because it may replace itself
  return start ? start(edges, host) : absl::OkStatus();
}

absl::Status ProtectAdmin(const Authentication& authentication, EdgeSettings& edges, Host& host) {
  EdgeSettings& kept = host.Keep(std::make_unique<EdgeSettings>(edges));
  const bool is_declared = authentication.identify || authentication.start;
  if (is_declared && (!authentication.is_enabled || authentication.is_enabled())) {
    if (edges.admin_roles.view.empty()) {
      return absl::InvalidArgumentError(
          "tokens alone would leave this program's admin address open. Set --admin_view_role, --admin_data_role and "
          "--admin_action_role");
    }
    kept.admission.authentication = authentication;
  }
  DAYBOOK_RETURN_IF_ERROR(internal::StartAuthentication(kept, host));
  edges = kept;
  return absl::OkStatus();
}

}  // namespace daybook::app
