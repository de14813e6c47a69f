#include "daybook/http/internal/request_rules.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "daybook/base/strings.h"
#include "daybook/http/internal/field_values.h"

namespace daybook::http::internal {

std::optional<Problem> CheckHead(const Exchange& exchange) {
  const auto& request = exchange.parser.get();
  if (request.version() != 10 && request.version() != 11) {
    return Problem(StatusCode::kHttpVersionNotSupported, "This server speaks HTTP/1.1 and HTTP/1.0.");
  }
  if (request.version() == 11 && request.count("Host") != 1) {
    return Problem(StatusCode::kBadRequest, "HTTP/1.1 requires exactly one Host header.");
  }
  const std::vector<std::string_view> values = FieldValues(request, "Transfer-Encoding");
  if (values.empty()) return std::nullopt;
  if (request.version() == 10) return Problem(StatusCode::kBadRequest, "HTTP/1.0 has no Transfer-Encoding.");
  const std::vector<std::string_view> codings = ListMembers(values);
  if (!exchange.parser.chunked() || codings.size() != 1 || !absl::EqualsIgnoreCase(ToAbsl(codings[0]), "chunked")) {
    return Problem(StatusCode::kNotImplemented, "The only Transfer-Encoding supported is chunked, once.");
  }
  return std::nullopt;
}

Expectation ExpectationOf(const Exchange& exchange) {
  // HTTP/1.0 has no 100 (Continue): its expectations are ignored (RFC 9110 §10.1.1).
  if (exchange.parser.get().version() == 10) return Expectation::kNone;
  const std::vector<std::string_view> expected = ListMembers(FieldValues(exchange.parser.get(), "Expect"));
  if (expected.empty()) return Expectation::kNone;
  const bool known = std::all_of(expected.begin(), expected.end(), [](std::string_view member) {
    return absl::EqualsIgnoreCase(ToAbsl(member), "100-continue");
  });
  return known ? Expectation::kContinue : Expectation::kUnknown;
}

Problem MatchProblem(const Router::Match& match) {
  switch (match.failure) {
    case StatusCode::kBadRequest:
      return Problem(match.failure, "The path has a bad percent escape or is not UTF-8.");
    case StatusCode::kMethodNotAllowed:
      return Problem(match.failure, "This resource allows " + match.allow + ".");
    default:
      return Problem(match.failure, "There is no such resource.");
  }
}

Response AnswerWithoutRoute(const Exchange& exchange) {
  Problem problem = MatchProblem(exchange.match);
  problem.instance = std::string(exchange.path);
  Response response = ToResponse(problem);
  if (!exchange.match.allow.empty()) response.AddHeader("Allow", exchange.match.allow);
  return response;
}

Problem UnpackingProblem(const absl::Status& why) {
  switch (why.code()) {
    case absl::StatusCode::kUnimplemented:
      return Problem(StatusCode::kUnsupportedMediaType, "The only Content-Encoding supported is gzip, once.");
    case absl::StatusCode::kOutOfRange:
      return Problem(StatusCode::kContentTooLarge, "The request's body is larger than the limit when decompressed.");
    case absl::StatusCode::kResourceExhausted:
      return NoRoomForBody();
    default:
      return Problem(StatusCode::kBadRequest, "The request's body is not valid gzip, as Content-Encoding says.");
  }
}

Problem NoRoomForBody() {
  Problem problem(StatusCode::kServiceUnavailable, "The server has no capacity for another body.");
  problem.retry_after = absl::Seconds(1);
  return problem;
}

}  // namespace daybook::http::internal
