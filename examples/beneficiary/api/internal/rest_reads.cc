#include "beneficiary/api/internal/rest_reads.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "beneficiary/api/internal/conflict_page.h"
#include "beneficiary/api/requirements.h"
#include "beneficiary/read_models/render.h"
#include "daybook/app/caller.h"
#include "daybook/app/internal/conditions.h"
#include "daybook/app/internal/identifiers.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary::api::internal {

namespace app = daybook::app;
namespace http = daybook::http;
using daybook::ToAbsl;

namespace {

absl::Status BadParameter(std::string_view name, std::string_view what) {
  return daybook::WithReason(absl::InvalidArgumentError(absl::StrCat("Parameter ", ToAbsl(name), ": ", ToAbsl(what))),
                             "BAD_PARAMETER");
}

// The parameters, of which only `known` ones may be there, once each.
absl::StatusOr<http::Query> ReadQuery(const http::Request& request, std::initializer_list<std::string_view> known) {
  DAYBOOK_ASSIGN_OR_RETURN(http::Query query, http::Query::Parse(request.raw_query()));
  for (const auto& [name, value] : query.items()) {
    if (std::find(known.begin(), known.end(), name) == known.end()) {
      return BadParameter(name, "there is no such parameter here.");
    }
    if (query.All(name).size() > 1) return BadParameter(name, "must not be given more than once.");
  }
  return query;
}

// An empty value is no filter.
std::optional<std::string> Filter(const http::Query& query, std::string_view name) {
  const std::optional<std::string_view> value = query.Last(name);
  if (!value || value->empty()) return std::nullopt;
  return std::string(*value);
}

// Which page of a list: its limit and cursor.
template <class Request>
absl::Status ReadPlace(const http::Query& query, Request& list) {
  list.cursor = Filter(query, "cursor").value_or("");
  const auto limit = query.Last("limit");
  if (!limit) return absl::OkStatus();
  const char* const last = limit->data() + limit->size();
  const auto [end, error] = std::from_chars(limit->data(), last, list.limit);
  if (error == std::errc() && end == last && list.limit >= 1 && list.limit <= ListQuery::kLimitMax) {
    return absl::OkStatus();
  }
  return BadParameter("limit", absl::StrCat("expected an integer from 1 to ", ListQuery::kLimitMax, "."));
}

absl::StatusOr<ListRequest> ReadListRequest(const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, ReadQuery(request, {"limit", "cursor", "status", "currency",
                                                                        "bank_country", "iban", "q", "instance"}));
  ListRequest list;
  list.filter.client_id = std::string(request.PathParam("client_id"));
  DAYBOOK_RETURN_IF_ERROR(ReadPlace(query, list));
  if (const auto status = Filter(query, "status")) {
    if (*status == "active") {
      list.filter.status = ListFilter::Status::kActive;
    } else if (*status == "inactive") {
      list.filter.status = ListFilter::Status::kInactive;
    } else if (*status == "deleted") {
      list.filter.status = ListFilter::Status::kDeleted;
    } else {
      return BadParameter("status", "expected active, inactive or deleted.");
    }
  }
  list.filter.currency = Filter(query, "currency");
  list.filter.bank_country = Filter(query, "bank_country");
  list.filter.iban = Filter(query, "iban");
  list.filter.q = Filter(query, "q");
  list.filter.instance = Filter(query, "instance");
  return list;
}

// `missing`: how many changes the list may lack, as asked before it was read.
Answer AsList(std::string body, const absl::StatusOr<std::uint64_t>& missing) {
  if (!missing.ok()) return ProblemOfStatus(missing.status());
  http::Response response(http::StatusCode::kOk, http::kJson, std::move(body));
  if (*missing > 0) response.AddHeader("Missing-Changes", std::to_string(*missing));
  return response;
}

void ListBeneficiaries(const SharedContext& context, const app::Caller& caller, http::Request request,
                       http::Responder responder) {
  absl::StatusOr<ListRequest> list = ReadListRequest(request);
  if (!list.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(list.status()));
  const Service::ReadLength length = context->service.LengthOf(list->filter);
  ReadWhenFresh(
      context, ListProjection::kName, caller, std::move(request), std::move(responder),
      [context, list = *std::move(list)](const app::Caller& of, const http::Request&) -> Answer {
        std::string body;
        const absl::StatusOr<std::uint64_t> missing = context->service.MissingFromLists(of);
        const absl::StatusOr<ListPage> page = context->service.AppendList(of, list, body);
        if (!page.ok()) return ProblemOfStatus(page.status());
        return AsList(std::move(body), missing);
      },
      length);
}

