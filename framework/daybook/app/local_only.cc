#include "daybook/app/local_only.h"

#include <string>
#include <utility>

#include "daybook/app/internal/access/operator_gate.h"
#include "daybook/console/internal/page.h"

namespace daybook::app {

absl::Status CheckLocal(std::string_view peer, std::string_view host, std::string_view origin) {
  return console::internal::CheckLocal(peer, host, origin);
}

http::Handler AdminAction(http::Handler handler) {
  return [handler = std::move(handler)](http::Request request, http::Responder responder) {
    if (internal::OperatorOf(request) != nullptr) return handler(std::move(request), std::move(responder));
    const absl::Status allowed = internal::AuthorizeAdmin(request, internal::AdminLevel::kAction);
    if (!allowed.ok()) return responder.Send(allowed);
    handler(std::move(request), std::move(responder));
  };
}

http::Handler LocalOnly(http::Handler handler) {
  return [handler = std::move(handler)](http::Request request, http::Responder responder) {
    const absl::Status allowed = internal::AuthorizeAdmin(request, internal::AdminLevel::kData);
    if (!allowed.ok()) return responder.Send(allowed);
    handler(std::move(request), std::move(responder));
  };
}

}  // namespace daybook::app
