#include "daybook/admin/internal/model_pages.h"

#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/app/local_only.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"
#include "daybook/projection/internal/rebuilds.h"

namespace daybook::app {

namespace json = boost::json;

namespace {

using projection::ParkedKey;
using projection::ProjectionRunner;
using projection::Unpark;
using projection::internal::Rebuilds;

constexpr std::size_t kKeysOfPage = 100;
// The versions take turns in being ahead, so this is much more than a switch takes.
constexpr absl::Duration kSwitchMax = absl::Seconds(10);

json::value ParkedTime(const std::optional<Timestamp>& time) {
  return time ? json::value(FormatTimestamp(*time)) : nullptr;
}

http::Response JsonLine(const json::object& body) {
  return http::Response(http::StatusCode::kOk, http::kJson, ReplaceInvalidUtf8(json::serialize(body)) + "\n");
}

json::value RebuildJson(const std::optional<projection::internal::RebuildStatus>& rebuild) {
  if (!rebuild) return nullptr;
  const auto text = [](const absl::Status& why) {
    return why.ok() ? nullptr : json::value(std::string(why.message()));
  };
  return json::object{
      {"rows_are_wrong", rebuild->rows_are_wrong},
      {"position", rebuild->position},
      {"log_end", rebuild->log_end},
      {"seconds_left", rebuild->time_left ? json::value(absl::ToInt64Seconds(*rebuild->time_left)) : nullptr},
      {"waiting", text(rebuild->waiting)},
      {"error", text(rebuild->error)}};
}

http::Response Models(const ProjectionRunner& runner) {
  json::array models;
  for (const projection::ProjectionStatus& status : runner.Status()) {
    models.push_back(json::object{
        {"name", status.name},
        {"position", status.position.value()},
        {"log_end", status.log_end.value()},
        {"lag_events", status.lag_events},
        {"served", status.served},
        {"seconds_left", status.time_left ? json::value(absl::ToInt64Seconds(*status.time_left)) : nullptr},
        {"rebuilds_online", Rebuilds::Of(runner).CheckPossible(status.name).ok()},
        {"rebuild", RebuildJson(Rebuilds::Of(runner).StatusOf(status.name))},
        {"generation", absl::StrCat(Rebuilds::Of(runner).GenerationOf(status.name))},
        {"parked_events", status.parked.events},
        {"parked_keys", status.parked.keys},
        {"oldest_parked_at", ParkedTime(status.parked.oldest)},
        {"waiting", status.waiting.ok() ? nullptr : json::value(std::string(status.waiting.message()))},
        {"error", status.error.ok() ? nullptr : json::value(status.error.ToString())}});
  }
  return JsonLine({{"models", models}});
}

absl::StatusOr<http::Response> ParkedPage(const ProjectionRunner& runner, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<ParkedKey> parked,
                           runner.Parked(request.PathParam("model"), query.Last("after").value_or(""), kKeysOfPage));
  json::array keys;
  for (const ParkedKey& key : parked) {
    keys.push_back(json::object{{"key", key.key},
                                {"events", key.events},
                                {"position", key.first.value()},
                                {"recorded_at", ParkedTime(key.recorded_at)},
                                {"error", key.why}});
  }
  const bool more = parked.size() == kKeysOfPage;
  return JsonLine({{"keys", keys}, {"next", more ? json::value(parked.back().key) : nullptr}});
}

// Of which key; no value: of all.
absl::StatusOr<std::optional<std::string>> KeyOf(const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  const std::optional<std::string_view> key = query.Last("key");
  if (query.items().size() != 1 || key.has_value() == query.Has("all")) {
    return absl::InvalidArgumentError("Give either ?key=KEY, as GET on the model's /parked shows it, or ?all.");
  }
  return key ? std::optional<std::string>(*key) : std::nullopt;
}

http::Handler Releasing(ProjectionRunner& runner, Unpark how) {
  return [&runner, how](const http::Request& request, http::Responder responder) {
    absl::StatusOr<std::optional<std::string>> key = KeyOf(request);
    if (!key.ok()) return responder.Send(key.status());
    auto answer = [responder = std::move(responder)](absl::StatusOr<projection::Unparked> done) mutable {
      if (!done.ok()) return responder.Send(done.status());
      responder.Send(JsonLine({{"applied", done->applied},
                               {"dropped", done->dropped},
                               {"parked", done->parked},
                               {"error", done->why.empty() ? nullptr : json::value(done->why)}}));
    };
    runner.Release(request.PathParam("model"), how, *std::move(key), std::move(answer));
  };
}

void ServeVersion(ProjectionRunner& runner, const http::Request& request, http::Responder responder) {
  runner.Serve(request.PathParam("model"), kSwitchMax,
               [responder = std::move(responder)](const absl::Status& done) mutable {
                 if (!done.ok()) return responder.Send(done);
                 responder.Send(JsonLine({{"served", true}}));
               });
}

absl::StatusOr<http::Response> RemoveVersion(ProjectionRunner& runner, const http::Request& request) {
  DAYBOOK_RETURN_IF_ERROR(runner.RemoveVersion(request.PathParam("model")));
  return JsonLine({{"removed", true}});
}

absl::StatusOr<http::Response> ChangeRebuild(Rebuilds& rebuilds, const http::Request& request) {
  if (!request.raw_query().empty() && request.raw_query() != "wrong") {
    return absl::InvalidArgumentError("The only parameter is ?wrong, without a value.");
  }
  const auto old_rows = request.raw_query().empty() ? Rebuilds::OldRows::kServed : Rebuilds::OldRows::kWrong;
  const std::string model(request.PathParam("model"));
  if (request.method() == http::Method::kDelete) {
    DAYBOOK_RETURN_IF_ERROR(rebuilds.Cancel(model, old_rows));
    return JsonLine({{"cancelled", true}});
  }
  DAYBOOK_RETURN_IF_ERROR(rebuilds.CheckPossible(model));
  DAYBOOK_RETURN_IF_ERROR(rebuilds.CheckFirstEvents());
  const std::uint64_t generation = rebuilds.GenerationOf(model);
  DAYBOOK_RETURN_IF_ERROR(rebuilds.Request(model, old_rows));
  return JsonLine({{"old_generation", absl::StrCat(generation)}});
}

}  // namespace

