#include "daybook/capture/internal/missing_rows_page.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/app/local_only.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/capture/internal/missing_rows.h"
#include "daybook/capture/internal/running_missing_rows.h"
#include "daybook/http/query.h"

namespace daybook::capture {

namespace json = boost::json;

namespace {

constexpr absl::Duration kSendingMax = absl::Minutes(1);
constexpr std::size_t kRequestsMax = 16;

json::object JsonOf(const LiveGatewayStatus::Instance& one) {
  const cdc::SnapshotCheck& check = one.snapshot;
  return {{"source", one.source.instance},
          {"snapshot", std::string(cdc::StageName(check.stage))},
          {"lsn", check.lsn},
          {"missing", check.missing},
          {"rows", json::value_from(check.rows)},
          {"rows_of_empty_tables", json::value_from(check.rows_in_doubt)}};
}

http::Response Json(const json::value& body) {
  return http::Response(http::StatusCode::kOk, http::kJson, json::serialize(body) + "\n");
}

}  // namespace

MissingRowsPage::MissingRowsPage(const LiveGateway& live, bus::Bus& bus)
    : live_(live), bus_(bus), work_(kRequestsMax) {}

absl::StatusOr<http::Response> MissingRowsPage::Forget(const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  const std::string_view name = query.Last("source").value_or("");
  std::uint64_t lsn = 0;
  if (!absl::SimpleAtoi(ToAbsl(query.Last("lsn").value_or("")), &lsn)) {
    return absl::InvalidArgumentError("Give source and lsn, as GET /missing-rows shows them.");
  }
  const LiveGatewayStatus status = live_.status();
  const auto instance = std::find_if(status.instances.begin(), status.instances.end(),
                                     [&](const auto& one) { return one.source.instance == name; });
  if (instance == status.instances.end()) {
    return absl::NotFoundError(absl::StrCat("This gateway has no source \"", ToAbsl(name), "\"."));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const MissingRows missing, MissingRowsOf(instance->source.instance, instance->snapshot));
  if (missing.lsn != lsn) {
    return absl::FailedPreconditionError("There is a newer snapshot. Look at the rows that it lacks first.");
  }
  const std::vector<std::string> rows =
      RowsToForget(missing, query.Has("empty_tables") ? MissingRowsAction::kForgetAll : MissingRowsAction::kForget);
  DAYBOOK_RETURN_IF_ERROR(ForgetRows(bus_, live_.database(), instance->source, rows, lsn, kSendingMax));
  return Json(json::object{{"sent", rows.size()}});
}

void MissingRowsPage::AddPages(http::Router& router) {
  router.Add(http::Method::kGet, "/missing-rows", http::Answering([this](const http::Request&) {
               json::array sources;
               for (const LiveGatewayStatus::Instance& one : live_.status().instances) sources.push_back(JsonOf(one));
               return Json(json::object{{"sources", std::move(sources)}});
             }));
  router.Add(http::Method::kPost, "/missing-rows:forget",
             app::AdminAction([this](http::Request request, http::Responder responder) {
               work_.Run([this, request = std::move(request),
                          responder = std::move(responder)](const absl::Status& admitted) mutable {
                 if (!admitted.ok()) return responder.Send(admitted);
                 absl::StatusOr<http::Response> answer = Forget(request);
                 if (!answer.ok()) return responder.Send(answer.status());
                 responder.Send(*std::move(answer));
               });
             }));
}

}  // namespace daybook::capture
