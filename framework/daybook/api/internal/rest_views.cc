#include "daybook/api/internal/rest_views.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/lists/list_pages.h"
#include "daybook/api/internal/rest_pages.h"
#include "daybook/api/internal/totals/totals_pages.h"
#include "daybook/api/internal/view_calls.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/status.h"

namespace daybook::app::internal {
namespace {

struct JsonItems final : PageItems {
  absl::Status Add(ListedRow& row) override { return row.AppendJson(json.NextItem()); }
  void Clear() override { json.Clear(); }
  std::string* buffer() override { return &json.buffer(); }

  JsonPage json;
};

struct ParsedItems final : PageItems {
  explicit ParsedItems(const ShownPart& shown) : part(shown) {}

  absl::Status Add(ListedRow& row) override {
    DAYBOOK_ASSIGN_OR_RETURN(messages.emplace_back(), part.Parse(row.shown()));
    return absl::OkStatus();
  }
  void Clear() override { messages.clear(); }

  const ShownPart& part;
  std::vector<std::unique_ptr<Message>> messages;
};

http::Response HtmlResponseOf(std::string html) {
  http::Response response(http::StatusCode::kOk, "text/html; charset=utf-8", std::move(html));
  response
      .AddHeader("Content-Security-Policy",
                 "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'self'; "
                 "frame-ancestors 'none'")
      .AddHeader("X-Content-Type-Options", "nosniff")
      .AddHeader("Referrer-Policy", "no-referrer");
  return response;
}

http::Response HttpResponseOf(ViewResponse& read) {
  if (read.is_known) return http::Response(http::StatusCode::kNotModified);
  if (read.is_html) return HtmlResponseOf(std::move(read.body));
  return {http::StatusCode::kOk, http::kJson, std::move(read.body)};
}

ViewResponse JsonResponseOf(JsonPage json, const std::string& next_cursor, const std::optional<Total>& total) {
  std::string tag = TagOfPage(json.items(), next_cursor, total);
  return {std::move(json).Finish(next_cursor, total), std::move(tag)};
}

class RestViewExchange final : public ViewExchange {
 public:
  RestViewExchange(const Api& api, const ViewRoute& route, http::Request request, http::Responder responder)
      : api_(api), route_(route), request_(std::move(request)), responder_(std::move(responder)) {}

  absl::StatusOr<ViewResponse> Read(const Caller& caller, const PageRequest& request,
                                    ExternalSnapshot external) const override {
    if (route_.totals) {
      DAYBOOK_ASSIGN_OR_RETURN(const TotalsPage page, ReadTotals(api_, route_, caller, request));
      JsonPage json;
      for (const TotalsItem& item : page.items) AppendTotalsJson(*route_.totals, item, json.NextItem());
      return JsonResponseOf(std::move(json), page.next_cursor, std::nullopt);
    }
    if (route_.part->html && request_.Header("Accept").value_or("").contains("text/html")) {
      ParsedItems items(route_.shown);
      DAYBOOK_ASSIGN_OR_RETURN(const Page page, ReadPage(api_, route_, caller, request, items, external));
      std::string html = route_.part->html->render({std::move(items.messages), page.next_cursor, request.filters});
      std::string tag = TagOfContent(html);
      return ViewResponse{.body = std::move(html), .tag = std::move(tag), .is_html = true};
    }
    if (route_.part->kind == ViewPart::Kind::kList) {
      JsonItems items;
      DAYBOOK_ASSIGN_OR_RETURN(const Page page, ReadPage(api_, route_, caller, request, items, external));
      return JsonResponseOf(std::move(items.json), page.next_cursor, page.total);
    }
    DAYBOOK_ASSIGN_OR_RETURN(ShownRow row, ReadRow(api_, route_, caller, request.prefix, external));
    ViewResponse response;
    DAYBOOK_RETURN_IF_ERROR(route_.shown.AppendJson(row.bytes, response.body));
    response.tag = row.tag.empty() ? TagOfContent(response.body) : std::move(row.tag);
    return response;
  }

  void Respond(absl::StatusOr<ViewResponse> read) override {
    connection_.GiveBack();
    if (!read.ok()) return SendAnswer(responder_, request_.path(), ProblemOfStatus(read.status()));
    http::Response response = HttpResponseOf(*read);
    response.AddHeader("ETag", read->tag);
    if (read->missing_changes > 0) response.AddHeader("Missing-Changes", absl::StrCat(read->missing_changes));
    if (read->waited) response.AddHeader("Preference-Applied", Prefer{.wait = read->waited}.Applied());
    SendAnswer(responder_, request_.path(), std::move(response));
  }

  absl::Status BeginWait() override {
    DAYBOOK_RETURN_IF_ERROR(daybook::internal::TakeWaitingConnection(connection_));
    responder_.WatchClient();
    return absl::OkStatus();
  }
  bool IsAbandoned() const override { return responder_.IsClientGone(); }

 private:
  const Api& api_;
  const ViewRoute& route_;
  const http::Request request_;
  http::Responder responder_;
  daybook::internal::Lease connection_{daybook::internal::Budget::OfProcess().http_subscriptions()};
};

absl::StatusOr<PageRequest> ReadViewRequest(const ViewRoute& route, const Caller& caller,
                                            const http::Request& request) {
  RowKey key = route.KeyOf(ValuesOf(request));
  if (route.part->filters) {
    DAYBOOK_ASSIGN_OR_RETURN(PageRequest page, ReadPageRequest(std::move(key), request));
    const std::unique_ptr<Message> message(route.part->filters->request->New());
    DAYBOOK_RETURN_IF_ERROR(FillFromTarget(route.path, request, {"limit", "cursor"}, *message));
    DAYBOOK_RETURN_IF_ERROR(ApplyFilterRequest(route, caller, *message, page));
    return page;
  }
  if (route.part->kind != ViewPart::Kind::kOne) return ReadPageRequest(std::move(key), request);
  if (!request.raw_query().empty()) return BadParameter(request.raw_query(), "there are no parameters here.");
  return PageRequest{.prefix = std::move(key)};
}

}  // namespace

CallerHandler RestHandlerOf(std::shared_ptr<const Api> api, const ViewRoute& route) {
  return [api = std::move(api), &route](const Caller& caller, http::Request request, http::Responder responder) {
    absl::StatusOr<ViewConditions> conditions =
        ViewConditions::Parse(*api, [&](std::string_view name) { return request.HeaderAll(name); });
    absl::StatusOr<PageRequest> asked = conditions.ok() ? ReadViewRequest(route, caller, request) : conditions.status();
    if (!asked.ok()) return SendAnswer(responder, request.path(), ProblemOfStatus(asked.status()));
    ServeView(api, route, caller, *std::move(asked), *std::move(conditions),
              std::make_unique<RestViewExchange>(*api, route, std::move(request), std::move(responder)));
  };
}

}  // namespace daybook::app::internal
