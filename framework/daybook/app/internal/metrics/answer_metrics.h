#ifndef DAYBOOK_APP_INTERNAL_METRICS_ANSWER_METRICS_H_
#define DAYBOOK_APP_INTERNAL_METRICS_ANSWER_METRICS_H_

#include <functional>
#include <string_view>

#include "daybook/grpc/internal/server.h"
#include "daybook/http/server.h"
#include "daybook/observe/metrics.h"

namespace daybook::app {

// Counts answered requests by route and status, with their latencies.
//
//   server_options.on_answered = HttpMetrics(metrics);
//
// Thread safety: the function from any thread. The metrics outlive it.
std::function<void(const http::Answered&)> HttpMetrics(observe::Metrics& metrics);

// Counts answered calls by method and code, with their latencies.
//
//   server_options.on_answered = GrpcMetrics(metrics);
//
// Thread safety: the function from any thread. The metrics outlive it.
std::function<void(const rpc::Answered&)> GrpcMetrics(observe::Metrics& metrics);

// Counts requests that were not admitted (admission.h), by edge and reason.
//
//   admission_options.on_refused = RefusalMetrics(metrics);
//
// Thread safety: the function from any thread. The metrics outlive it.
std::function<void(std::string_view edge, std::string_view reason)> RefusalMetrics(observe::Metrics& metrics);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_INTERNAL_METRICS_ANSWER_METRICS_H_
