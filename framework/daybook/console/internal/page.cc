#include "daybook/console/internal/page.h"

#include <boost/json.hpp>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "daybook/base/internal/seal.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/page_text.h"
#include "daybook/console/internal/source.h"

namespace daybook::console::internal {
namespace {

bool HasRoute(const http::Router& router, http::Method method, std::string_view path) {
  const http::Router::Route* const route = router.Find(method, path).route;
  return route != nullptr && route->path_template == path;
}

}  // namespace

http::Response Page() {
  const std::string nonce = absl::Base64Escape(daybook::internal::RandomBytes(18));
  const auto with_nonce = [&](std::string_view text) {
    return absl::StrReplaceAll(ToAbsl(text), {{"{NONCE}", nonce}});
  };
  http::Response response(http::StatusCode::kOk, "text/html; charset=utf-8", with_nonce(PageText()));
  response
      .AddHeader(
          "Content-Security-Policy",
          with_nonce("default-src 'none'; script-src 'nonce-{NONCE}'; style-src 'nonce-{NONCE}'; connect-src 'self'; "
                     "frame-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"))
      .AddHeader("X-Content-Type-Options", "nosniff");
  return response;
}

void Respond(const http::Request& request,
             absl::FunctionRef<absl::StatusOr<boost::json::object>(const http::Query&)> read,
             http::Responder& responder) {
  const absl::StatusOr<http::Query> query = http::Query::Parse(request.raw_query());
  const absl::StatusOr<boost::json::object> body = query.ok() ? read(*query) : query.status();
  if (absl::IsDataLoss(body.status())) {  // a response with this code would hide the message
    return responder.Send(
        absl::FailedPreconditionError(std::string(body.status().message()) + ". Run daybook verify."));
  }
  if (!body.ok()) return responder.Send(body.status());
  http::Response response(http::StatusCode::kOk, http::kJson, boost::json::serialize(*body) + "\n");
  response.AddHeader("Cache-Control", "no-store");
  responder.Send(std::move(response));
}

void AddUnlessTaken(http::Router& router, http::Method method, std::string_view path, http::Handler handler) {
  if (!HasRoute(router, method, path)) router.Add(method, path, std::move(handler));
}

void AddConsole(const About& about, http::Router& router) {
  boost::json::array routes;
  for (const std::string path :
       {"cluster", "console/calls", "console/events", "console/map", "console/processes", "console/rebuilds",
        "console/session", "dead-letters", "erasures", "models", "state", "status"}) {
    if (HasRoute(router, http::Method::kGet, "/" + path)) routes.emplace_back(path);
  }
  boost::json::array pages;
  for (const auto& [title, path] : about.pages) pages.push_back({{"title", title}, {"path", path}});
  const boost::json::object service = {{"name", about.name},
                                       {"version", about.version},
                                       {"directory", about.directory},
                                       {"routes", std::move(routes)},
                                       {"pages", std::move(pages)}};
  AddUnlessTaken(router, http::Method::kGet, "/console/service",
                 http::Answering([body = ReplaceInvalidUtf8(boost::json::serialize(service))](const http::Request&) {
                   return http::Response(http::StatusCode::kOk, http::kJson, body);
                 }));
  for (const std::string_view path : {"/", "/console"}) {
    AddUnlessTaken(router, http::Method::kGet, path, http::Answering([](const http::Request&) { return Page(); }));
  }
  AddUnlessTaken(router, http::Method::kGet, "/console/", http::Answering([](const http::Request&) {
                   http::Response response(http::StatusCode::kSeeOther);
                   response.AddHeader("Location", "../console");
                   return response;
                 }));
}

}  // namespace daybook::console::internal
