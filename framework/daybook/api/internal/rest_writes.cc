#include "daybook/api/internal/rest_writes.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/field_mask.pb.h>

#include <boost/json/value.hpp>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/rest_pages.h"
#include "daybook/api/internal/writes.h"
#include "daybook/app/internal/json/flat_json.h"
#include "daybook/app/internal/json/json_fields.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/codec/internal/update_mask.h"

namespace daybook::app::internal {
namespace {

// Puts the path's variables into the command's fields. A body may repeat them, but not contradict them.
void FillFromPath(const CommandRoute& route, const http::Request& request, Message& command,
                  std::vector<Violation>& malformed) {
  for (const google::protobuf::FieldDescriptor* const field : route.path_fields) {
    const std::string_view variable = field->name();
    std::string absent;
    std::string in_body;
    std::string in_path;
    AppendJsonValue(*route.part->type, *field, absent);
    AppendJsonValue(command, *field, in_body);
    const bool fits = SetFromText(*field, request.PathParam(variable), command);
    AppendJsonValue(command, *field, in_path);
    if (!fits) {
      malformed.push_back({PointerStep(variable), "WRONG_TYPE", "The field cannot have the value in the path."});
    } else if (in_body != absent && in_body != in_path) {
      malformed.push_back(
          {PointerStep(variable), "NOT_AS_IN_PATH", "The value differs from the one in the path. Omit this field."});
    }
  }
}

absl::StatusOr<WriteHead> HeadOf(const CommandRoute& route, const Caller& caller, const http::Request& request) {
  return ReadWriteHead([&](std::string_view name) { return request.HeaderAll(name); }, route.HeaderRules(), caller.name,
                       route.path.Fill(ValuesOf(request)));
}

// Adds the path of each member of a merge patch (RFC 7396) that ReadMessage has accepted.
void AddMemberPaths(const boost::json::object& patch, const google::protobuf::Descriptor& type,
                    const std::string& prefix, google::protobuf::FieldMask& mask) {
  for (const boost::json::key_value_pair& member : patch) {
    const google::protobuf::FieldDescriptor& field = *FindJsonField(type, {member.key().data(), member.key().size()});
    const std::string path = absl::StrCat(prefix, field.name());
    if (member.value().is_object() && codec::internal::IsPatchedByMember(field)) {
      AddMemberPaths(member.value().get_object(), *field.message_type(), path + ".", mask);
    } else if (path != "update_mask") {
      mask.add_paths(path);
    }
  }
}

// Reads a command. If it has a `mask` that the body leaves empty, the body's members fill it.
void ReadCommandBody(const boost::json::value& body, const google::protobuf::FieldDescriptor* mask, Message& command,
                     std::vector<Violation>& malformed) {
  ReadMessage(body, "", command, malformed);
  if (mask == nullptr || !malformed.empty()) return;
  auto& paths = static_cast<google::protobuf::FieldMask&>(*command.GetReflection()->MutableMessage(&command, mask));
  if (paths.paths().empty()) AddMemberPaths(body.get_object(), *command.GetDescriptor(), "", paths);
}

// Completes a write from the request's body and path.
std::optional<http::Problem> ReadWrite(const CommandRoute& route, const http::Request& request, WriteRequest& write) {
  const boost::json::value* const parsed = request.parsed_body();
  std::vector<Violation> malformed;
  const google::protobuf::FieldDescriptor* const mask = PatchMaskOf(*route.part);
  if (parsed != nullptr) {
    ReadCommandBody(*parsed, mask, *write.command, malformed);
  } else if (!request.body().empty()) {  // a command without fields needs no body
    if (const auto type = request.Header("Content-Type"); type && !SaysJson(*type)) {
      return http::Problem(http::StatusCode::kUnsupportedMediaType, "The body must be application/json.");
    }
    if (mask == nullptr) {
      ReadJson(request.body(), *write.command, malformed);
    } else if (const std::optional<boost::json::value> body = ParseJson(request.body(), malformed)) {
      ReadCommandBody(*body, mask, *write.command, malformed);
    }
  }
  FillFromPath(route, request, *write.command, malformed);
  if (!malformed.empty()) return ProblemOfBody(std::move(malformed), {});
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
  const bool created = reply.outcome.event_count > 0 && reply.outcome.revision == Revision(reply.outcome.event_count);
  const http::StatusCode status = created ? http::StatusCode::kCreated : http::StatusCode::kOk;
  if (route.part->method == http::Method::kDelete) return http::Response(http::StatusCode::kNoContent);
  if (route.shows == nullptr) return AsOperation(api, reply, status);
  const absl::StatusOr<ShownRow> row = ReadRow(api, *route.shows, caller, route.shows->KeyOf(value));
  // Gone again, or of a client that the caller may write and not read: what was accepted stays accepted.
  if (!row.ok()) return AsOperation(api, reply, http::StatusCode::kAccepted);
  std::string json;
  AppendJson(*row->message, json);
  http::Response response(status, http::kJson, std::move(json));
  if (!row->tag.empty()) response.AddHeader("ETag", row->tag);
  if (created) response.AddHeader("Location", route.shows->path.Fill(value));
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
  WriteRequest write{route.part, std::unique_ptr<Message>(route.part->type->New()), *std::move(head)};
  if (std::optional<http::Problem> problem = ReadWrite(route, request, write)) {
    return SendAnswer(responder, request.path(), *std::move(problem));
  }
  // Only a write that waits reads a row for its caller.
  auto reader = write.head.prefer.wait ? std::make_unique<Caller>(caller) : nullptr;
  auto respond = [api = api, &route, reader = std::move(reader), request = std::move(request),
                  responder = std::move(responder)](absl::StatusOr<WriteResult>&& reply) mutable {
    if (!reply.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(reply.status()));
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
