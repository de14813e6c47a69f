#ifndef DAYBOOK_APP_ANSWERS_H_
#define DAYBOOK_APP_ANSWERS_H_

#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/core/decision.h"
#include "daybook/http/problem.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"
#include "daybook/http/response.h"
#include "daybook/http/router.h"

namespace daybook::app {

// The result of a REST handler.
using Answer = std::variant<http::Response, http::Problem>;

// Responds to a request for `path`. The response is specific to the caller, so it is marked as not cacheable.
void SendAnswer(http::Responder& responder, std::string_view path, Answer answer);

// Adds the headers that keep a response out of caches.
void ForbidCaching(http::Response& response);

// Returns a problem with the type urn:daybook:problem:<reason>, for a reason such as "IF_MATCH_REQUIRED".
http::Problem ProblemWith(http::StatusCode status, std::string_view reason, std::string detail);

// Converts a service error to an HTTP problem. Reusing an Idempotency-Key for a different request gives 422. Errors
// that become a 500 are logged, because the response does not reveal the cause.
http::Problem ProblemOfStatus(const absl::Status& status);

// Converts the violations in a request body to a problem: 400 if the body is malformed, otherwise 422. Precondition:
// there is at least one violation.
http::Problem ProblemOfBody(std::vector<Violation> malformed, std::vector<Violation> broken_rules);

// Returns whether a Content-Type means JSON. The default type of curl -d is accepted too.
bool SaysJson(std::string_view content_type);

// Handles a request from an admitted caller. The Caller is valid only during the call.
using CallerHandler = absl::AnyInvocable<void(const Caller&, http::Request, http::Responder) const>;

// Builds the response for a caller that is not admitted.
using Refuse = http::Response (*)(const absl::Status&, const http::Request&);
http::Response RefuseWithProblem(const absl::Status& refusal, const http::Request& request);

// Wraps a CallerHandler as a router handler that first admits or refuses the caller. `realm` names the service in the
// challenge of a 401.
http::Handler Admitting(std::shared_ptr<Admission> admission, std::string realm, CallerHandler handler,
                        Refuse refuse = RefuseWithProblem);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_ANSWERS_H_
