#ifndef DAYBOOK_APP_EXTENSION_H_
#define DAYBOOK_APP_EXTENSION_H_

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "daybook/app/admission.h"
#include "daybook/app/host.h"
#include "daybook/app/settings.h"
#include "daybook/grpc/server.h"
#include "daybook/http/router.h"
#include "daybook/projection/projector.h"

namespace daybook {
class App;
}

namespace daybook::app {

class Engine;
class History;
struct EngineOptions;

// What the routes of an extension work with. All of it outlives the edges.
struct ApiContext {
  projection::ProjectionRunner& models;
  Engine* engine;  // nullptr: this process only answers queries
  std::shared_ptr<Admission> admission;
  const History* history = nullptr;  // for ETags and consistency tokens; Daybook's programs always set it
};

// Something that a service does besides what App declares: an API of its own form, the capture of a database, work in
// the background.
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
// Thread safety: one thread, in this order.
class Extension {
 public:
  virtual ~Extension() = default;

  // Reads its own settings. kInvalidArgument: one that makes no sense; the message names it.
  virtual absl::Status ReadSettings(const Settings& settings);

  // Does what the settings ask for instead of serving, and says how it went; nullopt: they ask for nothing like that.
  virtual std::optional<absl::Status> RunInstead(const App& app, const Settings& settings);

  // Changes how the engine will be opened.
  virtual absl::Status Configure(EngineOptions& options, Host& host);

  // Starts what works next to the engine, and leaves it to the host. The engine ends after it.
  virtual absl::Status Start(Engine& engine, Host& host);

  // Adds its routes and gRPC services, which belong to the extension.
  virtual absl::Status Serve(const ApiContext& context, http::Router& router, std::vector<rpc::ServiceEntry>& services);
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_EXTENSION_H_
