#include "daybook/app/internal/listeners.h"

#include <utility>

#include "daybook/app/internal/access/authentication.h"
#include "daybook/app/internal/edges.h"
#include "daybook/app/internal/metrics/answer_metrics.h"

namespace daybook::app {

std::shared_ptr<Admission> MakeAdmission(const EdgeSettings& settings, std::function<absl::Status()> opens_when,
                                         Host& host) {
  AdmissionOptions options = settings.admission;
  options.on_refused = RefusalMetrics(host.metrics());
  options.opens_when = std::move(opens_when);
  return std::make_shared<Admission>(std::move(options));
}

absl::StatusOr<std::unique_ptr<http::Server>> internal::StartRest(const EdgeSettings& settings, http::Router router,
                                                                  Host& host) {
  http::ServerOptions rest;
  rest.address = settings.http_address;
  rest.io_threads = settings.http_threads;
  rest.tls = settings.tls;
  rest.cors_origins = settings.cors_origins;
  rest.on_answered = HttpMetrics(host.metrics());
  RequireAuthentication(settings.admission, router, host);
  return http::Server::Start(std::move(router), rest);
}

}  // namespace daybook::app
