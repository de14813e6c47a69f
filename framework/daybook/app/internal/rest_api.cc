#include "daybook/app/internal/rest_api.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "daybook/app/answers.h"
#include "daybook/app/batch.h"
#include "daybook/app/conditions.h"
#include "daybook/app/identifiers.h"
#include "daybook/app/internal/ownership.h"
#include "daybook/app/internal/reads.h"
#include "daybook/app/internal/writes.h"
#include "daybook/app/json_fields.h"
#include "daybook/app/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/app/read_model_status.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace daybook::app::internal {

namespace {

using SharedApi = std::shared_ptr<const Api>;

absl::Status BadParameter(const std::string& name, const std::string& what) {
  return WithReason(absl::InvalidArgumentError(absl::StrCat("Parameter ", name, ": ", what)), "BAD_PARAMETER");
}

VariableValue ValuesOf(const http::Request& request) {
  return [&request](std::string_view variable) { return std::string(request.PathParam(variable)); };
}

// --- Writes ----------------------------------------------------------------------------------------------------------

// Puts the path's variables into the command's fields. A body may repeat them, but not contradict them.
void FillFromPath(const CommandRoute& route, const http::Request& request, Message& command,
                  std::vector<Violation>& malformed) {
  for (const std::string& variable : route.path.variables()) {
    const google::protobuf::FieldDescriptor* const field = command.GetDescriptor()->FindFieldByName(variable);
    if (field == nullptr) continue;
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
  const http::Method method = route.part->method;
  return ReadWriteHead([&](std::string_view name) { return request.HeaderAll(name); },
                       {.needs_key = method == http::Method::kPost, .needs_if_match = method == http::Method::kPatch},
                       caller.name, route.path.Fill(ValuesOf(request)));
}

std::variant<WriteRequest, http::Problem> ReadWrite(const CommandRoute& route, const Caller& caller,
                                                    const http::Request& request) {
  absl::StatusOr<WriteHead> head = HeadOf(route, caller, request);
  if (!head.ok()) return ProblemOfStatus(head.status());
  const std::optional<std::string_view> type = request.Header("Content-Type");
  if (type && !request.body().empty() && !SaysJson(*type)) {
    return http::Problem(http::StatusCode::kUnsupportedMediaType, "The body must be application/json.");
  }
  WriteRequest write{route.part, route.path, std::unique_ptr<Message>(route.part->type->New()), *std::move(head)};
  std::vector<Violation> malformed;
  // A command without fields needs no body.
  if (!request.body().empty()) ReadJson(request.body(), *write.command, malformed);
  FillFromPath(route, request, *write.command, malformed);
  if (!malformed.empty()) return ProblemOfBody(std::move(malformed), {});
  if (route.path.HasId()) write.id = std::string(request.PathParam("id"));
  write.ambiguous = route.AmbiguousVariable(ValuesOf(request));
  if (route.shows != nullptr) write.shown_by = route.shows->part->model;
  write.deadline = ToAbslTime(Clock::System().Now()) + kCommandWait;
  return write;
}

http::Response AsOperation(const Api& api, const Operation& operation, http::StatusCode status) {
  const OperationLinks links = api.LinksOf(operation.outcome);
  http::Response response(status, http::kJson, RenderOperation(operation, links));
  response.AddHeader("Operation-Location", PathOf(operation.outcome, links));
  return response;
}

void AddTag(const ShownRow& row, http::Response& response) {
  if (!row.tag.empty()) response.AddHeader("ETag", row.tag);
}

// What a write that its read model shows is answered with.
http::Response AsRow(const Api& api, const CommandRoute& route, const Caller& caller, const WriteReply& reply,
                     const VariableValue& value) {
  const http::StatusCode status = reply.created ? http::StatusCode::kCreated : http::StatusCode::kOk;
  if (route.part->method == http::Method::kDelete) return http::Response(http::StatusCode::kNoContent);
  if (route.shows == nullptr) return AsOperation(api, reply.operation, status);
  const absl::StatusOr<ShownRow> row = ReadRow(api.engine, *route.shows->part, caller, route.shows->KeyOf(value));
  // Gone again, or of a client that the caller may write and not read: what was accepted stays accepted.
  if (!row.ok()) return AsOperation(api, reply.operation, http::StatusCode::kAccepted);
  std::string json;
  AppendJson(*row->message, json);
  http::Response response(status, http::kJson, std::move(json));
  AddTag(*row, response);
  if (reply.created) response.AddHeader("Location", route.shows->path.Fill(value));
  return response;
}

Answer AnswerOf(const Api& api, const CommandRoute& route, const Caller& caller, const http::Request& request,
                const Prefer& prefer, const absl::StatusOr<WriteReply>& reply) {
  if (!reply.ok()) return ProblemOfStatus(reply.status());
  const runtime::CommandOutcome& outcome = reply->operation.outcome;
  const auto value = [&](std::string_view variable) {
    return variable == "id" ? std::string(outcome.stream.key()) : std::string(request.PathParam(variable));
  };
  http::Response response = outcome.rejection ? http::ToResponse(http::ProblemOf(*outcome.rejection))
                            : reply->shown    ? AsRow(api, route, caller, *reply, value)
                                              : AsOperation(api, reply->operation, http::StatusCode::kAccepted);
  response.AddHeader("Consistency-Token", api.LinksOf(outcome).token);
  if (prefer.wait && !outcome.rejection) response.AddHeader("Preference-Applied", prefer.Applied());
  return response;
}

void HandleWrite(const SharedApi& api, const CommandRoute& route, const Caller& caller, http::Request request,
                 http::Responder responder) {
  std::variant<WriteRequest, http::Problem> read = ReadWrite(route, caller, request);
  if (auto* problem = std::get_if<http::Problem>(&read)) {
    return SendAnswer(responder, request.path(), std::move(*problem));
  }
  WriteRequest& write = std::get<WriteRequest>(read);
  const Prefer prefer = write.head.prefer;
  ExecuteWrite(api->engine, api->name_space, caller, std::move(write),
               [api, &route, caller, prefer, request = std::move(request),
                responder = std::move(responder)](const absl::StatusOr<WriteReply>& reply) mutable {
                 SendAnswer(responder, request.path(), AnswerOf(*api, route, caller, request, prefer, reply));
               });
}

// --- Reads -----------------------------------------------------------------------------------------------------------

Answer AnswerWithRow(const Api& api, const ViewRoute& route, const Caller& caller, const http::Request& request) {
  if (!request.raw_query().empty()) {
    return ProblemOfStatus(BadParameter(std::string(request.raw_query()), "there are no parameters here."));
  }
  const absl::StatusOr<ShownRow> row = ReadRow(api.engine, *route.part, caller, route.KeyOf(ValuesOf(request)));
  if (!row.ok()) return ProblemOfStatus(row.status());
  std::string json;
  const bool known = !row->tag.empty() && NoneMatchNames(request.HeaderAll("If-None-Match"), row->tag);
  if (!known) AppendJson(*row->message, json);
  http::Response response = known ? http::Response(http::StatusCode::kNotModified)
                                  : http::Response(http::StatusCode::kOk, http::kJson, std::move(json));
  AddTag(*row, response);
  return response;
}

absl::StatusOr<PageRequest> ReadPageRequest(const ViewRoute& route, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query,
                           http::Query::Parse(request.raw_query(), http::QuerySyntax::kStrict));
  PageRequest page;
  page.prefix = route.KeyOf(ValuesOf(request));
  for (const auto& [name, value] : query.items()) {
    if (query.All(name).size() > 1) return BadParameter(name, "must not be given more than once.");
    if (name == "cursor") {
      page.cursor = value;
    } else if (name == "limit") {
      const char* const last = value.data() + value.size();
      const auto [end, error] = std::from_chars(value.data(), last, page.limit);
      if (error != std::errc() || end != last) page.limit = 0;  // refused with the others out of range
    } else if (!value.empty()) {
      page.filters.emplace_back(name, value);
    }
  }
  return page;
}

Answer AnswerWithPage(const Api& api, const ViewRoute& route, const Caller& caller, const http::Request& request) {
  const absl::StatusOr<PageRequest> asked = ReadPageRequest(route, request);
  if (!asked.ok()) return ProblemOfStatus(asked.status());
  const absl::StatusOr<Page> page = ReadPage(api.engine, *route.part, caller, *asked);
  if (!page.ok()) return ProblemOfStatus(page.status());
  std::string json = "{\"items\":[";
  for (const std::unique_ptr<Message>& item : page->items) {
    if (json.back() != '[') json.push_back(',');
    AppendJson(*item, json);
  }
  json += "],\"next_cursor\":";
  if (page->next_cursor.empty()) {
    json += "null";
  } else {
    AppendJsonString(page->next_cursor, json);
  }
  json.push_back('}');
  return http::Response(http::StatusCode::kOk, http::kJson, std::move(json));
}

void HandleRead(const SharedApi& api, const ViewRoute& route, const Caller& caller, http::Request request,
                http::Responder responder) {
  const std::vector<std::string_view> tokens = request.HeaderAll("Consistency-Token");
  WhenFresh(api->engine, api->service, route.part->model, tokens,
            [api, &route, caller, request = std::move(request),
             responder = std::move(responder)](const absl::Status& fresh) mutable {
              if (!fresh.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(fresh));
              // Before the answer is read: what is parked later was not there yet.
              const std::uint64_t missing = MissingChanges(api->engine, *route.part, caller);
              Answer answer = route.part->kind == ViewPart::Kind::kOne ? AnswerWithRow(*api, route, caller, request)
                                                                       : AnswerWithPage(*api, route, caller, request);
              if (auto* const response = std::get_if<http::Response>(&answer); response != nullptr && missing > 0) {
                response->AddHeader("Missing-Changes", absl::StrCat(missing));
              }
              SendAnswer(responder, request.path(), std::move(answer));
            });
}

Answer AnswerWithOperation(const Api& api, const Caller& caller, const http::Request& request) {
  const absl::Status unknown = WithReason(
      absl::NotFoundError("There is no such operation. It was never accepted, or its outcome has expired. In a "
                          "cluster, send the write's Consistency-Token, because this replica may be behind."),
      "OPERATION_NOT_FOUND");
  const std::optional<OperationId> id = OperationId::Parse(request.PathParam("operation_id"));
  if (!id) return ProblemOfStatus(unknown);
  absl::StatusOr<runtime::CommandOutcome> outcome = api.engine.FindOutcome(id->partition, id->command_id);
  const bool is_restricted = !caller.readable.IsAll() && !caller.writable.IsAll();
  if (absl::IsNotFound(outcome.status())) return ProblemOfStatus(is_restricted ? Denied() : unknown);
  if (!outcome.ok()) return ProblemOfStatus(outcome.status());
  if (is_restricted) {
    // The process that stored the outcome may have aggregates that this one lacks.
    const std::vector<std::string> known = api.engine.categories();
    if (std::find(known.begin(), known.end(), outcome->stream.category()) == known.end()) {
      return ProblemOfStatus(Denied());
    }
    const auto state = api.engine.commander(outcome->stream.category()).Load(outcome->stream.key());
    if (!state.ok()) return ProblemOfStatus(state.status());
    if (!IsAllowed(caller.readable, **state) && !IsAllowed(caller.writable, **state)) return ProblemOfStatus(Denied());
  }
  Operation operation;
  if (!outcome->rejection) {
    operation.pending = api.engine.models().Pending(NamesForCallers(api.engine.models()), LogPlaces{outcome->place()});
  }
  operation.outcome = *std::move(outcome);
  const OperationLinks links = api.LinksOf(operation.outcome);
  http::Response response(http::StatusCode::kOk, http::kJson, RenderOperation(operation, links));
  response.AddHeader("Consistency-Token", links.token);
  return response;
}

// A replica can lack the outcome. It has it once any read model has reached the write's token.
void HandleOperation(const SharedApi& api, const Caller& caller, http::Request request, http::Responder responder) {
  Answer answer = AnswerWithOperation(*api, caller, request);
  const std::vector<std::string> models = NamesForCallers(api->engine.models());
  const bool is_replica = api->engine.is_shared() && api->engine.has_whole_log();
  if (std::holds_alternative<http::Response>(answer) || !is_replica || models.empty()) {
    return SendAnswer(responder, request.path(), std::move(answer));
  }
  const std::vector<std::string_view> tokens = request.HeaderAll("Consistency-Token");
  WhenFresh(
      api->engine, api->service, models.front(), tokens,
      [api, caller, request = std::move(request), responder = std::move(responder)](const absl::Status& fresh) mutable {
        SendAnswer(responder, request.path(),
                   fresh.ok() ? AnswerWithOperation(*api, caller, request) : ProblemOfStatus(fresh));
      });
}

}  // namespace

