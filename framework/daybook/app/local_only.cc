#include "daybook/app/local_only.h"

#include <string>
#include <utility>

#include "daybook/app/internal/admin/operator_gate.h"
#include "daybook/console/internal/page.h"

namespace daybook::app {

absl::Status CheckLocal(std::string_view peer, std::string_view host, std::string_view origin) {
  return console::internal::CheckLocal(peer, host, origin);
}

http::Handler AdminAction(http::Handler handler) {
  return [handler = std::move(handler)](http::Request request, http::Responder responder) {
    if (internal::OperatorOf(request) != nullptr) return handler(std::move(request), std::move(responder));
    const std::string_view origin = request.Header("Origin").value_or("");
    const absl::Status allowed = console::internal::CheckSameOrigin(request.Header("Host").value_or(""), origin);
    if (!allowed.ok()) return responder.Send(allowed);
    internal::LogAdminAction(request);
    handler(std::move(request), std::move(responder));
  };
}

http::Handler LocalOnly(http::Handler handler) {
  return [handler = std::move(handler)](http::Request request, http::Responder responder) {
    const internal::Operator* const known = internal::OperatorOf(request);
    const absl::Status allowed = known != nullptr ? known->data_access
                                                  : CheckLocal(request.peer(), request.Header("Host").value_or(""),
                                                               request.Header("Origin").value_or(""));
    if (!allowed.ok()) return responder.Send(allowed);
    handler(std::move(request), std::move(responder));
  };
}

}  // namespace daybook::app
