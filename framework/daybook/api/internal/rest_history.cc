#include "daybook/api/internal/rest_history.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/api/internal/event_history.h"
#include "daybook/api/internal/rest_pages.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/app/message_json.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace daybook::app::internal {
namespace {

void AppendHistoryItem(const HistoryItem& item, std::string& json) {
  absl::StrAppend(&json, R"({"revision":)", item.revision.value(), R"(,"time":")", FormatTimestamp(item.time),
                  R"(","recorded_time":")", FormatTimestamp(item.recorded_time), R"(","caller":)");
  AppendJsonString(item.caller, json);
  absl::StrAppend(&json, R"(,"type":")", item.event->GetTypeName(), R"(","event":)");
  AppendJson(*item.event, json);
  json.push_back('}');
}

http::Response AsPage(const HistoryPage& page) {
  JsonPage json;
  for (const HistoryItem& item : page.items) AppendHistoryItem(item, json.NextItem());
  return {http::StatusCode::kOk, http::kJson, std::move(json).Finish(page.next_cursor, std::nullopt)};
}

void HandleHistory(const std::shared_ptr<const Api>& api, const HistoryRoute& route, const Caller& caller,
                   const http::Request& request, http::Responder responder) {
  absl::StatusOr<PageRequest> asked = ReadPageRequest({std::string(request.PathParam("id")), {}}, request);
  if (!asked.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(asked.status()));
  ReadHistory(api, route, caller, *std::move(asked), request.HeaderAll("Consistency-Token"),
              [path = std::string(request.path()),
               responder = std::move(responder)](const absl::StatusOr<HistoryPage>& page) mutable {
                SendAnswer(responder, path, page.ok() ? Answer(AsPage(*page)) : ProblemOfStatus(page.status()));
              });
}

absl::StatusOr<StatePoint> ReadStatePoint(const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  StatePoint point;
  for (const auto& [name, value] : query.items()) {
    if (name != "at" && name != "revision") return BadParameter(name, "there is no such parameter here.");
    if (query.All(name).size() > 1) return BadParameter(name, "must not be given more than once.");
    if (name == "at") {
      const absl::StatusOr<Timestamp> time = ParseTimestamp(value);
      if (!time.ok()) return BadParameter(name, "must be a time such as 2026-03-01T12:00:00Z. Write a + as %2B.");
      point.time = *time;
    } else if (std::uint64_t revision = 0; absl::SimpleAtoi(ToAbsl(value), &revision)) {
      point.revision = Revision(revision);
    } else {
      return BadParameter(name, "must be a whole number from 1.");
    }
  }
  return point;
}

http::Response AsStateResponse(const PastState& past) {
  std::string json;
  AppendJson(*past.state, json);
  http::Response response(http::StatusCode::kOk, http::kJson, std::move(json));
  response.AddHeader("Revision", absl::StrCat(past.revision.value()));
  response.AddHeader("Recorded-Time", FormatTimestamp(past.metadata.recorded_at));
  return response;
}

void HandleStateAt(const std::shared_ptr<const Api>& api, const HistoryRoute& route, const Caller& caller,
                   const http::Request& request, http::Responder responder) {
  const absl::StatusOr<StatePoint> point = ReadStatePoint(request);
  if (!point.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(point.status()));
  ReadStateAt(api, route, caller, request.PathParam("id"), *point, request.HeaderAll("Consistency-Token"),
              [path = std::string(request.path()),
               responder = std::move(responder)](const absl::StatusOr<PastState>& past) mutable {
                SendAnswer(responder, path,
                           past.ok() ? Answer(AsStateResponse(*past)) : ProblemOfStatus(past.status()));
              });
}

}  // namespace

CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const HistoryRoute& route) {
  return [api = std::move(api), &route](const Caller& caller, const http::Request& request, http::Responder responder) {
    const auto handle = route.part->kind == HistoryPart::Kind::kState ? &HandleStateAt : &HandleHistory;
    handle(api, route, caller, request, std::move(responder));
  };
}

}  // namespace daybook::app::internal
