#include "daybook/api/internal/openapi/parts.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "daybook/api/internal/reads.h"

namespace daybook::app::internal::openapi {

json::object Parameter(std::string_view name, std::string_view place, bool required, std::string_view description,
                       json::object schema) {
  json::object out = {{"name", json::string(name.data(), name.size())},
                      {"in", json::string(place.data(), place.size())},
                      {"required", required},
                      {"schema", std::move(schema)}};
  if (!description.empty()) out["description"] = json::string(description.data(), description.size());
  return out;
}

json::object Content(json::value schema) { return {{"application/json", json::object{{"schema", std::move(schema)}}}}; }

json::object Response(std::string_view description, json::value schema) {
  return {{"description", json::string(description.data(), description.size())},
          {"content", Content(std::move(schema))}};
}

json::object WithHeaders(json::object response, std::initializer_list<ResponseHeader> headers) {
  json::object& described = response["headers"].emplace_object();
  for (const ResponseHeader& header : headers) {
    described[header.name] =
        json::object{{"description", header.description}, {"schema", json::object{{"type", header.type}}}};
  }
  return response;
}

json::array PathParameters(const PathTemplate& path) {
  json::array out;
  for (const std::string& variable : path.variables()) out.push_back(Parameter(variable, "path", true, ""));
  return out;
}

json::object Problems() {
  return WithHeaders(
      {{"description", "A problem document (RFC 9457): its type and errors say what is wrong."},
       {"content", json::object{{"application/problem+json", json::object{{"schema", Ref("schemas", "Problem")}}}}}},
      {kRetryHeader, kTokenHeader, kChallengeHeader});
}

std::string OperationIdOf(http::Method method, const std::string& path) {
  std::string out = absl::AsciiStrToLower(std::string(http::MethodName(method)));
  bool begins = false;
  for (const char c : path) {
    if (absl::ascii_isalnum(c)) out.push_back(begins ? absl::ascii_toupper(c) : c);
    begins = !absl::ascii_isalnum(c);
  }
  return out;
}

json::array ReadParameters(const PathTemplate& path) {
  json::array parameters = PathParameters(path);
  parameters.push_back(Parameter(
      "Consistency-Token", "header", false,
      "The token from a write's response, for read-your-writes: the read reflects that write, or fails with 503."));
  parameters.push_back(Parameter("Prefer", "header", false,
                                 "handling=lenient accepts a result that lacks changes, instead of status 503."));
  return parameters;
}

json::object DescribeRead(const std::string& path, json::array parameters, json::object responses) {
  responses["default"] = Problems();
  return {{"operationId", OperationIdOf(http::Method::kGet, path)},
          {"parameters", std::move(parameters)},
          {"responses", std::move(responses)}};
}

json::object DescribePages(const std::string& path, std::string_view limit, const json::array& filters,
                           json::object item, std::initializer_list<ResponseHeader> headers,
                           std::optional<std::size_t> total_max) {
  json::array parameters = ReadParameters(PathTemplate(path));
  parameters.push_back(Parameter("limit", "query", false, limit,
                                 {{"type", "integer"}, {"minimum", 1}, {"maximum", kPageLimitMax}, {"default", 50}}));
  parameters.push_back(Parameter("cursor", "query", false, "next_cursor of the previous page."));
  for (const json::value& filter : filters) parameters.push_back(filter);
  json::object page = {
      {"type", "object"},
      {"required", json::array{"items", "next_cursor"}},
      {"properties", json::object{{"items", json::object{{"type", "array"}, {"items", std::move(item)}}},
                                  {"next_cursor", json::object{{"type", json::array{"string", "null"}}}}}}};
  if (total_max) {
    page["required"] = json::array{"items", "next_cursor", "total", "total_is_exact"};
    json::object& properties = page["properties"].as_object();
    properties["total"] = {{"type", "integer"}, {"maximum", *total_max}, {"description", "The rows of all pages."}};
    properties["total_is_exact"] = {{"type", "boolean"}, {"description", "If false, there may be more than total."}};
  }
  json::object responses;
  responses["200"] = WithHeaders(
      Response("A page. It can be shorter than limit. next_cursor is null on the last page.", std::move(page)),
      headers);
  return DescribeRead(path, std::move(parameters), std::move(responses));
}

}  // namespace daybook::app::internal::openapi
