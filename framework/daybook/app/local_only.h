#ifndef DAYBOOK_APP_LOCAL_ONLY_H_
#define DAYBOOK_APP_LOCAL_ONLY_H_

#include <string_view>

#include "absl/status/status.h"
#include "daybook/http/request.h"
#include "daybook/http/router.h"

namespace daybook::app {

// Protects admin endpoints that expose stored data, or that change something.
//
//   router.Add(http::Method::kGet, "/state", LocalOnly(http::Answering(…)));

// Wraps a handler so that it serves only programs and the console on this machine. Other callers and sites get 403.
// With admin roles, it serves the operators who have --admin_data_role instead, on any machine. The peer secret
// always admits a request.
http::Handler LocalOnly(http::Handler handler);

// Wraps a handler that changes something. Each request is logged, and other sites get 403.
http::Handler AdminAction(http::Handler handler);

// Checks that a request is local. `peer` is the remote address. `host` and `origin` are request headers, or "" if
// absent. kPermissionDenied gives the reason for a refusal.
absl::Status CheckLocal(std::string_view peer, std::string_view host, std::string_view origin);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_LOCAL_ONLY_H_
