#include "daybook/app/ports.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/local_only.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"

namespace daybook::app {
namespace {

absl::Status Unprotected(const std::string& message) {
  return WithReason(absl::InvalidArgumentError(message), "PORT_UNPROTECTED");
}

}  // namespace

bool IsBeyondLoopback(std::string_view address) {
  return address.find(':') != std::string_view::npos && !CheckLocal(address, "localhost", "").ok();
}

absl::Status CheckApiPorts(const EdgeSettings& edges, const ApiAdvice& advice) {
  if (edges.behind_proxy && edges.open_access) {
    return absl::InvalidArgumentError("--open_access contradicts --behind_proxy. Remove --open_access");
  }
  if (edges.admission.authentication || edges.behind_proxy || edges.open_access) return absl::OkStatus();
  const bool restricts = advice.has_rules || edges.admission.knows_clients() || edges.admission.knows_roles();
  for (const auto& [name, address] :
       {std::pair("http_address", edges.http_address), std::pair("grpc_address", edges.grpc_address)}) {
    if (!IsBeyondLoopback(address)) continue;
    return Unprotected(absl::StrCat(
        "--", name, "=", address, " is beyond loopback, but nothing authenticates its callers. ",
        advice.how_to_require_tokens, " to require tokens. If only a proxy that authenticates callers can reach it, ",
        "set --behind_proxy instead",
        restricts ? "" : ". If everyone may read and change all data, set --open_access"));
  }
  return absl::OkStatus();
}

absl::StatusOr<PeerSecret> ProtectPeerPort(const EdgeSettings& edges, std::string_view link, std::string_view address,
                                           const std::optional<TlsFiles>& tls) {
  if (tls && !tls->client_authority.empty()) return PeerSecret();
  if (!edges.peer_secret.text.empty() || !IsBeyondLoopback(address)) return edges.peer_secret;
  const std::string prefix = absl::StrCat("--", ToAbsl(link), "_");
  return Unprotected(absl::StrCat(
      prefix, "address=", ToAbsl(address),
      " is beyond loopback, but nothing authenticates its peers. Create a secret with `openssl rand -hex 32`, and give "
      "it to all programs of the service in --peer_secret_file. While some still run without it, add "
      "--accept_peers_without_secret. Mutual TLS, with ",
      prefix, "ca_file, needs no secret"));
}

}  // namespace daybook::app