Answer ListScreeningReviews(const Service& service, const app::Caller& caller, const http::Request& request) {
  const absl::StatusOr<http::Query> query = ReadQuery(request, {"limit", "cursor"});
  if (!query.ok()) return ProblemOfStatus(query.status());
  ReviewsRequest reviews;
  if (const absl::Status place = ReadPlace(*query, reviews); !place.ok()) return ProblemOfStatus(place);
  std::string body;
  const absl::StatusOr<std::uint64_t> missing = service.MissingFromLists(caller);
  const absl::StatusOr<ListPage> page = service.AppendReviews(caller, std::move(reviews), body);
  if (!page.ok()) return ProblemOfStatus(page.status());
  return AsList(std::move(body), missing);
}

// JSON, or a page if a browser asks.
Answer ListConflicts(const Service& service, const app::Caller& caller, const http::Request& request) {
  const absl::StatusOr<http::Query> query = ReadQuery(request, {"client_id", "limit", "cursor"});
  if (!query.ok()) return ProblemOfStatus(query.status());
  ConflictsRequest wanted;
  wanted.client_id = Filter(*query, "client_id").value_or("");
  if (const absl::Status place = ReadPlace(*query, wanted); !place.ok()) return ProblemOfStatus(place);
  const absl::StatusOr<ConflictPage> page = service.Conflicts(caller, wanted);
  if (!page.ok()) return ProblemOfStatus(page.status());
  const bool is_browser = request.Header("Accept").value_or("").find("text/html") != std::string_view::npos;
  std::string body;
  if (!is_browser) AppendJson(*page, body);
  http::Response response = is_browser ? ShowConflicts(*page, wanted.client_id)
                                       : http::Response(http::StatusCode::kOk, http::kJson, std::move(body));
  response.AddHeader("Vary", "Accept");
  return response;
}

// `json`, a beneficiary or a part of it, with the beneficiary's ETag; 304 if the caller has it already.
http::Response Tagged(const http::Request& request, const std::string& tag, std::string json) {
  http::Response response = app::NoneMatchNames(request.HeaderAll("If-None-Match"), tag)
                                ? http::Response(http::StatusCode::kNotModified)
                                : http::Response(http::StatusCode::kOk, http::kJson, std::move(json));
  response.AddHeader("ETag", tag);
  return response;
}

Answer GetBeneficiary(const Service& service, const app::Caller& caller, const http::Request& request) {
  if (const auto query = ReadQuery(request, {}); !query.ok()) return ProblemOfStatus(query.status());
  absl::StatusOr<ShownDetail> detail = service.Get(caller, request.PathParam("id"));
  if (!detail.ok()) return ProblemOfStatus(detail.status());
  return Tagged(request, detail->tag, std::move(detail->json));
}

Answer GetBankAccount(const Service& service, const app::Caller& caller, const http::Request& request) {
  if (const auto query = ReadQuery(request, {}); !query.ok()) return ProblemOfStatus(query.status());
  const absl::StatusOr<ShownDetail> detail = service.Get(caller, request.PathParam("id"));
  if (!detail.ok()) return ProblemOfStatus(detail.status());
  const std::optional<std::string> id = CanonicalUuid(request.PathParam("account_id"));
  const std::string_view account = id ? FindBankAccount(detail->json, *id) : std::string_view();
  if (account.empty()) {
    return ProblemWith(http::StatusCode::kNotFound, "BANK_ACCOUNT_NOT_FOUND",
                       "The beneficiary has no such bank account.");
  }
  return Tagged(request, detail->tag, std::string(account));
}

Answer GetValidation(const Service& service, const app::Caller& caller, const http::Request& request) {
  if (const auto query = ReadQuery(request, {}); !query.ok()) return ProblemOfStatus(query.status());
  absl::StatusOr<std::string> warnings = service.Validation(caller, request.PathParam("id"));
  if (!warnings.ok()) return ProblemOfStatus(warnings.status());
  return http::Response(http::StatusCode::kOk, http::kJson, *std::move(warnings));
}

std::string RenderRefusal(const std::optional<write_back::v1::Refusal>& refusal) {
  if (!refusal) return R"({"refusal":null})";
  std::string out = R"({"refusal":{"reason":)";
  AppendJsonString(refusal->reason(), LineSeparators::kRaw, out);
  out.append(R"(,"parts":[)");
  for (int i = 0; i < refusal->parts_size(); ++i) {
    if (i > 0) out.push_back(',');
    AppendJsonString(refusal->parts(i), LineSeparators::kRaw, out);
  }
  const std::string changed_at = daybook::FormatTimestamp(daybook::Timestamp::FromMicros(refusal->since_us()));
  return absl::StrCat(out, R"(],"changed_at":")", changed_at, R"("}})");
}

