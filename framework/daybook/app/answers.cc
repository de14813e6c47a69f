#include "daybook/app/answers.h"

#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "daybook/app/internal/access/authentication.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"

namespace daybook::app {

void ForbidCaching(http::Response& response) {
  response.AddHeader("Cache-Control", "private, no-store");
  // The answer depends on the caller and its clients, in headers whose names are settings.
  response.AddHeader("Vary", "*");
}

void SendAnswer(http::Responder& responder, std::string_view path, Answer answer) {
  if (auto* problem = std::get_if<http::Problem>(&answer)) {
    problem->instance = std::string(path);
    answer = http::ToResponse(*problem);
  }
  http::Response& response = std::get<http::Response>(answer);
  ForbidCaching(response);
  responder.Send(std::move(response));
}

http::Problem ProblemWith(http::StatusCode status, std::string_view reason, std::string detail) {
  http::Problem problem(status, std::move(detail));
  problem.type =
      absl::StrCat("urn:daybook:problem:", absl::StrReplaceAll(absl::AsciiStrToLower(ToAbsl(reason)), {{"_", "-"}}));
  return problem;
}

http::Problem ProblemOfStatus(const absl::Status& status) {
  const std::string reason = ReasonOf(status);
  if (reason == "COMMAND_ID_REUSED") {
    return ProblemWith(http::StatusCode::kUnprocessableContent, "IDEMPOTENCY_KEY_REUSED",
                       "This Idempotency-Key was used with another request. Use a new one.");
  }
  if (reason == "IF_MATCH_REQUIRED") {
    return ProblemWith(http::StatusCode::kPreconditionRequired, reason, std::string(status.message()));
  }
  http::Problem problem = http::ProblemOf(status);
  if (!reason.empty() && problem.status != http::StatusCode::kInternalServerError) {
    problem.type = ProblemWith(problem.status, reason, "").type;
  }
  if (const auto delay = RetryAfterOf(status)) problem.retry_after = delay;
  if (problem.status == http::StatusCode::kInternalServerError) {
    Log(LogLevel::kError, "a request failed", {{"error", status.ToString()}});
  }
  return problem;
}

http::Problem ProblemOfBody(std::vector<Violation> malformed, std::vector<Violation> broken_rules) {
  http::Problem problem = malformed.empty()
                              ? ProblemWith(http::StatusCode::kUnprocessableContent, "VALIDATION_FAILED",
                                            "The request failed validation. `errors` lists the violations.")
                              : ProblemWith(http::StatusCode::kBadRequest, "MALFORMED_BODY",
                                            "The request body is malformed. `errors` lists each error.");
  problem.errors = std::move(malformed);
  problem.errors.insert(problem.errors.end(), std::make_move_iterator(broken_rules.begin()),
                        std::make_move_iterator(broken_rules.end()));
  return problem;
}

bool SaysJson(std::string_view content_type) {
  const absl::string_view media = absl::StripAsciiWhitespace(ToAbsl(content_type.substr(0, content_type.find(';'))));
  return absl::EqualsIgnoreCase(media, "application/json") ||
         absl::EqualsIgnoreCase(media, "application/merge-patch+json") ||
         absl::EqualsIgnoreCase(media, "application/x-www-form-urlencoded");
}

http::Response RefuseWithProblem(const absl::Status& refusal, const http::Request& request) {
  http::Problem problem = ProblemOfStatus(refusal);
  problem.instance = std::string(request.path());
  return http::ToResponse(problem);
}

http::Handler Admitting(std::shared_ptr<Admission> admission, std::string realm, CallerHandler handler, Refuse refuse) {
  return [admission = std::move(admission), realm = std::move(realm), handler = std::move(handler), refuse](
             http::Request request, http::Responder responder) {
    const absl::StatusOr<Caller> caller =
        admission->Admit("rest", [&](std::string_view header) { return request.HeaderAll(header); }, request.peer());
    if (caller.ok()) return handler(*caller, std::move(request), std::move(responder));
    http::Response response = refuse(caller.status(), request);
    ForbidCaching(response);
    if (response.status() == http::StatusCode::kUnauthorized) {
      // Behind a proxy, there is no scheme that a client could use.
      const Authentication* const own = admission->authentication();
      response.AddHeader("WWW-Authenticate", own != nullptr ? internal::ChallengeOf(*own, caller.status())
                                                            : absl::StrCat("Proxy-Established realm=\"", realm, "\""));
    }
    responder.Send(std::move(response));
  };
}

}  // namespace daybook::app
