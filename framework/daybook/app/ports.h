#ifndef DAYBOOK_APP_PORTS_H_
#define DAYBOOK_APP_PORTS_H_

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/tls.h"

// Decides whether a program may use a port beyond loopback. App calls these functions itself. A program with its own
// listeners calls them before it opens its data. docs/operate/ports.md has the rules.
//
//   DAYBOOK_RETURN_IF_ERROR(CheckApiPorts(edges, {.how_to_require_tokens = "Set --oidc_issuer"}));
//
// Thread safety: free functions.
namespace daybook::app {

// Returns whether other machines may reach HOST:PORT. Every host name but localhost counts as such an address. A text
// without a port does not, because no server accepts it.
bool IsBeyondLoopback(std::string_view address);

// What a refusal of CheckApiPorts may advise.
struct ApiAdvice {
  std::string how_to_require_tokens;  // the start of a sentence
  bool has_rules = true;              // then --open_access is not advised, because it would turn them off
};

// kInvalidArgument: REST or gRPC is beyond loopback without authentication, `behind_proxy` or `open_access`, or the
// last two are both set.
absl::Status CheckApiPorts(const EdgeSettings& edges, const ApiAdvice& advice);

// Returns the secret for a port between instances, whether the program listens there or calls it. A port with mutual
// TLS has none. `link` starts the names of its settings, such as "cluster". kInvalidArgument: the port is beyond
// loopback, and has neither.
absl::StatusOr<PeerSecret> ProtectPeerPort(const EdgeSettings& edges, std::string_view link, std::string_view address,
                                           const std::optional<TlsFiles>& tls);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_PORTS_H_
