#include "daybook/api/internal/rest_writes.h"

#include <google/protobuf/descriptor.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/own_requests.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/rest_bodies.h"
#include "daybook/api/internal/rest_pages.h"
#include "daybook/api/internal/writes.h"
#include "daybook/http/query.h"

namespace daybook::app::internal {
namespace {

absl::StatusOr<WriteHead> HeadOf(const CommandRoute& route, const Caller& caller, const http::Request& request) {
  return ReadWriteHead([&](std::string_view name) { return request.HeaderAll(name); }, route.HeaderRules(), caller.name,
                       route.scope.Fill(ValuesOf(request)));
}

// Completes a write from the request's body and path.
std::optional<http::Problem> ReadWrite(const CommandRoute& route, const http::Request& request, WriteRequest& write) {
  if (std::optional<http::Problem> problem = ReadRestCommand(route, request, write)) return problem;
  write.route = &route;
  if (route.path.HasId()) write.id = request.PathParam("id");
  write.ambiguous = route.AmbiguousVariable(ValuesOf(request));
  if (route.shows != nullptr) write.shown_by = route.shows->part->model;
  return std::nullopt;
}

http::Response AsOperation(const Api& api, const WriteResult& operation, http::StatusCode status) {
  return OperationResponse(status, operation, api.LinksOf(operation));
}

// What a write that its read model shows is answered with.
http::Response AsRow(const Api& api, const CommandRoute& route, const Caller& caller, const WriteResult& reply,
                     const VariableValue& value) {
  const auto new_id = route.part->request ? route.part->request->options.new_id : nullptr;
  const runtime::CommandOutcome& outcome = reply.outcome;
  const bool is_first = outcome.event_count > 0 && outcome.revision == Revision(outcome.event_count);
  const bool created = is_first || new_id != nullptr || (route.part->request && !route.path.HasId());
  const http::StatusCode status = created ? http::StatusCode::kCreated : http::StatusCode::kOk;
  if (route.HasNoContent()) return http::Response(http::StatusCode::kNoContent);
  if (route.shows == nullptr) return AsOperation(api, reply, status);
  const absl::StatusOr<ShownRow> row = ReadRow(api, *route.shows, caller, route.shows->KeyOf(value));
  // Gone again, or of a client that the caller may write and not read: what was accepted stays accepted.
  std::string json;
  if (!row.ok() || !route.shows->shown.AppendJson(row->bytes, json).ok()) {
    return AsOperation(api, reply, http::StatusCode::kAccepted);
  }
  http::Response response(status, http::kJson, std::move(json));
  if (!row->tag.empty()) response.AddHeader("ETag", row->tag);
  if (new_id != nullptr) {
    response.AddHeader("Location", route.path.Fill(value) + "/" + http::PercentEncode(new_id(outcome.id)));
  } else if (created) {
    response.AddHeader("Location", route.shows->path.Fill(value));
  }
  return response;
}

Answer AnswerOfVisible(const Api& api, const CommandRoute& route, const Caller& caller, const http::Request& request,
                       const absl::StatusOr<WriteResult>& reply) {
  const auto value = [&](std::string_view variable) {
    return std::string(variable == "id" ? reply->outcome.stream.key() : request.PathParam(variable));
  };
  return Pipeline::ResponseTo(reply, [&] { return AsRow(api, route, caller, *reply, value); });
}

// Responds with a stored outcome. It reads nothing from the engine, so it can run later on an HTTP thread.
http::DeferredResponse DeferOperation(std::shared_ptr<const Api> api, absl::StatusOr<WriteResult>&& stored) {
  return [api = std::move(api), stored = std::move(stored)] {
    const auto accepted = [&] { return AsOperation(*api, *stored, http::StatusCode::kAccepted); };
    http::Response response = std::get<http::Response>(Pipeline::ResponseTo(stored, accepted));
    ForbidCaching(response);
    return response;
  };
}

void HandleWrite(const std::shared_ptr<const Api>& api, const CommandRoute& route, const Caller& caller,
                 http::Request request, http::Responder responder) {
  absl::StatusOr<WriteHead> head = HeadOf(route, caller, request);
  if (!head.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(head.status()));
  WriteRequest write{route.part, nullptr, *std::move(head)};
  if (std::optional<http::Problem> problem = ReadWrite(route, request, write)) {
    return SendAnswer(responder, request.path(), *std::move(problem));
  }
  // Only a write that waits reads a row for its caller.
  auto reader = write.head.prefer.wait ? std::make_unique<Caller>(caller) : nullptr;
  auto respond = [api = api, &route, reader = std::move(reader), request = std::move(request),
                  responder = std::move(responder)](absl::StatusOr<WriteResult>&& reply) mutable {
    if (!reply.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(reply.status()));
    if (reply->outcome.rejection) PointIntoBody(*route.part, reply->outcome.rejection->violations);
    if (!reply->visible || responder.NeedsShortBody())
      return responder.SendDeferred(DeferOperation(std::move(api), std::move(reply)));
    SendAnswer(responder, request.path(), AnswerOfVisible(*api, route, *reader, request, reply));
  };
  ExecuteWrite(api->pipeline, caller, std::move(write), std::move(respond));
}

void HandleOperation(const std::shared_ptr<const Api>& api, const Caller& caller, const http::Request& request,
                     http::Responder responder) {
  auto respond = [api, path = std::string(request.path()),
                  responder = std::move(responder)](const absl::StatusOr<WriteResult>& found) mutable {
    if (!found.ok()) return SendAnswer(responder, path, ProblemOfStatus(found.status()));
    http::Response response(http::StatusCode::kOk, http::kJson, RenderOperation(*found, api->LinksOf(*found)));
    response.AddHeader("Consistency-Token", found->token);
    SendAnswer(responder, path, std::move(response));
  };
  api->pipeline.FindOperation(caller, request.PathParam("operation_id"), request.HeaderAll("Consistency-Token"),
                              Pipeline::kTokenWait, std::move(respond));
}

}  // namespace

CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const CommandRoute& route) {
  return [api = std::move(api), &route](const Caller& caller, http::Request request, http::Responder responder) {
    HandleWrite(api, route, caller, std::move(request), std::move(responder));
  };
}

CallerHandler OperationHandlerOf(std::shared_ptr<const Api> api) {
  return [api = std::move(api)](const Caller& caller, const http::Request& request, http::Responder responder) {
    HandleOperation(api, caller, request, std::move(responder));
  };
}

}  // namespace daybook::app::internal
