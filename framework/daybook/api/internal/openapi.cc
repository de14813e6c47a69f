#include "daybook/api/internal/openapi.h"

#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <boost/json.hpp>
#include <initializer_list>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/api/internal/batch.h"
#include "daybook/api/internal/lists/list_criteria.h"
#include "daybook/api/internal/reads.h"
#include "daybook/app/internal/access/access_rules.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/http/types.h"

namespace daybook::app::internal {

namespace json = boost::json;
namespace pb = google::protobuf;

namespace {

json::object Ref(const std::string& kind, const std::string& name) {
  return {{"$ref", absl::StrCat("#/components/", kind, "/", name)}};
}

// The schemas of messages, each once, with those that they refer to.
class Schemas {
 public:
  json::object RefTo(const pb::Descriptor& type) {
    const std::string_view name = type.full_name();
    if (!schemas_.contains(name)) {
      schemas_[name] = nullptr;  // known from now on: a message may contain itself
      schemas_[name] = Of(type);
    }
    return Ref("schemas", std::string(name));
  }

  json::object Of(const pb::FieldDescriptor& field) {
    if (field.is_map()) {
      return {{"type", "object"}, {"additionalProperties", OfValue(*field.message_type()->map_value())}};
    }
    if (field.is_repeated()) return {{"type", "array"}, {"items", OfValue(field)}};
    json::object schema = OfValue(field);
    if (!field.has_presence()) return schema;
    return {{"anyOf", json::array{std::move(schema), json::object{{"type", "null"}}}}};
  }

  json::object Take() { return std::move(schemas_); }

  json::object OfValue(const pb::FieldDescriptor& field) {
    switch (field.cpp_type()) {
      case pb::FieldDescriptor::CPPTYPE_BOOL:
        return {{"type", "boolean"}};
      case pb::FieldDescriptor::CPPTYPE_INT32:
      case pb::FieldDescriptor::CPPTYPE_INT64:
        return {{"type", "integer"}, {"format", field.cpp_type_name()}};
      case pb::FieldDescriptor::CPPTYPE_UINT32:
      case pb::FieldDescriptor::CPPTYPE_UINT64:
        return {{"type", "integer"}, {"minimum", 0}};
      case pb::FieldDescriptor::CPPTYPE_DOUBLE:
      case pb::FieldDescriptor::CPPTYPE_FLOAT:
        return {{"type", "number"}};
      case pb::FieldDescriptor::CPPTYPE_STRING:
        if (field.type() == pb::FieldDescriptor::TYPE_BYTES) {
          return {{"type", "string"}, {"contentEncoding", "base64"}};
        }
        return {{"type", "string"}};
      case pb::FieldDescriptor::CPPTYPE_ENUM: {
        json::array values;
        for (int i = 0; i < field.enum_type()->value_count(); ++i) {
          values.emplace_back(field.enum_type()->value(i)->name());
        }
        return {{"type", "string"}, {"enum", std::move(values)}};
      }
      case pb::FieldDescriptor::CPPTYPE_MESSAGE:
        return RefTo(*field.message_type());
    }
    return {};
  }

 private:
  json::object Of(const pb::Descriptor& type) {
    if (type.full_name() == "google.protobuf.Timestamp") return {{"type", "string"}, {"format", "date-time"}};
    if (type.file()->package() == "google.protobuf") return {{"description", "In protobuf's JSON form."}};
    json::object properties;
    for (int i = 0; i < type.field_count(); ++i) properties[type.field(i)->name()] = Of(*type.field(i));
    return {{"type", "object"}, {"properties", std::move(properties)}};
  }

