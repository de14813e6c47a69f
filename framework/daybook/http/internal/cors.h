#ifndef DAYBOOK_HTTP_INTERNAL_CORS_H_
#define DAYBOOK_HTTP_INTERNAL_CORS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/http/internal/exchange.h"
#include "daybook/http/response.h"

namespace daybook::http::internal {

// Cross-origin resource sharing. It allows no cookies, because callers authenticate with a header.

// Rewrites each origin as a browser sends it. kInvalidArgument names one that is not an origin.
absl::Status NormalizeOrigins(std::vector<std::string>& origins);

// Returns the response to a preflight, and nullopt for any other request.
std::optional<Response> PreflightResponse(const std::vector<std::string>& origins, const Exchange& exchange);

// Appends the headers that let a listed origin read the response.
void AppendCorsHeaders(const std::vector<std::string>& origins, const Exchange& exchange, std::string& head);

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_CORS_H_
