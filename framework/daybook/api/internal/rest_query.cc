#include "daybook/api/internal/rest_query.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/lists/field_values.h"
#include "daybook/api/internal/queries.h"
#include "daybook/app/message_json.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace daybook::app::internal {
namespace {

absl::Status FillQueryRequest(const PathTemplate& path, const http::Request& request, Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  for (const std::string& name : path.variables()) {
    DAYBOOK_RETURN_IF_ERROR(SetFromParameter(*type.FindFieldByName(name), name, request.PathParam(name), message));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  for (const auto& [name, value] : query.items()) {
    const FieldDescriptor* const field = type.FindFieldByName(name);
    if (field == nullptr || std::ranges::count(path.variables(), name) > 0) {
      return BadParameter(name, "there is no such parameter here.");
    }
    if (!field->is_repeated() && query.All(name).size() > 1)
      return BadParameter(name, "must not be given more than once.");
    if (value.empty()) continue;
    const auto* const oneof = field->containing_oneof();
    if (oneof != nullptr && message.GetReflection()->HasOneof(message, oneof)) {
      return BadParameter(name, absl::StrCat("give only one of the parameters for ", oneof->name(), "."));
    }
    DAYBOOK_RETURN_IF_ERROR(SetFromParameter(*field, name, value, message));
  }
  return absl::OkStatus();
}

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
    if (const absl::Status filled = FillQueryRequest(route.path, request, *message); !filled.ok())
      return respond(filled);
    RunQuery(api, route, caller, std::move(message), request.HeaderAll("Consistency-Token"), std::move(respond));
  };
}

}  // namespace daybook::app::internal
