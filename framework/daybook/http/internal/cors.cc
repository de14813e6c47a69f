#include "daybook/http/internal/cors.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/base/url.h"
#include "daybook/http/problem.h"

namespace daybook::http::internal {
namespace {

const std::string* ListedOrigin(const std::vector<std::string>& origins, const Exchange& exchange) {
  const auto found = std::ranges::find(origins, exchange.FirstHeaderValue("Origin").value_or(""));
  return found == origins.end() ? nullptr : &*found;
}

}  // namespace

absl::Status NormalizeOrigins(std::vector<std::string>& origins) {
  for (std::string& origin : origins) {
    const absl::StatusOr<HttpUrl> url = ParseHttpUrl(ToStd(absl::StripAsciiWhitespace(origin)));
    if (!url.ok() || url->target() != "/" || absl::StrContains(origin, "*")) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--cors_origins: \"", origin,
          "\" is not an origin. List each one without a path or wildcard, such as https://app.example.org"));
    }
    const bool has_default_port = url->port == (url->is_https ? 443 : 80);
    origin = absl::StrCat(url->is_https ? "https://" : "http://", has_default_port ? url->host : url->address());
  }
  return absl::OkStatus();
}

std::optional<Response> PreflightResponse(const std::vector<std::string>& origins, const Exchange& exchange) {
  if (origins.empty() || exchange.method != Method::kOptions) return std::nullopt;
  const std::optional<std::string_view> method = exchange.FirstHeaderValue("Access-Control-Request-Method");
  if (!method) return std::nullopt;
  if (ListedOrigin(origins, exchange) == nullptr) {
    return ToResponse(ProblemOf(WithReason(
        absl::PermissionDeniedError("Pages of this origin may not call the service. Add it to --cors_origins."),
        "ORIGIN_NOT_ALLOWED")));
  }
  // A wrong path or method passes too, so that the page can read the error of the request itself.
  Response response(StatusCode::kNoContent);
  response.AddHeader("Access-Control-Allow-Methods", *method).AddHeader("Access-Control-Max-Age", "600");
  for (const std::string_view headers : exchange.HeaderValues("Access-Control-Request-Headers")) {
    response.AddHeader("Access-Control-Allow-Headers", headers);
  }
  return response;
}

void AppendCorsHeaders(const std::vector<std::string>& origins, const Exchange& exchange, std::string& head) {
  if (origins.empty()) return;
  head += "Vary: Origin\r\n";
  if (const std::string* const origin = ListedOrigin(origins, exchange)) {
    absl::StrAppend(&head, "Access-Control-Allow-Origin: ", *origin, "\r\nAccess-Control-Expose-Headers: *\r\n");
  }
}

}  // namespace daybook::http::internal
