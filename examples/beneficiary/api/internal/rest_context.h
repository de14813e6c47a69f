#ifndef BENEFICIARY_API_INTERNAL_REST_CONTEXT_H_
#define BENEFICIARY_API_INTERNAL_REST_CONTEXT_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "beneficiary/api/identifiers.h"
#include "beneficiary/api/rest.h"
#include "beneficiary/api/service.h"
#include "daybook/app/answers.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/http/problem.h"
#include "daybook/http/request.h"
#include "daybook/http/responder.h"
#include "daybook/http/response.h"

namespace beneficiary::api::internal {

// What every handler of one router shares.
struct RestContext {
  Service& service;
  const RestOptions options;
  const std::shared_ptr<daybook::app::Admission> admission;
};
using SharedContext = std::shared_ptr<const RestContext>;

using daybook::app::Answer;
using daybook::app::CallerHandler;
using daybook::app::ProblemOfStatus;
using daybook::app::ProblemWith;
using daybook::app::Refuse;
using daybook::app::RefuseWithProblem;
using daybook::app::SendAnswer;

// A route before the admission stands in front of it.
struct Route {
  daybook::http::Method method;
  std::string path_template;
  CallerHandler handler;
  Refuse refuse = RefuseWithProblem;
};

// What the request's Consistency-Token headers ask for, as Pipeline::PlacesOf.
absl::StatusOr<daybook::LogPlaces> TokenOf(const RestContext& context, const daybook::http::Request& request);

// Answers with `read` as soon as `model` shows what the request's Consistency-Token asks for; 400 and 503 as a problem.
using Read = std::function<Answer(const daybook::app::Caller&, const daybook::http::Request&)>;
void ReadWhenFresh(const SharedContext& context, std::string_view model, const daybook::app::Caller& caller,
                   daybook::http::Request request, daybook::http::Responder responder, Read read,
                   Service::ReadLength length = Service::ReadLength::kShort);

// {"id":…,"status":…,"resource":…,"version":…,"consistency_token":…,"pending":[…],"error":…}
std::string RenderOperation(const daybook::app::WriteResult& operation);

std::string OperationPath(const daybook::runtime::CommandOutcome& outcome);

}  // namespace beneficiary::api::internal

#endif  // BENEFICIARY_API_INTERNAL_REST_CONTEXT_H_
