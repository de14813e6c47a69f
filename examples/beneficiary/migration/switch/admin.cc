#include "beneficiary/migration/switch/admin.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/migration/switch/internal/admin_request.h"
#include "beneficiary/migration/switch/internal/json_text.h"
#include "beneficiary/migration/switch/internal/modes_json.h"
#include "beneficiary/migration/switch/internal/page.h"
#include "beneficiary/migration/switch/summary.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace beneficiary::switching {

namespace http = daybook::http;
namespace json = boost::json;
using internal::Document;
using internal::JsonText;
using internal::ModesDocument;

namespace {

http::Handler Asset(std::string_view content_type, std::string_view text) {
  return http::Answering([content_type, text](const http::Request&) {
    http::Response response(http::StatusCode::kOk, content_type, std::string(text));
    response
        .AddHeader("Content-Security-Policy",
                   "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; "
                   "base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
        .AddHeader("X-Content-Type-Options", "nosniff")
        .AddHeader("Referrer-Policy", "no-referrer")
        .AddHeader("Cache-Control", "no-cache");
    return response;
  });
}

double Seconds(absl::Duration duration) { return absl::ToDoubleSeconds(duration); }

json::object SideJson(const SideOptions& side, const http::ClientStats& stats, bool suspended) {
  return json::object{{"address", JsonText(side.address)},
                      {"timeout_seconds", Seconds(side.timeout)},
                      {"suspended", suspended},
                      {"connections_open", stats.connections_open},
                      {"in_flight", stats.in_flight}};
}

std::string_view FallbackName(Fallback fallback) {
  switch (fallback) {
    case Fallback::kNone:
      return "none";
    case Fallback::kToBos:
      return "to-bos";
    case Fallback::kBoth:
      return "both";
  }
  return "none";
}

http::Response ShowStatus(const AdminContext& context, const http::Request&) {
  const SwitchStats stats = context.stats();
  const SwitchOptions& options = context.options;
  json::object document{{"version", JsonText(context.version)},
                        {"modes", internal::ModesToJson(*context.modes.Current())}};
  document["sides"] = json::object{{"bos", SideJson(options.bos, stats.bos, stats.bos_suspended)},
                                   {"daybook", SideJson(options.daybook, stats.daybook, stats.daybook_suspended)}};
  document["fallback"] = JsonText(FallbackName(options.fallback));
  document["conflicts"] = JsonText(absl::StrCat(options.daybook.tls ? "https://" : "http://",
                                                WriteAddressOf(options, Side::kDaybook), "/v1/conflicts"));
  document["comparer"] = json::object{
      {"in_flight", stats.comparer.in_flight},
      {"in_flight_max", options.comparer.in_flight_max},
      {"settling", stats.comparer.settling},
      {"settling_max", options.comparer.settling_max},
      {"settling_seconds", Seconds(options.comparer.settling_time)},
      {"headers", internal::JsonTexts(options.comparer.rules.headers)},
      {"ignored", internal::JsonTexts(options.comparer.rules.ignored)},
  };
  return Document(json::serialize(document));
}

// Answers a GET that shows something; browsers send no Origin with most of them.
template <class Read>
http::Handler Reading(std::shared_ptr<const AdminContext> context, Read read) {
  return http::Answering([context, read](const http::Request& request) -> absl::StatusOr<http::Response> {
    DAYBOOK_RETURN_IF_ERROR(internal::CheckReader(context->host_names, request));
    return read(*context, request);
  });
}

enum class Scope { kAll, kClient };

absl::StatusOr<http::Response> PutMode(const AdminContext& context, Scope scope, const http::Request& request) {
  DAYBOOK_RETURN_IF_ERROR(internal::CheckOrigin(context.host_names, request));
  DAYBOOK_ASSIGN_OR_RETURN(ModeChangeRequest change, internal::ReadChange(request));
  if (scope == Scope::kClient) change.client = std::string(request.PathParam("client"));
  DAYBOOK_ASSIGN_OR_RETURN(const auto modes, context.modes.Change(change));
  return ModesDocument(*modes);
}

absl::StatusOr<http::Response> DeleteMode(const AdminContext& context, const http::Request& request) {
  DAYBOOK_RETURN_IF_ERROR(internal::CheckOrigin(context.host_names, request));
  DAYBOOK_ASSIGN_OR_RETURN(const ModeChangeRequest change, internal::ReadRemoval(request));
  if (!context.modes.Current()->for_clients.contains(change.client)) {
    return absl::NotFoundError("This client has no mode of its own.");
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto modes, context.modes.Change(change));
  return ModesDocument(*modes);
}

absl::StatusOr<http::Response> ShowEvidence(const AdminContext& context, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  const std::string_view course = query.Last("course").value_or("fine");
  if (course != "fine" && course != "coarse") return absl::InvalidArgumentError("course must be fine or coarse.");
  return Document(context.evidence.ToJson(course == "fine" ? Resolution::kFine : Resolution::kCoarse));
}

http::Response ShowSummary(const AdminContext& context, const http::Request&) {
  const Recent recent = context.evidence.recent();
  const Following following = context.following ? context.following() : Following();
  const WriteHealth writes = context.writes ? context.writes() : WriteHealth();
  const Summary summary = Summarise(recent, following, writes, context.modes.Current()->for_all);
  return Document(ToJson(summary, recent, following, writes));
}

http::Response ShowModes(const AdminContext& context, const http::Request&) {
  return ModesDocument(*context.modes.Current());
}

}  // namespace

void AddAdmin(const AdminContext& context, http::Router& router) {
  const auto shared = std::make_shared<const AdminContext>(context);
  const http::RouteOptions small{internal::kChangeBytesMax};
  using http::Answering;
  using http::Method;
  using http::Request;
  router.Add(Method::kGet, "/", Asset("text/html; charset=utf-8", internal::PageHtml()))
      .Add(Method::kGet, "/page.css", Asset("text/css; charset=utf-8", internal::PageCss()))
      .Add(Method::kGet, "/page.js", Asset("text/javascript; charset=utf-8", internal::PageJs()))
      .Add(Method::kGet, "/status", Reading(shared, ShowSummary))
      .Add(Method::kGet, "/api/status", Reading(shared, ShowStatus))
      .Add(Method::kGet, "/api/evidence", Reading(shared, ShowEvidence))
      .Add(Method::kPost, "/api/evidence:reset",
           Answering([shared](const Request& request) -> absl::StatusOr<http::Response> {
             DAYBOOK_RETURN_IF_ERROR(internal::CheckOrigin(shared->host_names, request));
             shared->evidence.Reset();
             return http::Response(http::StatusCode::kNoContent);
           }),
           small)
      .Add(Method::kGet, "/api/modes", Reading(shared, ShowModes))
      .Add(Method::kPut, "/api/modes/all",
           Answering([shared](const Request& request) { return PutMode(*shared, Scope::kAll, request); }), small)
      .Add(Method::kPut, "/api/modes/clients/{client}",
           Answering([shared](const Request& request) { return PutMode(*shared, Scope::kClient, request); }), small)
      .Add(Method::kDelete, "/api/modes/clients/{client}",
           Answering([shared](const Request& request) { return DeleteMode(*shared, request); }), small);
}

}  // namespace beneficiary::switching
