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

// Returns the request's own spelling, because browsers keep the case of a host under a custom scheme.
std::optional<std::string_view> ListedOrigin(const std::vector<std::string>& origins, const Exchange& exchange) {
  const std::string_view origin = exchange.FirstHeaderValue("Origin").value_or("");
  if (std::ranges::count(origins, absl::AsciiStrToLower(ToAbsl(origin))) == 0) return std::nullopt;
  return origin;
}

// Returns the origin as a browser sends it. Mobile apps and browser extensions have schemes of their own.
std::optional<std::string> SerializedOrigin(absl::string_view text) {
  const std::string scheme = absl::AsciiStrToLower(text.substr(0, text.find("://")));
  const auto is_of_scheme = [](char c) { return absl::ascii_isalnum(c) || c == '+' || c == '-' || c == '.'; };
  if (scheme.empty() || !absl::ascii_isalpha(scheme.front()) || !std::ranges::all_of(scheme, is_of_scheme) ||
      scheme == "file" || absl::StrContains(text, "*")) {
    return std::nullopt;
  }
  const absl::string_view rest = text.substr(scheme.size());
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(absl::StrCat(scheme == "https" ? "https" : "http", rest));
  if (!url.ok() || url->target() != "/") return std::nullopt;
  const bool has_default_port = url->port == (url->is_https ? 443 : 80);
  const bool is_web = url->is_https || scheme == "http";  // other schemes have no default port
  const bool omits_port = has_default_port && (is_web || !absl::StartsWithIgnoreCase(rest, "://" + url->address()));
  return absl::StrCat(scheme, "://", omits_port ? url->host : url->address());
}

}  // namespace

absl::Status NormalizeOrigins(std::vector<std::string>& origins) {
  for (std::string& origin : origins) {
    const std::optional<std::string> serialized = SerializedOrigin(absl::StripAsciiWhitespace(origin));
    if (!serialized) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--cors_origins: \"", origin,
          "\" is not an origin. List each one without a path or wildcard, such as https://app.example.org"));
    }
    origin = *serialized;
  }
  return absl::OkStatus();
}

std::optional<Response> PreflightResponse(const std::vector<std::string>& origins, const Exchange& exchange) {
  if (origins.empty() || exchange.method != Method::kOptions) return std::nullopt;
  const std::optional<std::string_view> method = exchange.FirstHeaderValue("Access-Control-Request-Method");
  if (!method) return std::nullopt;
  if (!ListedOrigin(origins, exchange)) {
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
  if (const std::optional<std::string_view> origin = ListedOrigin(origins, exchange)) {
    absl::StrAppend(&head, "Access-Control-Allow-Origin: ", ToAbsl(*origin),
                    "\r\nAccess-Control-Expose-Headers: *\r\n");
  }
}

}  // namespace daybook::http::internal
