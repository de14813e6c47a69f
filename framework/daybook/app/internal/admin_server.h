#ifndef DAYBOOK_APP_INTERNAL_ADMIN_SERVER_H_
#define DAYBOOK_APP_INTERNAL_ADMIN_SERVER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/http/router.h"
#include "daybook/http/server.h"
#include "daybook/observe/internal/admin_endpoints.h"
#include "daybook/observe/internal/health.h"
#include "daybook/observe/metrics.h"

namespace daybook::app {

// Serves a program's admin address: /livez, /readyz, /metrics, /version (daybook/observe/internal/admin_endpoints.h)
// and the endpoints that the program adds.
//
// Thread safety: call Start and the destructor from one thread. `health` and `metrics` must outlive it.
class AdminServer {
 public:
  // Starts the server, which is listening when this returns, and adds the OS process's figures to the metrics. The
  // caller must have protected `more`. kFailedPrecondition: the address is in use.
  static absl::StatusOr<std::unique_ptr<AdminServer>> Start(const http::ServerOptions& options,
                                                            observe::BuildInfo build, const observe::Health& health,
                                                            observe::Metrics& metrics, http::Router more);
  // Like Start, but continues on the port and the connections of `earlier`. That must outlive the result, and may
  // only be destroyed from then on.
  static absl::StatusOr<std::unique_ptr<AdminServer>> TakeOver(AdminServer& earlier, observe::BuildInfo build,
                                                               const observe::Health& health, observe::Metrics& metrics,
                                                               http::Router more);
  // Gives requests in flight one second to finish.
  ~AdminServer();

  // Returns the address with the port that was actually bound.
  std::string address() const { return server_->address(); }
  std::uint16_t port() const { return server_->port(); }

 private:
  explicit AdminServer(observe::AdminEndpoints pages) : pages_(std::move(pages)) {}

  observe::AdminEndpoints pages_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_ADMIN_SERVER_H_
