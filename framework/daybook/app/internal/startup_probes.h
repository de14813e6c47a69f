#ifndef DAYBOOK_APP_INTERNAL_STARTUP_PROBES_H_
#define DAYBOOK_APP_INTERNAL_STARTUP_PROBES_H_

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/access/operator_gate.h"
#include "daybook/app/internal/admin_server.h"
#include "daybook/app/internal/data_wait.h"

namespace daybook::app::internal {

// Serves the admin address until the program's own pages are complete. It has its own checks and metrics, because those
// of the program may refer to parts that are still being started.
//
// Thread safety: use it from one thread. It must outlive the server that HandOver returns.
class StartupProbes {
 public:
  explicit StartupProbes(observe::BuildInfo build) : build_(std::move(build)) {}

  observe::Health& health() { return health_; }
  // Returns the bound address, or "-".
  std::string address() const { return server_ != nullptr ? server_->address() : "-"; }

  // Makes the admin address use TLS from now on. nullopt changes nothing. If it listens in the clear, it stops.
  void UseTls(const std::optional<TlsFiles>& tls);
  // Says how other machines can authenticate for the pages of HandOver. By default, they cannot.
  void UseAccess(AdminAccess access) { access_ = std::move(access); }

  // Does nothing if `address` is empty, or if it listens already. kFailedPrecondition: the address is in use.
  absl::Status Listen(const std::string& address);
  // Frees the address. After HandOver, call it only once the new server has ended.
  void Close() { server_.reset(); }

  // Like AdminServer::Start, but keeps the port open if it is the same address. Call it last.
  absl::StatusOr<std::unique_ptr<AdminServer>> HandOver(const std::string& address, const observe::Health& health,
                                                        observe::Metrics& metrics, http::Router pages);

 private:
  const observe::BuildInfo build_;
  observe::Health health_;
  std::unique_ptr<observe::Metrics> metrics_;
  std::optional<TlsFiles> tls_;
  AdminAccess access_;
  std::string wanted_address_;
  std::unique_ptr<AdminServer> server_;
};

// Calls `serve` as soon as no other process has the data, and returns its result. It returns OK without a call if the
// process is asked to end first. Of several processes that wait, one takes over. `probes` report the wait, unless their
// address is in use, and keep listening. kUnavailable: the directory cannot be read.
absl::Status WhenDataIsFree(StartupProbes& probes, const DataWait& wait, observe::ShutdownSignal& shutdown,
                            absl::FunctionRef<absl::Status()> serve);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_STARTUP_PROBES_H_
