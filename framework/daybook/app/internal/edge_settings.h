#ifndef DAYBOOK_APP_INTERNAL_EDGE_SETTINGS_H_
#define DAYBOOK_APP_INTERNAL_EDGE_SETTINGS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/internal/tls.h"

namespace daybook::app {

// The roles that operators need at the admin address. Set all or none. Thread safety: a value type.
struct AdminRoles {
  std::string view = {};    // to look; each of the others includes this right
  std::string data = {};    // to see event data
  std::string action = {};  // to change anything
};

// Where and how a process of the service listens: the settings http_address, grpc_address … of the command line, the
// environment and --config, the same in each. A program that calls ReadEdgeSettings has them.
//
//   DAYBOOK_ASSIGN_OR_RETURN(EdgeSettings edges, ReadEdgeSettings());
//
// Thread safety: a value type.
struct EdgeSettings {
  std::string http_address;
  std::string grpc_address;   // "" = no gRPC
  std::string admin_address;  // "" = no admin pages
  int http_threads = 1;
  AdmissionOptions admission;   // without on_refused
  std::optional<TlsFiles> tls;  // of REST and gRPC; nullopt = in the clear
  absl::Duration drain_timeout;
  bool open_access = false;                    // every caller may do everything, on any address
  std::vector<std::string> cors_origins = {};  // see http::ServerOptions
  AdminRoles admin_roles = {};
  std::optional<TlsFiles> admin_tls = {};  // of the admin address; nullopt = in the clear
  bool behind_proxy = false;               // only a proxy that authenticates callers can reach REST and gRPC
  PeerSecret peer_secret = {};             // of the ports between instances, and of the admin address
};

// kInvalidArgument: a setting that makes no sense; the message names it.
absl::StatusOr<EdgeSettings> ReadEdgeSettings();

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_EDGE_SETTINGS_H_
