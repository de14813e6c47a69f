#include "daybook/api/internal/rest_api.h"

#include <utility>

#include "daybook/api/internal/batch.h"
#include "daybook/api/internal/rest_history.h"
#include "daybook/api/internal/rest_query.h"
#include "daybook/api/internal/rest_views.h"
#include "daybook/api/internal/rest_writes.h"
#include "daybook/app/answers.h"

namespace daybook::app::internal {

std::vector<http::Router::Route> MakeRoutes(const std::shared_ptr<const Api>& api, std::string document) {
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
    add_of_command_side(route.part->method, route.part->path, RestHandlerOf(api, route));
    routes.back().options.takes_parsed_body = true;
  }
  for (const auto& route : api->views) add(http::Method::kGet, route->part->path, RestHandlerOf(api, *route));
  for (const QueryRoute& route : api->queries) add(http::Method::kGet, route.part->path, RestHandlerOf(api, route));
  for (const HistoryRoute& route : api->histories) add(http::Method::kGet, route.part->path, RestHandlerOf(api, route));
  if (!api->commands.empty()) {
    add_of_command_side(http::Method::kPost, api->BatchPath(), BatchHandler(api->engine.partition(), api->admission));
  }
  add_of_command_side(http::Method::kGet, api->OperationPath(), OperationHandlerOf(api));
  add(http::Method::kGet, "/openapi.json",
      [document = std::make_shared<const std::string>(std::move(document))](const Caller&, const http::Request&,
                                                                            http::Responder responder) {
        responder.Send(http::Response(http::StatusCode::kOk, http::kJson, document));
      });
  for (http::Router::Route& route : routes) route.options.skips_authentication = true;  // the pipeline admits callers
  return routes;
}

}  // namespace daybook::app::internal