void AddModelPages(ProjectionRunner& runner, http::Router& router) {
  router.Add(http::Method::kGet, "/models",
             http::Answering([&runner](const http::Request&) { return Models(runner); }));
  router.Add(http::Method::kPost, "/models/{model}:serve",
             AdminAction([&runner](const http::Request& request, http::Responder r) {
               ServeVersion(runner, request, std::move(r));
             }));
  router.Add(
      http::Method::kDelete, "/models/{model}",
      AdminAction(http::Answering([&runner](const http::Request& request) { return RemoveVersion(runner, request); })));
  const auto rebuild = [&runner](const http::Request& request) { return ChangeRebuild(Rebuilds::Of(runner), request); };
  router.Add(http::Method::kPut, "/models/{model}/rebuild", AdminAction(http::Answering(rebuild)));
  router.Add(http::Method::kDelete, "/models/{model}/rebuild", AdminAction(http::Answering(rebuild)));
  router.Add(http::Method::kGet, "/models/{model}/parked",
             http::Answering([&runner](const http::Request& request) { return ParkedPage(runner, request); }));
  router.Add(http::Method::kPost, "/models/{model}/parked:retry", AdminAction(Releasing(runner, Unpark::kRetry)));
  router.Add(http::Method::kPost, "/models/{model}/parked:skip", AdminAction(Releasing(runner, Unpark::kSkip)));
  router.Add(http::Method::kPost, "/models/{model}/parked:drop", AdminAction(Releasing(runner, Unpark::kDrop)));
}

std::string DescribeParked(const ProjectionRunner& runner) {
  std::vector<std::string> models;
  for (const projection::ProjectionStatus& status : runner.Status()) {
    if (status.parked.events == 0) continue;
    models.push_back(
        absl::StrCat(status.name, " has parked ", status.parked.events, " events of ", status.parked.keys, " keys"));
  }
  if (models.empty()) return "";
  return absl::StrCat(absl::StrJoin(models, "; "), ": see daybook models");
}

}  // namespace daybook::app
