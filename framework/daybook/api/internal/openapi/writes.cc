#include "daybook/api/internal/openapi/writes.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "daybook/api/internal/batch.h"
#include "daybook/api/internal/openapi/parts.h"
#include "daybook/api/internal/own_requests.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/codec/internal/field_rules.h"

namespace daybook::app::internal::openapi {
namespace {

json::object PreferParameter() {
  return Parameter("Prefer", "header", false,
                   "wait=SECONDS: respond once the read models show the change, at most 60 seconds.");
}

// "^/payees/[^/]+:suspend$" for /payees/{id}:suspend.
std::string PatternOf(const std::string& path) {
  std::string out = "^";
  for (std::size_t i = 0; i < path.size(); ++i) {
    if (path[i] == '{') {
      out += "[^/]+";
      i = path.find('}', i);
    } else {
      if (path[i] == '.') out.push_back('\\');
      out.push_back(path[i]);
    }
  }
  return out + "$";
}

json::object BodySchemaOf(const CommandRoute& route, Schemas& schemas) {
  const Schemas::Use use = BodyMaskOf(*route.part) != nullptr ? Schemas::Use::kPatch : Schemas::Use::kRequest;
  return schemas.RefToBody(BodyTypeOf(*route.part), use, route.path_fields);
}

// Returns whether the body has a field that is not in the path, and meets the condition.
bool HasBodyField(const CommandRoute& route, bool (*condition)(const pb::FieldDescriptor&)) {
  const pb::Descriptor& type = BodyTypeOf(*route.part);
  for (int i = 0; i < type.field_count(); ++i) {
    if (condition(*type.field(i)) && !std::ranges::contains(route.path_fields, type.field(i))) return true;
  }
  return false;
}

bool TakesBody(const CommandRoute& route) {
  if (!route.part->request) return BodyTypeOf(*route.part).field_count() > 0;
  return HasBodyField(route, [](const pb::FieldDescriptor& field) { return !ApiOf(field).grpc_only(); });
}

bool NeedsBody(const CommandRoute& route) {
  if (BodyFieldOf(*route.part) != nullptr) return true;
  return BodyMaskOf(*route.part) == nullptr && HasBodyField(route, codec::internal::NeedsValue);
}

json::object DescribeBody(const CommandRoute& route, Schemas& schemas) {
  const json::object schema = BodySchemaOf(route, schemas);
  json::object content = Content(schema);
  if (BodyMaskOf(*route.part) != nullptr) content["application/merge-patch+json"] = json::object{{"schema", schema}};
  json::object body = {{"content", std::move(content)}};
  if (NeedsBody(route)) body["required"] = true;
  return body;
}

json::object DescribeBatchedRequest(const CommandRoute& route, Schemas& schemas) {
  const std::string_view method = http::MethodName(route.part->method);
  json::object properties = {
      {"method", json::object{{"const", json::string(method.data(), method.size())}}},
      {"path", json::object{{"type", "string"}, {"pattern", PatternOf(route.part->path)}}},
      {"headers", json::object{{"type", "object"},
                               {"description", "Idempotency-Key, If-Match, If-None-Match and Prefer of this request."},
                               {"additionalProperties", json::object{{"type", "string"}}}}}};
  if (TakesBody(route)) properties["body"] = BodySchemaOf(route, schemas);
  json::array required = {"method", "path"};
  if (NeedsBody(route)) required.emplace_back("body");
  return {{"type", "object"}, {"required", std::move(required)}, {"properties", std::move(properties)}};
}

}  // namespace

json::object DescribeCommand(const CommandRoute& route, Schemas& schemas) {
  const http::Method method = route.part->method;
  json::array parameters = PathParameters(route.path);
  parameters.push_back(
      Parameter("Idempotency-Key", "header", route.HeaderRules().needs_key,
                "1 to 128 printable ASCII characters. A retry with the same key returns the original outcome.",
                {{"type", "string"}, {"pattern", "^[!-~]([ -~]{0,126}[!-~])?$"}}));  // HTTP trims outer spaces
  parameters.push_back(Parameter("If-Match", "header", route.HeaderRules().needs_if_match,
                                 "The ETag of the version that the caller has seen, or *."));
  parameters.push_back(Parameter("If-None-Match", "header", false, "* = only if the resource does not exist."));
  parameters.push_back(PreferParameter());
  json::object responses;
  const json::value shown =
      route.shows != nullptr ? schemas.RefTo(route.shows->shown.type()) : Ref("schemas", "Operation");
  if (route.HasNoContent()) {
    responses["204"] = WithHeaders(json::object{{"description", "Done, and shown by the read models."}},
                                   {kTokenHeader, kAppliedHeader});
  } else {
    responses["200"] = WithHeaders(Response("Done, and shown by the read models.", shown),
                                   {kETagHeader, kOperationHeader, kTokenHeader, kAppliedHeader});
    responses["201"] = WithHeaders(Response("Created, and shown by the read models.", shown),
                                   {kETagHeader, kLocationHeader, kOperationHeader, kTokenHeader, kAppliedHeader});
  }
  responses["202"] =
      WithHeaders(Response("Stored. The read models do not show it yet, or the request did not ask to wait for them.",
                           Ref("schemas", "Operation")),
                  {kOperationHeader, kTokenHeader, kAppliedHeader});
  responses["default"] = Problems();
  json::object out = {{"operationId", OperationIdOf(method, route.part->path)}, {"parameters", std::move(parameters)}};
  if (TakesBody(route)) out["requestBody"] = DescribeBody(route, schemas);
  out["responses"] = std::move(responses);
  return out;
}

json::object DescribeBatch(const std::vector<CommandRoute>& commands, Schemas& schemas) {
  json::array requests;
  for (const CommandRoute& route : commands) requests.push_back(DescribeBatchedRequest(route, schemas));
  const json::object body = {
      {"type", "object"},
      {"required", json::array{"requests"}},
      {"properties",
       json::object{{"requests", json::object{{"type", "array"},
                                              {"maxItems", kBatchRequestsMax},
                                              {"items", json::object{{"anyOf", std::move(requests)}}}}}}}};
  const json::object one = {
      {"type", "object"},
      {"required", json::array{"status", "headers", "body"}},
      {"properties",
       json::object{
           {"status", json::object{{"type", "integer"}}},
           {"headers", json::object{{"type", "object"}, {"additionalProperties", json::object{{"type", "string"}}}}},
           {"body", json::object{{"description", "The response that the request would get on its own."}}}}}};
  const json::object answers = {
      {"type", "object"},
      {"required", json::array{"responses"}},
      {"properties", json::object{{"responses", json::object{{"type", "array"}, {"items", one}}}}}};
  json::array parameters;
  parameters.push_back(PreferParameter());
  return {{"operationId", "Batch"},
          {"parameters", std::move(parameters)},
          {"description",
           "Executes many writes in order, and commits them with one fsync. Each gets the response that it would get "
           "on its own; a rejected write does not stop later ones."},
          {"requestBody", json::object{{"required", true}, {"content", Content(body)}}},
          {"responses",
           json::object{{"200", WithHeaders(Response("A response for each request, in the same order.", answers),
                                            {kTokenHeader})},
                        {"default", Problems()}}}};
}

json::object DescribeOperationLookup(const std::string& path) {
  const json::object outcome =
      WithHeaders(Response("The outcome of a write.", Ref("schemas", "Operation")), {kTokenHeader});
  return {{"operationId", "GetOperation"},
          {"parameters", ReadParameters(PathTemplate(path))},
          {"responses", json::object{{"200", outcome}, {"default", Problems()}}}};
}

}  // namespace daybook::app::internal::openapi
