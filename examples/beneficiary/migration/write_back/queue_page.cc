#include "beneficiary/migration/write_back/queue_page.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "beneficiary/migration/write_back/html.h"
#include "daybook/app/internal/html_text.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"
#include "daybook/http/problem.h"
#include "daybook/http/query.h"

namespace beneficiary::write_back {

namespace http = daybook::http;
namespace json = boost::json;
using daybook::app::EscapedHtml;
using v1::Decision;

namespace {

constexpr std::size_t kShownAtMost = 100;  // of each list; the oldest

struct Verb {
  const char* name;
  Decision::What what;
  const char* button;
};
constexpr Verb kVerbs[] = {{"repeat", Decision::WHAT_REPEAT, "Send it again"},
                           {"undo", Decision::WHAT_UNDO, "Undo it here"},
                           {"accept", Decision::WHAT_ACCEPT, "Accept the difference"}};

std::string TimeOf(std::int64_t micros) { return daybook::FormatTimestamp(daybook::Timestamp::FromMicros(micros)); }

std::string PartsOf(const v1::Refusal& refusal) {
  return refusal.parts().empty() ? "all differences" : absl::StrJoin(refusal.parts(), ", ");
}

std::ptrdiff_t CountParked(const std::vector<Queue::Waiting>& waiting) {
  return std::count_if(waiting.begin(), waiting.end(), [](const Queue::Waiting& one) { return one.parked; });
}

std::string JsonOf(const Queue& queue, const std::vector<Queue::Waiting>& waiting,
                   const std::vector<Queue::Refused>& refused) {
  json::array waits;
  for (std::size_t i = 0; i < std::min(waiting.size(), kShownAtMost); ++i) {
    waits.push_back({{"beneficiary", waiting[i].beneficiary},
                     {"since", TimeOf(waiting[i].since_us)},
                     {"reason", waiting[i].reason},
                     {"error", waiting[i].error},
                     {"parked", waiting[i].parked}});
  }
  json::array decide;
  for (std::size_t i = 0; i < std::min(refused.size(), kShownAtMost); ++i) {
    const v1::Refusal& refusal = refused[i].refusal;
    decide.push_back({{"beneficiary", refused[i].beneficiary},
                      {"since", TimeOf(refusal.since_us())},
                      {"reason", refusal.reason()},
                      {"parts", json::array(refusal.parts().begin(), refusal.parts().end())},
                      {"seen", queue.MarkOf(refused[i])}});
  }
  const Queue::Scope scope = queue.scope();
  return json::serialize(json::object{{"waiting_count", waiting.size()},
                                      {"waiting", std::move(waits)},
                                      {"parked_count", CountParked(waiting)},
                                      {"refused_count", refused.size()},
                                      {"refused", std::move(decide)},
                                      {"partitions", scope.partitions},
                                      {"led_partitions", json::array(scope.led.begin(), scope.led.end())}}) +
         "\n";
}

std::string RowOf(const Queue& queue, const Queue::Refused& refused) {
  const std::string seen = queue.MarkOf(refused);
  const std::string id = EscapedHtml(refused.beneficiary);
  std::string row = absl::StrCat("<tr><td><a href=\"/write-back/", id, "\">", id, "</a></td><td>",
                                 TimeOf(refused.refusal.since_us()), "</td><td>", EscapedHtml(refused.refusal.reason()),
                                 "</td><td>", EscapedHtml(PartsOf(refused.refusal)), "</td><td>");
  for (const Verb& verb : kVerbs) {
    absl::StrAppend(&row, "<form method=\"post\" action=\"/write-back/", id, ":", verb.name, "?seen=", seen,
                    "\"><button>", verb.button, "</button></form> ");
  }
  return row + "</td></tr>\n";
}

// The waiting changes whose last try has failed.
std::string FailuresOf(const std::vector<Queue::Waiting>& waiting) {
  const auto button = [](const std::string& path, const char* text) {
    return absl::StrCat("<form method=\"post\" action=\"", path, ":retry\"><button>", text, "</button></form>");
  };
  std::string rows;
  for (std::size_t i = 0; i < std::min(waiting.size(), kShownAtMost); ++i) {
    const Queue::Waiting& one = waiting[i];
    if (one.reason.empty()) continue;
    const std::string id = EscapedHtml(one.beneficiary);
    absl::StrAppend(&rows, "<tr><td><a href=\"/write-back/", id, "\">", id, "</a></td><td>", TimeOf(one.since_us),
                    "</td><td>", EscapedHtml(one.reason), "</td><td>", EscapedHtml(one.error), "</td><td>",
                    one.parked ? button("/write-back/" + id, "Parked: retry now") : "", "</td></tr>\n");
  }
  if (rows.empty()) return "";
  return absl::StrCat(
      "<div class=\"scroll\"><table><tr><th>Beneficiary</th><th>Changed</th><th>Reason</th><th>Error</th></tr>\n", rows,
      "</table></div>\n", CountParked(waiting) > 0 ? button("/write-back", "Retry all parked changes") : "");
}

std::string ScopeNote(const Queue::Scope& scope) {
  if (scope.led.size() == scope.partitions) return "";
  return absl::StrCat("<p>This instance leads ", scope.led.size(), " of ", scope.partitions,
                      " partitions. The other instances list the changes of the rest.</p>\n");
}

std::string HtmlOf(const Queue& queue, const std::vector<Queue::Waiting>& waiting,
                   const std::vector<Queue::Refused>& refused) {
  std::string page = absl::StrCat(PageHead("Changes for BOS"), ScopeNote(queue.scope()), "<p>", waiting.size(),
                                  waiting.size() == 1 ? " beneficiary has" : " beneficiaries have",
                                  " changes pending for BOS", waiting.empty() ? "" : ", the oldest since ",
                                  waiting.empty() ? "" : TimeOf(waiting.front().since_us), ".</p>\n",
                                  FailuresOf(waiting), "<h2>Refused by BOS: ", refused.size(), "</h2>\n");
  if (refused.empty()) return page + "<p>Nothing needs review.</p></body></html>\n";
  page += "<div class=\"scroll\"><table><tr><th>Beneficiary</th><th>Changed</th><th>Reason</th><th>Parts</th></tr>\n";
  for (std::size_t i = 0; i < std::min(refused.size(), kShownAtMost); ++i) page += RowOf(queue, refused[i]);
  return page + "</table></div></body></html>\n";
}

http::Response Show(Queue& queue, const http::Request& request) {
  const std::vector<Queue::Waiting> waiting = queue.GetWaiting();
  const std::vector<Queue::Refused> refused = queue.GetRefused();
  return PageOrJson(request, HtmlOf(queue, waiting, refused), JsonOf(queue, waiting, refused));
}

// A page of somebody else could make a browser decide.
absl::Status CheckOrigin(const http::Request& request) {
  const std::string_view origin = request.Header("Origin").value_or("");
  const std::string host(request.Header("Host").value_or(""));
  if (origin.empty() || origin == "http://" + host || origin == "https://" + host) return absl::OkStatus();
  return absl::PermissionDeniedError(
      "Cross-origin requests are not allowed. Use the page /write-back or an API client.");
}

// Why nothing was decided, for a person.
http::Response Sorry(const absl::Status& why) {
  return http::Response(
      http::HttpStatusOf(why.code()), "text/html; charset=utf-8",
      absl::StrCat(PageHead("Changes for BOS"), "<p>Nothing was decided. ", EscapedHtml(daybook::ToStd(why.message())),
                   "</p>\n<p><a href=\"/write-back\">Reload the list</a></p></body></html>\n"));
}

absl::StatusOr<http::Response> ResponseTo(const http::Request& request, const absl::Status& decided) {
  daybook::Log(daybook::LogLevel::kInfo, "admin action requested",
               {{"target", std::string(request.target())}, {"peer", std::string(request.peer())}});
  if (!decided.ok() && IsBrowser(request)) return Sorry(decided);
  DAYBOOK_RETURN_IF_ERROR(decided);
  if (!IsBrowser(request)) return http::Response(http::StatusCode::kOk, http::kJson, "{\"done\":true}\n");
  http::Response back(http::StatusCode::kSeeOther);
  back.AddHeader("Location", "/write-back");
  return back;
}

absl::StatusOr<http::Response> Decide(Queue& queue, Decision::What what, const http::Request& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckOrigin(request));
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  return ResponseTo(request,
                    queue.Decide(std::string(request.PathParam("beneficiary")), what, query.Last("seen").value_or("")));
}

absl::StatusOr<http::Response> Retry(Queue& queue, const std::string& beneficiary, const http::Request& request) {
  DAYBOOK_RETURN_IF_ERROR(CheckOrigin(request));
  if (queue.Retry(beneficiary) > 0 || beneficiary.empty()) return ResponseTo(request, absl::OkStatus());
  return ResponseTo(request,
                    absl::NotFoundError(absl::StrCat("No change of ", beneficiary,
                                                     " is parked here. Other changes are retried automatically.")));
}

}  // namespace

void AddQueuePages(Queue& queue, http::Router& pages) {
  pages.Add(http::Method::kGet, "/write-back",
            http::Answering([&queue](const http::Request& request) { return Show(queue, request); }));
  pages.Add(http::Method::kPost, "/write-back:retry",
            http::Answering([&queue](const http::Request& request) { return Retry(queue, "", request); }));
  pages.Add(http::Method::kPost, "/write-back/{beneficiary}:retry",
            http::Answering([&queue](const http::Request& request) {
              return Retry(queue, std::string(request.PathParam("beneficiary")), request);
            }));
  for (const Verb& verb : kVerbs) {
    pages.Add(http::Method::kPost, absl::StrCat("/write-back/{beneficiary}:", verb.name),
              http::Answering(
                  [&queue, what = verb.what](const http::Request& request) { return Decide(queue, what, request); }));
  }
}

}  // namespace beneficiary::write_back