  json::object schemas_;
};

json::object Parameter(std::string_view name, std::string_view place, bool required, std::string_view description,
                       json::object schema = {{"type", "string"}}) {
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

struct ResponseHeader {
  const char* name;
  const char* description;
  const char* type = "string";
};
constexpr ResponseHeader kETagHeader = {"ETag", "The row's version, if it has one. For If-Match and If-None-Match."};
constexpr ResponseHeader kLocationHeader = {"Location", "The path of the new row."};
constexpr ResponseHeader kOperationHeader = {"Operation-Location", "The path of the operation, if that is the body."};
constexpr ResponseHeader kTokenHeader = {"Consistency-Token", "Send it with the reads that must reflect this write."};
constexpr ResponseHeader kAppliedHeader = {"Preference-Applied", "The wait that was performed, if any."};
constexpr ResponseHeader kRetryHeader = {"Retry-After", "The seconds to wait before a retry, if known.", "integer"};
constexpr ResponseHeader kChallengeHeader = {"WWW-Authenticate", "Present with 401: the caller is not identified."};
constexpr ResponseHeader kMissingHeader = {
    "Missing-Changes", "Present if a partial result lacks changes: their number, or 1 for a restricted caller.",
    "integer"};

json::object WithHeaders(json::object response, std::initializer_list<ResponseHeader> headers) {
  json::object& described = response["headers"].emplace_object();
  for (const ResponseHeader& header : headers) {
    described[header.name] =
        json::object{{"description", header.description}, {"schema", json::object{{"type", header.type}}}};
  }
  return response;
}

json::object PreferParameter() {
  return Parameter("Prefer", "header", false,
                   "wait=SECONDS: respond once the read models show the change, at most 60 seconds.");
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

// "postPayeesIdSuspend" for POST /payees/{id}:suspend: there is one for each route.
std::string OperationIdOf(http::Method method, const std::string& path) {
  std::string out = absl::AsciiStrToLower(std::string(http::MethodName(method)));
  bool begins = false;
  for (const char c : path) {
    if (absl::ascii_isalnum(c)) out.push_back(begins ? absl::ascii_toupper(c) : c);
    begins = !absl::ascii_isalnum(c);
  }
  return out;
}

json::object WithRequirements(json::object operation, const Requirements& required) {
  if (required.empty()) return operation;
  std::string description;
  if (!required.roles.empty()) {
    description = absl::StrCat("Required roles: ", absl::StrJoin(required.roles, ", "), ". Other callers get 403. ");
    operation["x-required-roles"] = json::array(required.roles.begin(), required.roles.end());
  }
  for (const rules::CallerRule& rule : required.rules)
    absl::StrAppend(&description, "Only for ", DescribeRule(rule), ". ");
  description.pop_back();
  operation["description"] = description;
  return operation;
}

json::object DescribeCommand(const CommandRoute& route, Schemas& schemas) {
  const http::Method method = route.part->method;
  json::array parameters = PathParameters(route.path);
  parameters.push_back(
      Parameter("Idempotency-Key", "header", method == http::Method::kPost,
                "1 to 128 printable ASCII characters. A retry with the same key returns the original outcome.",
                {{"type", "string"}, {"pattern", "^[!-~]([ -~]{0,126}[!-~])?$"}}));  // HTTP trims outer spaces
  parameters.push_back(Parameter("If-Match", "header", method == http::Method::kPatch,
                                 "The ETag of the version that the caller has seen, or *."));
  parameters.push_back(Parameter("If-None-Match", "header", false, "* = only if the resource does not exist."));
  parameters.push_back(PreferParameter());
  json::object responses;
  const json::value shown =
      route.shows != nullptr ? schemas.RefTo(*route.shows->part->type->GetDescriptor()) : Ref("schemas", "Operation");
  if (method == http::Method::kDelete) {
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
  const pb::Descriptor& type = *route.part->type->GetDescriptor();
  json::object out = {{"operationId", OperationIdOf(method, route.part->path)}, {"parameters", std::move(parameters)}};
  if (type.field_count() > 0) out["requestBody"] = json::object{{"content", Content(schemas.RefTo(type))}};
  out["responses"] = std::move(responses);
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
                           std::optional<std::size_t> total_max = std::nullopt) {
  json::array parameters = ReadParameters(PathTemplate(path));
  parameters.push_back(Parameter("limit", "query", false, limit,
                                 {{"type", "integer"}, {"minimum", 1}, {"maximum", kPageLimitMax}, {"default", 50}}));
  parameters.push_back(Parameter("cursor", "query", false, "next_cursor of the previous page."));
  for (const json::value& filter : filters) parameters.push_back(filter);
  json::object page = {
      {"type", "object"},
      {"properties", json::object{{"items", json::object{{"type", "array"}, {"items", std::move(item)}}},
                                  {"next_cursor", json::object{{"type", json::array{"string", "null"}}}}}}};
  if (total_max) {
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

void AddFilterParameters(const ListFields& list, const pb::FieldDescriptor& field, Schemas& schemas, json::array& out) {
  // A singular field keeps its scalar schema, which generated clients depend on.
  const std::string equal = absl::StrCat("Only rows with this value. Repeat the parameter to allow several.",
                                         list.IsIndexed(&field) ? " It is indexed." : "");
  out.push_back(Parameter(field.name(), "query", false, equal, schemas.Of(field)));
  if (!TakesRange(field)) return;
  for (const std::string_view comparison : kRangeOperators) {
    const std::string about = absl::StrCat("Only rows with a ", comparison.starts_with('g') ? "greater" : "lesser",
                                           comparison.ends_with('e') ? " or equal" : "", " value.",
                                           list.IsSorted(&field) ? " It is indexed." : "");
    out.push_back(Parameter(absl::StrCat(field.name(), ".", std::string(comparison)), "query", false, about,
                            schemas.OfValue(field)));
  }
}

json::array ListParameters(const ListFields& list, Schemas& schemas) {
  json::array parameters;
  const pb::Descriptor& type = *list.type->GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    if (TakesParameter(*type.field(i))) AddFilterParameters(list, *type.field(i), schemas, parameters);
  }
  if (const std::vector<std::string> values = list.SortValues(); !values.empty()) {
    parameters.push_back(Parameter(list.ParameterName("sort"), "query", false,
                                   "The fields to sort by, descending after a minus. Text ignores case and accents.",
                                   {{"type", "string"}, {"enum", json::array(values.begin(), values.end())}}));
  }
  if (!list.searched.empty()) {
    std::vector<std::string> names;
    for (const pb::FieldDescriptor* const field : list.searched) names.emplace_back(field->name());
    const std::string about =
        absl::StrCat("Each of these words must start a word in ", absl::StrJoin(names, " or "),
                     ", ignoring case, accents and apostrophes. Chinese and Japanese text matches at any character.");
    parameters.push_back(Parameter(list.ParameterName("q"), "query", false, about));
  }
  return parameters;
}

json::object DescribeView(const ViewRoute& route, Schemas& schemas) {
  const pb::Descriptor& type = *route.part->type->GetDescriptor();
  if (route.part->kind == ViewPart::Kind::kOne) {
    json::array parameters = ReadParameters(route.path);
    parameters.push_back(Parameter("If-None-Match", "header", false,
                                   "The ETag that the caller has. The response is 304 if it still matches."));
    json::object responses;
    responses["200"] = WithHeaders(Response("The current row.", schemas.RefTo(type)), {kETagHeader, kMissingHeader});
    responses["304"] = WithHeaders(
        json::object{{"description", "Not modified: the ETag in If-None-Match is still current."}}, {kETagHeader});
    return DescribeRead(route.part->path, std::move(parameters), std::move(responses));
  }
  return DescribePages(route.part->path, "Maximum number of rows per page.", ListParameters(route.fields, schemas),
                       schemas.RefTo(type), {kMissingHeader}, route.part->total_max);
}

json::object DescribeQuery(const QueryRoute& route, Schemas& schemas) {
  const pb::Descriptor& type = *route.part->request->GetDescriptor();
  json::array parameters = ReadParameters(route.path);
  for (int i = 0; i < type.field_count(); ++i) {
    const pb::FieldDescriptor& field = *type.field(i);
    if (std::ranges::count(route.path.variables(), field.name()) > 0) continue;
    parameters.push_back(
        Parameter(field.name(), "query", false, "", field.is_repeated() ? schemas.Of(field) : schemas.OfValue(field)));
  }
  json::object responses;
  responses["200"] =
      WithHeaders(Response("The result.", schemas.RefTo(*route.part->response->GetDescriptor())), {kMissingHeader});
  return DescribeRead(route.part->path, std::move(parameters), std::move(responses));
}

json::object DescribeHistory(const HistoryRoute& route, const Engine& engine, Schemas& schemas) {
  json::array names;
  json::array events;
  const auto aggregate =
      std::ranges::find(EngineCore::Of(engine).aggregates(), route.part->category, &AggregatePart::category);
  for (const EventPart& event : aggregate->events) {
    names.emplace_back(event.type->GetTypeName());
    events.push_back(schemas.RefTo(*event.type->GetDescriptor()));
  }
  json::object properties = {{"revision", json::object{{"type", "integer"}}},
                             {"time", json::object{{"type", "string"}, {"format", "date-time"}}},
                             {"recorded_time", json::object{{"type", "string"}, {"format", "date-time"}}},
                             {"caller", json::object{{"type", "string"}}},
                             {"type", json::object{{"type", "string"}, {"enum", std::move(names)}}},
                             {"event", json::object{{"anyOf", std::move(events)}}}};
  return DescribePages(route.part->path, "Maximum number of stored events per page.", json::array(),
                       {{"type", "object"}, {"properties", std::move(properties)}}, {});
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

json::object DescribeBatchedRequest(const CommandRoute& route, Schemas& schemas) {
  const std::string_view method = http::MethodName(route.part->method);
  const pb::Descriptor& type = *route.part->type->GetDescriptor();
  json::object properties = {
      {"method", json::object{{"const", json::string(method.data(), method.size())}}},
      {"path", json::object{{"type", "string"}, {"pattern", PatternOf(route.part->path)}}},
      {"headers", json::object{{"type", "object"},
                               {"description", "Idempotency-Key, If-Match, If-None-Match and Prefer of this request."},
                               {"additionalProperties", json::object{{"type", "string"}}}}}};
  if (type.field_count() > 0) properties["body"] = schemas.RefTo(type);
  return {{"type", "object"}, {"required", json::array{"method", "path"}}, {"properties", std::move(properties)}};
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
      {"properties",
       json::object{
           {"status", json::object{{"type", "integer"}}},
           {"headers", json::object{{"type", "object"}, {"additionalProperties", json::object{{"type", "string"}}}}},
           {"body", json::object{{"description", "The response that the request would get on its own."}}}}}};
  const json::object answers = {
      {"type", "object"}, {"properties", json::object{{"responses", json::object{{"type", "array"}, {"items", one}}}}}};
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

void AddCommonSchemas(json::object& schemas) {
  const json::object text = {{"type", "string"}};
  schemas["Problem"] = json::object{
      {"type", "object"},
      {"properties",
       json::object{
           {"type", text},
           {"title", text},
           {"status", json::object{{"type", "integer"}}},
           {"detail", text},
           {"instance", text},
           {"errors",
            json::object{
                {"type", "array"},
                {"items",
                 json::object{{"type", "object"},
                              {"properties", json::object{{"pointer", text}, {"code", text}, {"detail", text}}}}}}}}}};
  schemas["Operation"] = json::object{
      {"type", "object"},
      {"properties",
       json::object{{"id", text},
                    {"status", json::object{{"type", "string"}, {"enum", json::array{"succeeded", "failed"}}}},
                    {"resource", text},
                    {"version", json::object{{"type", "integer"}}},
                    {"consistency_token", text},
                    {"pending", json::object{{"type", "array"}, {"items", text}}},
                    {"error", json::object{{"anyOf", json::array{Ref("schemas", "Problem"),
                                                                 json::object{{"type", "null"}}}}}}}}};
}

json::object DescribeOperations() {
  const json::object outcome =
      WithHeaders(Response("The outcome of a write.", Ref("schemas", "Operation")), {kTokenHeader});
  return {{"get", json::object{{"operationId", "GetOperation"},
                               {"parameters", ReadParameters(PathTemplate("/operations/{operation_id}"))},
                               {"responses", json::object{{"200", outcome}, {"default", Problems()}}}}}};
}

// Such an operation is meant for --print_access. A client that is generated from it would not work.
bool HasOnlyAccess(const json::value& operation) {
  return operation.is_object() && operation.get_object().size() == 1 && operation.get_object().contains("x-access");
}

}  // namespace

absl::StatusOr<std::string> DescribeApi(const Api& api, const std::string& about, const std::string& version,
                                        const std::vector<std::string>& extension_paths) {
  Schemas schemas;
  json::object paths;
  const auto at = [&](const std::string& path) -> json::object& {
    if (!paths.contains(path)) paths[path] = json::object();
    return paths[path].as_object();
  };
  for (const std::string& text : extension_paths) {
    boost::system::error_code error;
    const json::value items = json::parse(text, error);
    const auto is_item = [](const json::key_value_pair& item) { return item.value().is_object(); };
    if (!items.is_object() || !std::ranges::all_of(items.get_object(), is_item)) {
      return absl::InvalidArgumentError("Extension::OpenApiPaths must return a JSON object of path items");
    }
    for (const auto& item : items.get_object()) {
      for (const auto& member : item.value().get_object()) {
        if (!HasOnlyAccess(member.value())) at(item.key()).insert(member);
      }
    }
  }
  for (const CommandRoute& route : api.commands) {
    const std::string method = absl::AsciiStrToLower(std::string(http::MethodName(route.part->method)));
    at(route.part->path)[method] =
        WithRequirements(DescribeCommand(route, schemas),
                         EngineCore::Of(api.engine).access().RequirementsOf(route.part->category, *route.part->type));
  }
  for (const auto& route : api.views) {
    at(route->part->path)["get"] = WithRequirements(DescribeView(*route, schemas), route->required);
  }
  for (const QueryRoute& route : api.queries) {
    at(route.part->path)["get"] = WithRequirements(DescribeQuery(route, schemas), route.rules->request);
  }
  for (const HistoryRoute& route : api.histories) {
    at(route.part->path)["get"] = WithRequirements(DescribeHistory(route, api.engine, schemas), route.required);
  }
  if (!api.commands.empty()) paths[kBatchPath] = json::object{{"post", DescribeBatch(api.commands, schemas)}};
  paths["/operations/{operation_id}"] = DescribeOperations();
  json::object components = schemas.Take();
  AddCommonSchemas(components);
  return api.admission->WithSecurityScheme(
      json::serialize(json::object{{"openapi", "3.1.0"},
                                   {"info", json::object{{"title", about}, {"version", version}}},
                                   {"paths", std::move(paths)},
                                   {"components", json::object{{"schemas", std::move(components)}}}}));
}

}  // namespace daybook::app::internal
