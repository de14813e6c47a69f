#include "daybook/api/internal/rest_api.h"

#include <google/protobuf/descriptor.h>

#include <charconv>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/batch.h"
#include "daybook/api/internal/event_history.h"
#include "daybook/api/internal/lists/list_pages.h"
#include "daybook/api/internal/reads.h"
#include "daybook/api/internal/rest_query.h"
#include "daybook/api/internal/writes.h"
#include "daybook/app/answers.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/json/json_fields.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"
#include "daybook/projection/internal/runner_access.h"

namespace daybook::app::internal {

namespace {

using SharedApi = std::shared_ptr<const Api>;

VariableValue ValuesOf(const http::Request& request) {
  return [&request](std::string_view variable) { return std::string(request.PathParam(variable)); };
}

// --- Writes ----------------------------------------------------------------------------------------------------------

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
  const http::Method method = route.part->method;
  return ReadWriteHead([&](std::string_view name) { return request.HeaderAll(name); },
                       {.needs_key = method == http::Method::kPost, .needs_if_match = method == http::Method::kPatch},
                       caller.name, route.path.Fill(ValuesOf(request)));
}

// Completes a write from the request's body and path.
std::optional<http::Problem> ReadWrite(const CommandRoute& route, const http::Request& request, WriteRequest& write) {
  const boost::json::value* const parsed = request.parsed_body();
  std::vector<Violation> malformed;
  if (parsed != nullptr) {
    ReadMessage(*parsed, "", *write.command, malformed);
  } else if (!request.body().empty()) {  // a command without fields needs no body
    if (const auto type = request.Header("Content-Type"); type && !SaysJson(*type)) {
      return http::Problem(http::StatusCode::kUnsupportedMediaType, "The body must be application/json.");
    }
    ReadJson(request.body(), *write.command, malformed);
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

void AddTag(const ShownRow& row, http::Response& response) {
  if (!row.tag.empty()) response.AddHeader("ETag", row.tag);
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
  AddTag(*row, response);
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
http::DeferredResponse DeferOperation(SharedApi api, absl::StatusOr<WriteResult>&& stored) {
  return [api = std::move(api), stored = std::move(stored)] {
    const auto accepted = [&] { return AsOperation(*api, *stored, http::StatusCode::kAccepted); };
    http::Response response = std::get<http::Response>(Pipeline::ResponseTo(stored, accepted));
    ForbidCaching(response);
    return response;
  };
}

void HandleWrite(const SharedApi& api, const CommandRoute& route, const Caller& caller, http::Request request,
                 http::Responder responder) {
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

// --- Reads -----------------------------------------------------------------------------------------------------------

Answer AnswerWithRow(const Api& api, const ViewRoute& route, const Caller& caller, const http::Request& request,
                     ExternalSnapshot external) {
  if (!request.raw_query().empty()) {
    return ProblemOfStatus(BadParameter(request.raw_query(), "there are no parameters here."));
  }
  const absl::StatusOr<ShownRow> row = ReadRow(api, route, caller, route.KeyOf(ValuesOf(request)), external);
  if (!row.ok()) return ProblemOfStatus(row.status());
  std::string json;
  const bool known = !row->tag.empty() && NoneMatchNames(request.HeaderAll("If-None-Match"), row->tag);
  if (!known) AppendJson(*row->message, json);
  http::Response response = known ? http::Response(http::StatusCode::kNotModified)
                                  : http::Response(http::StatusCode::kOk, http::kJson, std::move(json));
  AddTag(*row, response);
  return response;
}

absl::StatusOr<PageRequest> ReadPageRequest(RowKey prefix, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  PageRequest page;
  page.prefix = std::move(prefix);
  for (const auto& [name, value] : query.items()) {
    const bool is_paging = name == "cursor" || name == "limit";
    if (is_paging && query.All(name).size() > 1) return BadParameter(name, "must not be given more than once.");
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

// Prints a page while it is read.
class JsonPage final : public PageItems {
 public:
  void Add(const Message& row) override { AppendJson(row, NextItem()); }
  void Clear() override { json_ = kStart; }

  void Add(const HistoryItem& item) {
    absl::StrAppend(&NextItem(), R"({"revision":)", item.revision.value(), R"(,"time":")", FormatTimestamp(item.time),
                    R"(","recorded_time":")", FormatTimestamp(item.recorded_time), R"(","caller":)");
    AppendJsonString(item.caller, json_);
    absl::StrAppend(&json_, R"(,"type":")", item.event->GetTypeName(), R"(","event":)");
    AppendJson(*item.event, json_);
    json_.push_back('}');
  }

  http::Response Finish(const std::string& next_cursor, const std::optional<Total>& total) && {
    json_ += "],\"next_cursor\":";
    if (next_cursor.empty()) {
      json_ += "null";
    } else {
      AppendJsonString(next_cursor, json_);
    }
    if (total)
      absl::StrAppend(&json_, ",\"total\":", total->rows, ",\"total_is_exact\":", total->is_exact ? "true" : "false");
    json_.push_back('}');
    return http::Response(http::StatusCode::kOk, http::kJson, std::move(json_));
  }

 private:
  static constexpr char kStart[] = "{\"items\":[";

  std::string& NextItem() {
    if (json_.back() != '[') json_.push_back(',');
    return json_;
  }

  std::string json_ = kStart;
};

http::Response AsPage(const HistoryPage& page) {
  JsonPage json;
  for (const HistoryItem& item : page.items) json.Add(item);
  return std::move(json).Finish(page.next_cursor, std::nullopt);
}

Answer AnswerWithPage(const Api& api, const ViewRoute& route, const Caller& caller, const http::Request& request,
                      ExternalSnapshot external) {
  const absl::StatusOr<PageRequest> asked = ReadPageRequest(route.KeyOf(ValuesOf(request)), request);
  if (!asked.ok()) return ProblemOfStatus(asked.status());
  JsonPage json;
  const absl::StatusOr<Page> page = ReadPage(api, route, caller, *asked, json, external);
  if (!page.ok()) return ProblemOfStatus(page.status());
  return std::move(json).Finish(page->next_cursor, page->total);
}

void HandleHistory(const SharedApi& api, const HistoryRoute& route, const Caller& caller, const http::Request& request,
                   http::Responder responder) {
  absl::StatusOr<PageRequest> asked = ReadPageRequest({std::string(request.PathParam("id")), {}}, request);
  if (!asked.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(asked.status()));
  ReadHistory(api, route, caller, *std::move(asked), request.HeaderAll("Consistency-Token"),
              [path = std::string(request.path()),
               responder = std::move(responder)](const absl::StatusOr<HistoryPage>& page) mutable {
                SendAnswer(responder, path, page.ok() ? Answer(AsPage(*page)) : ProblemOfStatus(page.status()));
              });
}

Answer AnswerWithView(const Api& api, const ViewRoute& route, const Caller& caller, const http::Request& request,
                      ExternalSnapshot external) {
  const std::uint64_t missing = MissingChanges(api, *route.part, caller);
  Answer answer = route.part->kind == ViewPart::Kind::kOne ? AnswerWithRow(api, route, caller, request, external)
                                                           : AnswerWithPage(api, route, caller, request, external);
  if (auto* const response = std::get_if<http::Response>(&answer); response != nullptr && missing > 0) {
    response->AddHeader("Missing-Changes", absl::StrCat(missing));
  }
  return answer;
}

void HandleExternalView(const SharedApi& api, const ViewRoute& route, const Caller& caller, http::Request request,
                        http::Responder responder) {
  const absl::StatusOr<LogPlaces> places = api->pipeline.PlacesOf(request.HeaderAll("Consistency-Token"));
  auto respond = [api, &route, caller, request = std::move(request),
                  responder = std::move(responder)](const absl::StatusOr<ExternalSnapshot>& rows) mutable {
    SendAnswer(responder, request.path(),
               rows.ok() ? AnswerWithView(*api, route, caller, request, *rows) : ProblemOfStatus(rows.status()));
  };
  if (!places.ok()) return respond(places.status());
  const std::string& model = route.part->model;
  api->pipeline.WhenFresh(
      model, *places, Pipeline::kTokenWait,
      [api, &model, respond = std::move(respond)](const absl::Status& fresh) mutable {
        if (!fresh.ok()) return respond(fresh);
        projection::internal::RunnerAccess::External(api->engine.models(), model)->ReadRows(std::move(respond));
      });
}

void HandleOperation(const SharedApi& api, const Caller& caller, const http::Request& request,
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

std::vector<http::Router::Route> MakeRoutes(const SharedApi& api, std::string document) {
  std::vector<http::Router::Route> routes;
  const auto add = [&](http::Method method, const std::string& path, CallerHandler handler) {
    routes.push_back({method, path, api->pipeline.Admit(std::move(handler)), {}});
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
    routes.back().options.takes_parsed_body = true;
  }
  for (const std::unique_ptr<ViewRoute>& route : api->views) {
    if (projection::internal::RunnerAccess::External(api->engine.models(), route->part->model) != nullptr) {
      add(http::Method::kGet, route->part->path, std::bind_front(&HandleExternalView, api, std::cref(*route)));
      continue;
    }
    const auto read = [api, &route = *route](const Caller& caller, const http::Request& request) {
      return AnswerWithView(*api, route, caller, request, nullptr);
    };
    routes.push_back({http::Method::kGet, route->part->path, api->pipeline.ReadHandler(route->part->model, read), {}});
  }
  for (const QueryRoute& route : api->queries) add(http::Method::kGet, route.part->path, RestHandlerOf(api, route));
  for (const HistoryRoute& route : api->histories) {
    add(http::Method::kGet, route.part->path,
        [api, &route](const Caller& caller, const http::Request& request, http::Responder responder) {
          HandleHistory(api, route, caller, request, std::move(responder));
        });
  }
  if (!api->commands.empty()) {
    add_of_command_side(http::Method::kPost, kBatchPath, BatchHandler(api->engine.partition(), api->admission));
  }
  add_of_command_side(http::Method::kGet, "/operations/{operation_id}",
                      [api](const Caller& caller, const http::Request& request, http::Responder responder) {
                        HandleOperation(api, caller, request, std::move(responder));
                      });
  add(http::Method::kGet, "/openapi.json",
      [document = std::make_shared<const std::string>(std::move(document))](const Caller&, const http::Request&,
                                                                            http::Responder responder) {
        responder.Send(http::Response(http::StatusCode::kOk, http::kJson, document));
      });
  for (http::Router::Route& route : routes) route.options.skips_authentication = true;  // the pipeline admits callers
  return routes;
}

}  // namespace daybook::app::internal
