#include "daybook/app/internal/edges.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "daybook/app/internal/access/authentication.h"
#include "daybook/app/internal/core_count.h"
#include "daybook/app/internal/listeners.h"
#include "daybook/app/internal/metrics/answer_metrics.h"
#include "daybook/app/ports.h"
#include "daybook/base/status.h"

namespace daybook::app {

namespace {

// For gRPC's health service, which cannot be asked to leave a check out, as /readyz can. A process that has lost its
// source still answers with the data that it has: if all were taken out of use, callers would get nothing.
bool IsReadyForCallers(const observe::Health& health) {
  const std::vector<observe::Health::Line> checks = health.Report();
  return std::all_of(checks.begin(), checks.end(),
                     [](const auto& check) { return check.status.ok() || check.name == "follows"; });
}

}  // namespace

absl::StatusOr<const Edges*> Edges::Serve(const EdgeSettings& settings, http::Router router,
                                          std::vector<rpc::ServiceEntry> services, Host& host) {
  DAYBOOK_RETURN_IF_ERROR(CheckApiPorts(settings, {.how_to_require_tokens = "Set an authentication"}));
  DAYBOOK_RETURN_IF_ERROR(internal::RequireAuthentication(settings.admission, services, host));
  Edges& edges = host.Keep(std::unique_ptr<Edges>(new Edges()));
  host.AtStop([&edges, limit = settings.drain_timeout] { edges.Drain(limit); });
  if (!settings.http_address.empty()) {
    DAYBOOK_ASSIGN_OR_RETURN(edges.rest_, internal::StartRest(settings, std::move(router), host));
    host.AtStopNotice([&edges] { edges.rest_->EndKeepAlive(); });
  }
  if (settings.grpc_address.empty()) return &edges;
  rpc::ServerOptions grpc;
  grpc.address = settings.grpc_address;
  grpc.tls = settings.tls;
  grpc.io_threads = std::max(internal::AutomaticHttpThreads(), 2);
  grpc.ready = [&host] { return IsReadyForCallers(host.health()); };
  grpc.on_answered = GrpcMetrics(host.metrics());
  DAYBOOK_ASSIGN_OR_RETURN(edges.grpc_, rpc::Server::Start(grpc, std::move(services)));
  return &edges;
}

void Edges::Drain(absl::Duration limit) {
  internal::DrainListener("rest", rest_, limit);
  internal::DrainListener("grpc", grpc_, limit);
}

std::string Edges::rest_address() const { return rest_ != nullptr ? rest_->address() : "-"; }
std::string Edges::grpc_address() const { return grpc_ != nullptr ? grpc_->address() : "-"; }
std::uint16_t Edges::rest_port() const { return rest_ != nullptr ? rest_->port() : 0; }
std::uint16_t Edges::grpc_port() const { return grpc_ != nullptr ? grpc_->port() : 0; }

}  // namespace daybook::app
