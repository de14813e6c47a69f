#ifndef DAYBOOK_APP_EXTENSION_H_
#define DAYBOOK_APP_EXTENSION_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/settings.h"
#include "daybook/grpc/internal/server.h"
#include "daybook/http/router.h"
#include "daybook/projection/projector.h"

namespace daybook {
class App;
}

namespace daybook::app {

class Engine;
class History;
struct EngineOptions;

// The dependencies of an extension's routes. All of them outlive the servers.
struct ApiContext {
  projection::ProjectionRunner& models;
  Engine* engine;  // nullptr if this program only serves queries
  std::shared_ptr<Admission> admission;
  const History* history = nullptr;  // for ETags and consistency tokens; Daybook's programs always set it
};

// Adds something to a service beyond what App declares, such as a custom API, change data capture or background work.
//
//   class Reminders final : public app::Extension {
//     absl::Status Start(app::Engine& engine, app::Host& host) override {
//       Loop& loop = host.Keep(std::make_unique<Loop>(engine.executor<Invoice>()));
//       host.AtStop([&loop] { loop.Stop(); });
//       return absl::OkStatus();
//     }
//   };
//   app.With(std::make_unique<Reminders>());
//
// Thread safety: the methods are called from one thread, in the order of their declaration.
class Extension {
 public:
  virtual ~Extension() = default;

  // Shows the extension the complete app, and lets it adjust the settings that all extensions then get. It may be
  // called more than once.
  virtual void AdjustSettings(const App& /*app*/, Settings& /*settings*/) {}

  // Reads the extension's own settings. kInvalidArgument: a setting is invalid; the message names it.
  virtual absl::Status ReadSettings(const Settings& settings);

  // Runs a one-off task instead of serving, if the settings request one, and returns its result. Otherwise returns
  // nullopt.
  virtual std::optional<absl::Status> RunInstead(const App& app, const Settings& settings);

  // If an extension returns true, the service is a query service, and only such extensions get Configure and Start.
  virtual bool RunsInQueryService() const { return false; }
  // If true, the extension gets Configure and Start in a query service too, but does not make the service one.
  virtual bool RunsEverywhere() const { return false; }

  // Adjusts the options with which the engine is opened.
  virtual absl::Status Configure(EngineOptions& options, Host& host);

  // Starts the extension's background parts and hands them to the host. They are stopped before the engine.
  virtual absl::Status Start(Engine& engine, Host& host);

  // Adds the extension's routes and gRPC services. The extension owns the services.
  virtual absl::Status Serve(const ApiContext& context, http::Router& router, std::vector<rpc::ServiceEntry>& services);

  // Describes the extension's routes for /openapi.json, as a JSON object from paths to OpenAPI path items. Its member
  // `x-schemas` can hold the component schemas that they refer to. It may be called before Serve.
  virtual std::string OpenApiPaths() const { return "{}"; }
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_EXTENSION_H_