std::vector<http::Router::Route> MakeRoutes(const SharedApi& api, std::string document) {
  std::vector<http::Router::Route> routes;
  const auto add = [&](http::Method method, const std::string& path, CallerHandler handler) {
    routes.push_back({method, path, Admitting(api->admission, api->service, std::move(handler)), {}});
  };
  const auto add_of_command_side = [&](http::Method method, const std::string& path, CallerHandler handler) {
    if (api->write_refusal.ok()) return add(method, path, std::move(handler));
    add(method, path, [api](const Caller&, const http::Request& request, http::Responder responder) {
      SendAnswer(responder, request.path(), ProblemOfStatus(api->write_refusal));
    });
  };
  for (const CommandRoute& route : api->commands) {
    add_of_command_side(route.part->method, route.part->path,
                        [api, &route](const Caller& caller, http::Request request, http::Responder responder) {
                          HandleWrite(api, route, caller, std::move(request), std::move(responder));
                        });
  }
  for (const std::unique_ptr<ViewRoute>& route : api->views) {
    add(http::Method::kGet, route->part->path,
        [api, &route = *route](const Caller& caller, http::Request request, http::Responder responder) {
          HandleRead(api, route, caller, std::move(request), std::move(responder));
        });
  }
  if (!api->commands.empty()) {
    add_of_command_side(http::Method::kPost, kBatchPath, BatchHandler(api->engine.partition(), api->admission));
  }
  add_of_command_side(http::Method::kGet, "/operations/{operation_id}",
                      [api](const Caller& caller, http::Request request, http::Responder responder) {
                        HandleOperation(api, caller, std::move(request), std::move(responder));
                      });
  add(http::Method::kGet, "/openapi.json",
      [document = std::make_shared<const std::string>(std::move(document))](const Caller&, const http::Request&,
                                                                            http::Responder responder) {
        responder.Send(http::Response(http::StatusCode::kOk, http::kJson, document));
      });
  return routes;
}

}  // namespace daybook::app::internal
