#include "daybook/subscriptions/serve.h"

#include <utility>
#include <vector>

#include "daybook/app/engine.h"
#include "daybook/base/reason.h"
#include "daybook/subscriptions/internal/grpc_events.h"
#include "daybook/subscriptions/internal/http_events.h"
#include "daybook/subscriptions/internal/hub.h"

namespace daybook::subscriptions {
namespace {

absl::Status LogNotHere() {
  return WithReason(absl::FailedPreconditionError("This instance does not hold the whole log. Subscribe to the service "
                                                  "that executes the commands, on an instance without --copies."),
                    "LOG_NOT_HERE");
}

// The message is for callers, who are not told the paths.
absl::Status LogInConflict() {
  return WithReason(absl::UnavailableError("The service's log lacks changes that its read models have. It serves no "
                                           "subscriptions until an operator has resolved this."),
                    "HISTORY_CONFLICT");
}

class ServeExtension final : public app::Extension {
 public:
  ServeExtension(std::function<bool()> is_enabled, Presenter present)
      : is_enabled_(std::move(is_enabled)), present_(std::move(present)) {}

  absl::Status Start(app::Engine& engine, app::Host& host) override {
    if (!is_enabled_() || !engine.has_whole_log()) return absl::OkStatus();
    if (!engine.conflict().ok()) {
      hub_ = LogInConflict();
      return absl::OkStatus();
    }
    internal::Hub& hub = host.Keep(std::make_unique<internal::Hub>(engine, host.metrics(), present_));
    host.BeforeStop([&hub] { hub.Stop(); });  // the listeners would wait for open subscriptions
    hub_ = &hub;
    return absl::OkStatus();
  }

  absl::Status Serve(const app::ApiContext& context, http::Router& router,
                     std::vector<rpc::ServiceEntry>& services) override {
    if (!is_enabled_()) return absl::OkStatus();
    const internal::Entrance entrance = {std::exchange(hub_, LogNotHere()), context.admission};
    internal::AddEventsRoute(entrance, router);
    services.push_back(grpc_.emplace_back(std::make_unique<internal::GrpcEvents>(entrance))->entry());
    return absl::OkStatus();
  }

 private:
  const std::function<bool()> is_enabled_;
  const Presenter present_;
  absl::StatusOr<internal::Hub*> hub_ = LogNotHere();        // from Start to Serve; a query service skips Start
  std::vector<std::unique_ptr<internal::GrpcEvents>> grpc_;  // one per start: gRPC binds a service to one server
};

}  // namespace

std::unique_ptr<app::Extension> Serve() { return Serve(nullptr); }

std::unique_ptr<app::Extension> Serve(Presenter present) {
  return std::make_unique<ServeExtension>([] { return true; }, std::move(present));
}

std::unique_ptr<app::Extension> ServeIf(std::function<bool()> is_enabled) {
  return std::make_unique<ServeExtension>(std::move(is_enabled), nullptr);
}

}  // namespace daybook::subscriptions