void GetRefusal(const RestContext& context, const app::Caller& caller, const http::Request& request,
                http::Responder responder) {
  const absl::StatusOr<daybook::LogPlaces> token = TokenOf(context, request);
  const absl::Status understood = token.ok() ? ReadQuery(request, {}).status() : token.status();
  if (!understood.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(understood));
  auto answer = [path = std::string(request.path()), responder = std::move(responder)](
                    const absl::StatusOr<std::optional<write_back::v1::Refusal>>& found) mutable {
    if (!found.ok()) return SendAnswer(responder, path, ProblemOfStatus(found.status()));
    SendAnswer(responder, path, http::Response(http::StatusCode::kOk, http::kJson, RenderRefusal(*found)));
  };
  context.service.FindRefusal(caller, request.PathParam("id"), *token, context.options.freshness_wait,
                              std::move(answer));
}

void GetOperation(const RestContext& context, const app::Caller& caller, const http::Request& request,
                  http::Responder responder) {
  auto respond = [path = std::string(request.path()),
                  responder = std::move(responder)](const absl::StatusOr<app::WriteResult>& found) mutable {
    if (!found.ok()) return SendAnswer(responder, path, ProblemOfStatus(found.status()));
    http::Response response(http::StatusCode::kOk, http::kJson, RenderOperation(*found));
    response.AddHeader("Consistency-Token", found->token);
    SendAnswer(responder, path, std::move(response));
  };
  if (const auto token = TokenOf(context, request); !token.ok()) return respond(token.status());
  if (const auto query = ReadQuery(request, {}); !query.ok()) return respond(query.status());
  const std::string_view id = request.PathParam("operation_id");
  if (!app::OperationId::Parse(id)) {
    return respond(daybook::WithReason(absl::NotFoundError("There is no such operation."), "OPERATION_NOT_FOUND"));
  }
  context.service.pipeline().FindOperation(caller, id, request.HeaderAll("Consistency-Token"),
                                           context.options.freshness_wait, std::move(respond));
}

Answer GetRequirements(const http::Request& request) {
  const absl::StatusOr<http::Query> query = ReadQuery(request, {"bank_country", "currency", "type"});
  if (!query.ok()) return ProblemOfStatus(query.status());
  const absl::StatusOr<std::vector<Requirement>> rules = FindRequirements(
      query->Last("bank_country").value_or(""), query->Last("currency").value_or(""), query->Last("type").value_or(""));
  if (!rules.ok()) return ProblemOfStatus(rules.status());
  return http::Response(http::StatusCode::kOk, http::kJson, RenderRequirements(*rules));
}

}  // namespace

void AddReads(const SharedContext& context, std::vector<Route>& out) {
  const auto add = [&](std::string path, std::string_view model, auto read,
                       Service::ReadLength length = Service::ReadLength::kShort) {
    out.push_back(
        {http::Method::kGet, std::move(path),
         [context, model = std::string(model), read, length](const app::Caller& caller, http::Request request,
                                                             http::Responder responder) {
           ReadWhenFresh(
               context, model, caller, std::move(request), std::move(responder),
               [context, read](const app::Caller& of, const http::Request& r) { return read(context->service, of, r); },
               length);
         }});
  };
  out.push_back(
      {http::Method::kGet, "/v1/clients/{client_id}/beneficiaries", std::bind_front(ListBeneficiaries, context)});
  add("/v1/screening-reviews", ListProjection::kName, ListScreeningReviews, Service::ReadLength::kLong);
  add("/v1/conflicts", ConflictProjection::kName, ListConflicts, Service::ReadLength::kLong);
  add("/v1/beneficiaries/{id}", DetailProjection::kName, GetBeneficiary);
  add("/v1/beneficiaries/{id}/bank-accounts/{account_id}", DetailProjection::kName, GetBankAccount);
  add("/v1/beneficiaries/{id}/validation", DetailProjection::kName, GetValidation);
  out.push_back({http::Method::kGet, "/v1/beneficiaries/{id}/refusal", std::bind_front(GetRefusal, *context)});
  out.push_back({http::Method::kGet, "/v1/operations/{operation_id}", std::bind_front(GetOperation, *context)});
  // No client's: for every caller.
  out.push_back({http::Method::kGet, "/v1/beneficiary-requirements",
                 [](const app::Caller&, const http::Request& request, http::Responder responder) {
                   std::visit([&](auto answer) { responder.Send(std::move(answer)); }, GetRequirements(request));
                 }});
}

}  // namespace beneficiary::api::internal
