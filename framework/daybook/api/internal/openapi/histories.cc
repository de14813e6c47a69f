#include "daybook/api/internal/openapi/histories.h"

#include <algorithm>
#include <string>
#include <utility>

#include "daybook/api/internal/openapi/parts.h"
#include "daybook/engine/internal/engine_core.h"

namespace daybook::app::internal::openapi {
namespace {

json::object DateTimeSchema() { return {{"type", "string"}, {"format", "date-time"}}; }

// A generated client that ignores the discriminator tries each schema in turn, so `type` admits only one value.
json::object HistoryItemOf(const pb::Descriptor& event, Schemas& schemas) {
  const std::string_view name = event.full_name();
  json::array only_name;
  only_name.emplace_back(name);
  json::object properties = {{"revision", json::object{{"type", "integer"}}},
                             {"time", DateTimeSchema()},
                             {"recorded_time", DateTimeSchema()},
                             {"caller", json::object{{"type", "string"}}},
                             {"type", json::object{{"type", "string"}, {"enum", std::move(only_name)}}},
                             {"event", schemas.RefTo(event)}};
  json::array required;
  for (const auto& property : properties) required.emplace_back(property.key());
  return schemas.Add(std::string(name) + ".HistoryItem",
                     {{"type", "object"}, {"required", std::move(required)}, {"properties", std::move(properties)}});
}

json::object DescribeEventPages(const std::string& path, const AggregatePart& aggregate, Schemas& schemas) {
  json::array items;
  json::object mapping;
  for (const EventPart& event : aggregate.events) {
    json::object item = HistoryItemOf(*event.type->GetDescriptor(), schemas);
    mapping[std::string(event.type->GetTypeName())] = item.at("$ref");
    items.push_back(std::move(item));
  }
  json::object discriminator = {{"propertyName", "type"}, {"mapping", std::move(mapping)}};
  return DescribePages(path, "Maximum number of stored events per page.", json::array(),
                       {{"oneOf", std::move(items)}, {"discriminator", std::move(discriminator)}}, {});
}

json::object DescribeStateAt(const std::string& path, const AggregatePart& aggregate, Schemas& schemas) {
  json::array parameters = ReadParameters(PathTemplate(path));
  parameters.push_back(Parameter("at", "query", false,
                                 "Selects the state after the last event that was recorded by this time.",
                                 DateTimeSchema()));
  parameters.push_back(Parameter("revision", "query", false, "Selects the state after this event, instead of at.",
                                 {{"type", "integer"}, {"minimum", 1}}));
  json::object responses;
  responses["200"] = WithHeaders(Response("The state as it was. Without a parameter, it is the latest one.",
                                          schemas.RefTo(*aggregate.fold.empty->GetDescriptor())),
                                 {{"Revision", "The revision of the last event in the state.", "integer"},
                                  {"Recorded-Time", "When that event was recorded, in RFC 3339."}});
  return DescribeRead(path, std::move(parameters), std::move(responses));
}

}  // namespace

json::object DescribeHistory(const HistoryRoute& route, const Engine& engine, Schemas& schemas) {
  const AggregatePart& aggregate =
      *std::ranges::find(EngineCore::Of(engine).aggregates(), route.part->category, &AggregatePart::category);
  return route.part->kind == HistoryPart::Kind::kState ? DescribeStateAt(route.part->path, aggregate, schemas)
                                                       : DescribeEventPages(route.part->path, aggregate, schemas);
}

}  // namespace daybook::app::internal::openapi
