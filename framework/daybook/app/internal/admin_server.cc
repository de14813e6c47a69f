#include "daybook/app/internal/admin_server.h"

#include <utility>

#include "daybook/app/internal/build_id.h"
#include "daybook/app/internal/listeners.h"
#include "daybook/base/status.h"

namespace daybook::app {
namespace {

observe::AdminEndpoints EndpointsOf(observe::BuildInfo build, const observe::Health& health,
                                    observe::Metrics& metrics) {
  metrics.AddProcessMetrics();
  if (build.revision.empty()) build.revision = BuildId();
  return {health, metrics, std::move(build)};
}

}  // namespace

absl::StatusOr<std::unique_ptr<AdminServer>> AdminServer::Start(const http::ServerOptions& options,
                                                                observe::BuildInfo build, const observe::Health& health,
                                                                observe::Metrics& metrics, http::Router more) {
  std::unique_ptr<AdminServer> admin(new AdminServer(EndpointsOf(std::move(build), health, metrics)));
  http::AddPages(admin->pages_.endpoints(), more);
  http::ServerOptions for_operators = options;
  for_operators.audience = http::Audience::kOperators;
  DAYBOOK_ASSIGN_OR_RETURN(admin->server_, http::Server::Start(std::move(more), std::move(for_operators)));
  return admin;
}

absl::StatusOr<std::unique_ptr<AdminServer>> AdminServer::TakeOver(AdminServer& earlier, observe::BuildInfo build,
                                                                   const observe::Health& health,
                                                                   observe::Metrics& metrics, http::Router more) {
  std::unique_ptr<AdminServer> admin(new AdminServer(EndpointsOf(std::move(build), health, metrics)));
  http::AddPages(admin->pages_.endpoints(), more);
  DAYBOOK_RETURN_IF_ERROR(earlier.server_->ReplaceRouter(std::move(more)));
  admin->server_ = std::move(earlier.server_);
  return admin;
}

AdminServer::~AdminServer() { internal::DrainListener("admin", server_, absl::Seconds(1)); }

}  // namespace daybook::app
