#include "beneficiary/migration/switch/internal/forwarding.h"

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/strings.h"

namespace beneficiary::switching::internal {

namespace http = daybook::http;
using daybook::ToAbsl;

namespace {

bool IsOneOf(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::any_of(names.begin(), names.end(),
                     [&](std::string_view known) { return absl::EqualsIgnoreCase(ToAbsl(name), ToAbsl(known)); });
}

}  // namespace

http::ClientRequest Forwarded(const http::Request& request) {
  http::ClientRequest out;
  out.method = request.method();
  out.target = std::string(request.path());
  if (!request.raw_query().empty()) absl::StrAppend(&out.target, "?", ToAbsl(request.raw_query()));
  out.body = std::string(request.body());
  const std::string_view connection = request.Header("Connection").value_or("");
  std::string forwarded_for;
  for (const auto& [name, value] : request.headers()) {
    if (http::IsHopByHop(name, connection) || IsOneOf(name, {"Content-Length", "Expect"})) continue;
    if (IsOneOf(name, {"X-Forwarded-For"})) {
      absl::StrAppend(&forwarded_for, ToAbsl(value), ", ");
      continue;
    }
    out.headers.emplace_back(name, value);
  }
  const std::string_view peer = request.peer();
  absl::StrAppend(&forwarded_for, ToAbsl(peer.substr(0, peer.rfind(':'))));
  out.headers.emplace_back("X-Forwarded-For", std::move(forwarded_for));
  return out;
}

void DropConditions(http::ClientRequest& request) {
  std::erase_if(request.headers, [](const auto& header) {
    return IsOneOf(header.first, {"Accept-Encoding", "If-None-Match", "If-Modified-Since", "If-Range", "Range"});
  });
}

bool Failed(const absl::StatusOr<http::ClientResponse>& answer) {
  return !answer.ok() || http::ToInt(answer->status) >= 500;
}

std::string CauseOf(const absl::StatusOr<http::ClientResponse>& answer) {
  return answer.ok() ? absl::StrCat("it responded with status ", http::ToInt(answer->status))
                     : std::string(answer.status().message());
}

http::Response PassedOn(http::ClientResponse answer) {
  http::Response response(answer.status);
  const std::string connection(answer.Header("Connection").value_or(""));
  for (const auto& [name, value] : answer.headers) {
    // The server here writes these itself.
    if (http::IsHopByHop(name, connection) || IsOneOf(name, {"Content-Length", "Date"})) continue;
    response.AddHeader(name, value);
  }
  response.mutable_body() = std::move(answer.body);
  return response;
}

http::Response NobodyAnswered(const absl::Status& why) {
  http::StatusCode status = http::StatusCode::kBadGateway;
  std::string_view detail = "The service could not be reached.";
  if (absl::IsDeadlineExceeded(why)) {
    status = http::StatusCode::kGatewayTimeout;
    detail = "The service did not answer in time.";
  } else if (absl::IsResourceExhausted(why)) {
    status = http::StatusCode::kServiceUnavailable;
    detail = "Too many requests are waiting.";
  } else if (http::FailureReason(why) == "WRONG_ANSWER") {
    detail = "The service's response was malformed or too large.";
  }
  http::Response response(status, http::kJson, absl::StrCat("{\"detail\":\"", ToAbsl(detail), "\"}"));
  if (status == http::StatusCode::kServiceUnavailable) response.AddHeader("Retry-After", "1");
  return response;
}

}  // namespace beneficiary::switching::internal
