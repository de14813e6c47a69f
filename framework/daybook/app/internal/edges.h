#ifndef DAYBOOK_APP_INTERNAL_EDGES_H_
#define DAYBOOK_APP_INTERNAL_EDGES_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/grpc/internal/server.h"
#include "daybook/http/router.h"
#include "daybook/http/server.h"

namespace daybook::app {

// Creates the admission control that all servers of a program share, so that a caller has one rate limit for REST and
// gRPC. Refusals are counted in the host's metrics. `opens_when` may be empty; see AdmissionOptions.
std::shared_ptr<Admission> MakeAdmission(const EdgeSettings& settings, std::function<absl::Status()> opens_when,
                                         Host& host);

// The public servers of a program: REST and gRPC, each on its own address.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const Edges* edges, Edges::Serve(settings, std::move(router), services, host));
//
// Thread safety: const, from any thread.
class Edges {
 public:
  // Starts both servers, which are listening when this returns. The host drains them before it stops the parts that
  // were started earlier: they accept no new connections, and requests in flight get drain_timeout to finish. The
  // services must outlive the servers. kFailedPrecondition: an address is in use. kInvalidArgument: a route or a
  // service is invalid, or CheckApiPorts refuses an address.
  static absl::StatusOr<const Edges*> Serve(const EdgeSettings& settings, http::Router router,
                                            std::vector<rpc::ServiceEntry> services, Host& host);

  // Return the addresses and ports that were actually bound; "-" and 0 if a server is disabled.
  std::string rest_address() const;
  std::string grpc_address() const;
  std::uint16_t rest_port() const;
  std::uint16_t grpc_port() const;

 private:
  Edges() = default;
  void Drain(absl::Duration limit);

  std::unique_ptr<http::Server> rest_;
  std::unique_ptr<rpc::Server> grpc_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_EDGES_H_
