#ifndef DAYBOOK_HOST_INTERNAL_ASSEMBLY_H_
#define DAYBOOK_HOST_INTERNAL_ASSEMBLY_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/app.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/edges.h"
#include "daybook/app/internal/metrics/lag_board.h"
#include "daybook/grpc/internal/server.h"
#include "daybook/http/router.h"

// The steps that every program takes to serve an engine, whether or not it holds the log.
// Thread safety: call them from the thread that starts the host.
namespace daybook::app::internal {

// Like App::Start, but in the caller's host, and with `extensions` instead of the app's. Returns the listeners.
absl::StatusOr<const Edges*> StartService(const App& app, const Settings& settings,
                                          std::vector<std::shared_ptr<Extension>> extensions, Host& host);

// Adds the metrics, backups, readiness check and admin pages of the engine's data directory and read models. The host
// must keep `engine` and `lags`.
void ExposeEngine(Engine& engine, const LagBoard& lags, Host& host);

// Warns of process managers that are disabled, or whose work is overdue.
void ExposeStalledProcesses(const ServiceParts& parts, Engine& engine, Host& host);

// The public routes of a program, before its listeners start.
struct Routes {
  std::shared_ptr<Admission> admission;
  http::Router rest = {};
  std::vector<rpc::ServiceEntry> grpc = {};
  std::vector<std::string> openapi_paths = {};                           // of the extensions
  const EdgeSettings* edges = nullptr;                                   // with the started authentication
  std::vector<const google::protobuf::MethodDescriptor*> unserved = {};  // no declared route has their types
};

struct PublicAddresses {
  std::string rest = "-";
  std::string grpc = "-";
};

// Like StartService, but `serve` starts the listeners, if any. It links no flags.
using RouteServer = std::function<absl::StatusOr<PublicAddresses>(Engine&, Routes)>;
absl::Status StartServiceWith(RouteServer serve, const App& app, const Settings& settings,
                              std::vector<std::shared_ptr<Extension>> extensions, Host& host);

// Returns the settings after each extension has adjusted them.
Settings AdjustedSettings(const App& app, const std::vector<std::shared_ptr<Extension>>& extensions, Settings settings);

// Adds the routes that an App declares, with batches, operations and /openapi.json. Unless `write_refusal` is OK, it is
// the response to every write and operation lookup. `info` and `parts` must outlive the host. kInvalidArgument: a
// declaration error.
absl::Status AddDeclaredRoutes(const AppInfo& info, const ServiceParts& parts, Engine& engine,
                               const absl::Status& write_refusal, Routes& routes, Host& host);

// Refuses a gRPC method that nothing serves. `first_custom` is the index of the extensions' first gRPC service.
absl::Status CheckMethodsAreServed(const Routes& routes, std::size_t first_custom);

// Like ReadinessForCallers. A custom route may not check its read model, so one that has none of an unreachable
// partition's events is not ready either.
absl::Status ReadinessForCustomRoutes(Engine& engine);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_HOST_INTERNAL_ASSEMBLY_H_
