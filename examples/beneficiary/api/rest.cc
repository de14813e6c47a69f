#include "beneficiary/api/rest.h"

#include <boost/json.hpp>
#include <memory>
#include <utility>

#include "beneficiary/api/internal/openapi_document.h"
#include "beneficiary/api/internal/rest_compat.h"
#include "beneficiary/api/internal/rest_compat_writes.h"
#include "beneficiary/api/internal/rest_context.h"
#include "beneficiary/api/internal/rest_reads.h"
#include "beneficiary/api/internal/rest_writes.h"
#include "daybook/api/internal/batch.h"
#include "daybook/app/caller.h"

namespace beneficiary::api {

namespace app = daybook::app;
namespace http = daybook::http;

namespace {

bool IsOfTheCommandSide(const internal::Route& route) {
  return route.method != http::Method::kGet || route.path_template.starts_with("/v1/operations/") ||
         route.path_template == "/beneficiaries/{id}";
}

std::string DocumentWith(const std::string& other_paths) {
  std::string own(internal::OpenApiDocument());
  const boost::json::object others = boost::json::parse(other_paths).as_object();
  if (others.empty()) return own;
  boost::json::object document = boost::json::parse(own).as_object();
  document.at("paths").as_object().insert(others.begin(), others.end());
  return boost::json::serialize(document);
}

}  // namespace

std::vector<Endpoint> Endpoints(Service& service, const RestOptions& options) {
  const auto context = std::make_shared<const internal::RestContext>(internal::RestContext{
      service, options,
      options.admission != nullptr ? options.admission : std::make_shared<app::Admission>(app::AdmissionOptions())});
  std::vector<internal::Route> routes;
  internal::AddReads(context, routes);
  internal::AddWrites(context, routes);
  internal::AddCompat(context, routes);
  internal::AddCompatWrites(context, routes);
  routes.push_back(
      {http::Method::kPost, "/v1/operations:batch",
       service.engine() != nullptr ? app::BatchHandler(service.engine()->partition(), context->admission) : nullptr});
  const absl::StatusOr<std::string> document =
      context->admission->WithSecurityScheme(DocumentWith(options.other_paths));
  routes.push_back({http::Method::kGet, "/openapi.json",
                    [document](const app::Caller&, const http::Request&, http::Responder responder) {
                      if (!document.ok()) return responder.Send(document.status());
                      responder.Send(http::Response(http::StatusCode::kOk, http::kJson, *document));
                    }});
  std::vector<Endpoint> out;
  for (internal::Route& route : routes) {
    if (service.engine() == nullptr && IsOfTheCommandSide(route)) {
      route.handler = [&service](const app::Caller&, const http::Request&, http::Responder responder) {
        responder.Send(internal::ProblemOfStatus(service.pipeline().CheckWritable()));
      };
    }
    out.push_back({route.method, route.path_template,
                   app::Admitting(context->admission, "beneficiary", std::move(route.handler), route.refuse)});
  }
  return out;
}

http::Router MakeRouter(Service& service, const RestOptions& options) {
  http::Router router;
  for (Endpoint& endpoint : Endpoints(service, options)) {
    router.Add(endpoint.method, endpoint.path_template, std::move(endpoint.handler));
  }
  return router;
}

}  // namespace beneficiary::api
