#include "daybook/api/internal/rest_query.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/queries.h"
#include "daybook/api/internal/rest_pages.h"
#include "daybook/app/message_json.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

Answer AnswerOfQuery(const absl::StatusOr<QueryResult>& result) {
  if (!result.ok()) return ProblemOfStatus(result.status());
  std::string body;
  AppendJson(*result->response, body);
  http::Response response(http::StatusCode::kOk, http::kJson, std::move(body));
  if (result->missing_changes > 0) response.AddHeader("Missing-Changes", absl::StrCat(result->missing_changes));
  return response;
}

}  // namespace

CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const QueryRoute& route) {
  return [api = std::move(api), &route](const Caller& caller, const http::Request& request, http::Responder responder) {
    auto respond = [path = std::string(request.path()),
                    responder = std::move(responder)](const absl::StatusOr<QueryResult>& result) mutable {
      SendAnswer(responder, path, AnswerOfQuery(result));
    };
    std::unique_ptr<Message> message(route.part->request->New());
    if (const absl::Status filled = FillFromTarget(route.path, request, {}, *message); !filled.ok())
      return respond(filled);
    RunQuery(api, route, caller, std::move(message), request.HeaderAll("Consistency-Token"), std::move(respond));
  };
}

}  // namespace daybook::app::internal
