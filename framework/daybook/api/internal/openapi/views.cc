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
  if (!TakesRange(field)) return;
  for (const std::string_view comparison : kRangeOperators) {
    add(comparison,
        absl::StrCat("Only rows with a ", comparison.starts_with('g') ? "greater" : "lesser",
                     comparison.ends_with('e') ? " or equal" : "", " value.",
                     list.IsSorted(&field) ? " It is indexed." : ""),
        schemas.OfValue(field));
  }
}

json::array ListParameters(const ListFields& list, Schemas& schemas) {
  json::array parameters;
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
    return DescribePages(route.part->path, "Maximum number of rows per page.", ListParameters(route.fields, schemas),
                         schemas.RefTo(route.ShownType()), {kETagHeader, kMissingHeader}, route.part->total_max);
  }
  json::object responses;
  responses["200"] =
      WithHeaders(Response("The current row.", schemas.RefTo(route.ShownType())), {kETagHeader, kMissingHeader});
  return DescribeRead(route.part->path, ReadParameters(route.path), std::move(responses));
}

}  // namespace

json::object DescribeView(const ViewRoute& route, Schemas& schemas) {
  json::object operation = DescribeUnconditionalView(route, schemas);
  operation["parameters"].as_array().push_back(
      Parameter("If-None-Match", "header", false,
                "The ETag that the caller has. The response is 304 if it still matches. With Prefer: wait=SECONDS, the "
                "request first waits up to 60 seconds for a change."));
  operation["responses"].as_object()["304"] = WithHeaders(
      json::object{{"description", "Not modified: the ETag in If-None-Match is still current."}}, {kETagHeader});
  return operation;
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

}  // namespace daybook::app::internal::openapi
