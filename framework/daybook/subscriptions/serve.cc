#include "daybook/subscriptions/serve.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/access/exposures.h"
#include "daybook/base/reason.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/subscriptions/internal/grpc_events.h"
#include "daybook/subscriptions/internal/http_events.h"
#include "daybook/subscriptions/internal/hub.h"

namespace daybook::subscriptions {
namespace {

absl::Status LogNotHere() {
  return WithReason(absl::FailedPreconditionError("This instance does not hold the whole log. Subscribe to the service "
                                                  "that executes the commands."),
                    "LOG_NOT_HERE");
}

// The message is for callers, who are not told the paths.
absl::Status LogInConflict() {
  return WithReason(absl::UnavailableError("The service's log lacks changes that its read models have. It serves no "
                                           "subscriptions until an operator has resolved this."),
                    "HISTORY_CONFLICT");
}

class ServeExtension final : public app::Extension, public app::internal::ServesLog {
 public:
  explicit ServeExtension(ServeOptions options) : options_(std::move(options)) {}

  void AdjustSettings(const App& /*app*/, app::Settings& settings) override {
    knows_roles_ = settings.edges.open_access || settings.edges.admission.knows_roles();
  }

  std::optional<app::internal::Requirements> RequirementsOfSubscribers() const override {
    if (!IsEnabled()) return std::nullopt;
    return app::internal::Requirements{.roles = options_.roles, .is_unprotected = options_.is_unprotected};
  }

  absl::Status Configure(app::EngineOptions& /*options*/, app::Host& /*host*/) override {
    for (const std::string& role : options_.roles) {
      if (app::Admission::IsRole(role)) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("subscriptions::ServeWith: the roles header cannot list the role \"", role, "\". Rename it"));
    }
    if (!IsEnabled() || options_.roles.empty() || knows_roles_) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "subscriptions need a role, but the service does not know where callers' roles come from. Set --roles_header, "
        "or turn authentication on");
  }

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (!IsEnabled() || app::internal::EngineCore::Of(engine).has_external_events()) return absl::OkStatus();
    if (!engine.conflict().ok()) {
      hub_ = LogInConflict();
      return absl::OkStatus();
    }
    internal::Hub& hub = host.Keep(std::make_unique<internal::Hub>(engine, host.metrics(), options_.present));
    host.BeforeStop([&hub] { hub.Stop(); });  // the listeners would wait for open subscriptions
    hub_ = &hub;
    return absl::OkStatus();
  }

  absl::Status Serve(const app::ApiContext& context, http::Router& router,
                     std::vector<rpc::ServiceEntry>& services) override {
    if (!IsEnabled()) return absl::OkStatus();
    const internal::Entrance entrance = {std::exchange(hub_, LogNotHere()), context.admission, options_.roles};
    internal::AddEventsRoute(entrance, router);
    services.push_back(grpc_.emplace_back(std::make_unique<internal::GrpcEvents>(entrance))->entry());
    return absl::OkStatus();
  }

  std::string OpenApiPaths() const override {
    return IsEnabled() ? internal::DescribeEventsRoute(options_.roles) : "{}";
  }

 private:
  bool IsEnabled() const { return !options_.is_enabled || options_.is_enabled(); }

  const ServeOptions options_;
  bool knows_roles_ = true;
  absl::StatusOr<internal::Hub*> hub_ = LogNotHere();        // from Start to Serve; a query service skips Start
  std::vector<std::unique_ptr<internal::GrpcEvents>> grpc_;  // one per start: gRPC binds a service to one server
};

}  // namespace

std::unique_ptr<app::Extension> Serve() { return ServeWith({}); }

std::unique_ptr<app::Extension> Serve(Presenter present) { return ServeWith({.present = std::move(present)}); }

std::unique_ptr<app::Extension> ServeIf(std::function<bool()> is_enabled) {
  return ServeWith({.is_enabled = std::move(is_enabled)});
}

std::unique_ptr<app::Extension> ServeWith(ServeOptions options) {
  return std::make_unique<ServeExtension>(std::move(options));
}

}  // namespace daybook::subscriptions
