#include "daybook/api/internal/openapi/views.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/api/internal/lists/list_criteria.h"
#include "daybook/api/internal/openapi/parts.h"
#include "daybook/app/internal/json/api_fields.h"

namespace daybook::app::internal::openapi {
namespace {

json::object RepeatableSchema(const pb::FieldDescriptor& field, Schemas& schemas) {
  return {{"type", "array"}, {"items", schemas.OfValue(field)}};
}

void AddFilterParameters(const ListFields& list, const pb::FieldDescriptor& field, Schemas& schemas, json::array& out) {
  const auto add = [&](std::string_view suffix, const std::string& about, json::object schema) {
    const std::string name = absl::StrCat(field.name(), suffix.empty() ? "" : ".", std::string(suffix));
    out.push_back(Parameter(name, "query", false, about, std::move(schema)));
  };
  if (TakesParameter(field)) {
    add("", absl::StrCat("Only rows with any of these values.", list.IsIndexed(&field) ? " It is indexed." : ""),
        RepeatableSchema(field, schemas));
    add(kNotEqualOperator, "Only rows with none of these values.", RepeatableSchema(field, schemas));
  }
  add(kEmptyOperator, "Only rows in which it is empty, or is not.", {{"type", "boolean"}});
  if (field.type() == pb::FieldDescriptor::TYPE_STRING) {
    add(kPrefixOperator, "Only rows with a value that starts with this, ignoring case and accents.",
        {{"type", "string"}});
  }
  if (!TakesRange(field)) return;
  for (const std::string_view comparison : kRangeOperators) {
    add(comparison,
        absl::StrCat("Only rows with a ", comparison.starts_with('g') ? "greater" : "lesser",
                     comparison.ends_with('e') ? " or equal" : "", " value.",
                     list.IsSorted(&field) ? " It is indexed." : ""),
        schemas.OfValue(field));
  }
}

// Adds the fields of a request that are not in its path.
void AddRequestParameters(const pb::Descriptor& type, const PathTemplate& path, Schemas& schemas, json::array& out) {
  for (int i = 0; i < type.field_count(); ++i) {
    const pb::FieldDescriptor& field = *type.field(i);
    if (std::ranges::count(path.variables(), field.name()) > 0 || ApiOf(field).grpc_only()) continue;
    out.push_back(Parameter(RestNameOf(field), "query", false, "",
                            field.is_repeated() ? schemas.Of(field) : schemas.OfValue(field)));
  }
}

json::array ListParameters(const ViewRoute& route, Schemas& schemas) {
  json::array parameters;
  if (route.part->filters) {
    AddRequestParameters(*route.part->filters->request->GetDescriptor(), route.path, schemas, parameters);
    return parameters;
  }
  const ListFields& list = route.fields;
  const pb::Descriptor& type = *list.type->GetDescriptor();
  for (int i = 0; i < type.field_count(); ++i) AddFilterParameters(list, *type.field(i), schemas, parameters);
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

json::object DescribeTotals(const ViewRoute& route, const TotalsFields& totals, Schemas& schemas) {
  json::array filters;
  json::object properties;
  const auto is_in_path = [&](const pb::FieldDescriptor& field) {
    return std::ranges::count(route.path.variables(), field.name()) > 0;
  };
  for (const SortField& one : totals.order) {
    properties[one.field->name()] = schemas.Of(*one.field);
    if (!is_in_path(*one.field)) AddFilterParameters(route.fields, *one.field, schemas, filters);
  }
  if (totals.owner != nullptr && !totals.PeriodOf(totals.owner) && !is_in_path(*totals.owner)) {
    filters.push_back(Parameter(totals.owner->name(), "query", false, "Only the rows of these clients.",
                                RepeatableSchema(*totals.owner, schemas)));
  }
  properties[kCountName] = {{"type", "integer"}, {"description", "The number of rows in the group."}};
  for (const pb::FieldDescriptor* const field : totals.summed) {
    properties[field->name()] = {{"type", HasRealSum(*field) ? "number" : "integer"}, {"description", "The sum."}};
  }
  json::array required;
  for (const json::key_value_pair& property : properties) required.emplace_back(property.key());
  return DescribePages(route.part->path, "Maximum number of groups per page.", filters,
                       {{"type", "object"}, {"required", std::move(required)}, {"properties", std::move(properties)}},
                       {kETagHeader, kMissingHeader});
}

json::object DescribeUnconditionalView(const ViewRoute& route, Schemas& schemas) {
  if (route.totals) return DescribeTotals(route, *route.totals, schemas);
  if (route.part->kind == ViewPart::Kind::kList) {
    return DescribePages(route.part->path, "Maximum number of rows per page.", ListParameters(route, schemas),
                         schemas.RefTo(route.shown.type()), {kETagHeader, kMissingHeader}, route.part->total_max);
  }
  json::object responses;
  responses["200"] =
      WithHeaders(Response("The current row.", schemas.RefTo(route.shown.type())), {kETagHeader, kMissingHeader});
  return DescribeRead(route.part->path, ReadParameters(route.path), std::move(responses));
}

}  // namespace

json::object DescribeView(const ViewRoute& route, Schemas& schemas) {
  json::object operation = DescribeUnconditionalView(route, schemas);
  operation["parameters"].as_array().push_back(
      Parameter("If-None-Match", "header", false,
                "The ETag that the caller has. The response is 304 if it still matches. With Prefer: wait=SECONDS, the "
                "request first waits up to 60 seconds for a change."));
  if (route.part->html) {
    operation.at("responses").at("200").at("content").as_object()["text/html"] =
        json::object{{"schema", json::object{{"type", "string"}}}};
  }
  operation["responses"].as_object()["304"] = WithHeaders(
      json::object{{"description", "Not modified: the ETag in If-None-Match is still current."}}, {kETagHeader});
  return operation;
}

json::object DescribeQuery(const QueryRoute& route, Schemas& schemas) {
  json::array parameters = ReadParameters(route.path);
  AddRequestParameters(*route.part->request->GetDescriptor(), route.path, schemas, parameters);
  json::object responses;
  responses["200"] =
      WithHeaders(Response("The result.", schemas.RefTo(*route.part->response->GetDescriptor())), {kMissingHeader});
  return DescribeRead(route.part->path, std::move(parameters), std::move(responses));
}

}  // namespace daybook::app::internal::openapi
