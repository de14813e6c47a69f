#include "daybook/api/internal/openapi.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/api/internal/openapi/histories.h"
#include "daybook/api/internal/openapi/schemas.h"
#include "daybook/api/internal/openapi/views.h"
#include "daybook/api/internal/openapi/writes.h"
#include "daybook/app/internal/access/access_rules.h"
#include "daybook/engine/internal/engine_core.h"
#include "daybook/http/types.h"

namespace daybook::app::internal {

namespace json = boost::json;

namespace {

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

// Such an operation is meant for --print_access. A client that is generated from it would not work.
bool HasOnlyAccess(const json::value& operation) {
  return operation.is_object() && operation.get_object().size() == 1 && operation.get_object().contains("x-access");
}

}  // namespace

absl::StatusOr<std::string> DescribeApi(const Api& api, const std::string& about, const std::string& version,
                                        const std::vector<std::string>& extension_paths) {
  openapi::Schemas schemas;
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
        if (item.key() == "x-schemas" && member.value().is_object()) {
          schemas.Add(member.key(), member.value().get_object());
        } else if (!HasOnlyAccess(member.value())) {
          at(item.key()).insert(member);
        }
      }
    }
  }
  for (const CommandRoute& route : api.commands) {
    const std::string method = absl::AsciiStrToLower(std::string(http::MethodName(route.part->method)));
    at(route.part->path)[method] =
        WithRequirements(openapi::DescribeCommand(route, schemas),
                         EngineCore::Of(api.engine).access().RequirementsOf(route.part->category, *route.part->type));
  }
  for (const auto& route : api.views) {
    at(route->part->path)["get"] = WithRequirements(openapi::DescribeView(*route, schemas), route->required);
  }
  for (const QueryRoute& route : api.queries) {
    at(route.part->path)["get"] = WithRequirements(openapi::DescribeQuery(route, schemas), route.rules->request);
  }
  for (const HistoryRoute& route : api.histories) {
    at(route.part->path)["get"] =
        WithRequirements(openapi::DescribeHistory(route, api.engine, schemas), route.required);
  }
  if (!api.commands.empty())
    paths[api.BatchPath()] = json::object{{"post", openapi::DescribeBatch(api.commands, schemas)}};
  at(api.OperationPath())["get"] = openapi::DescribeOperationLookup(api.OperationPath());
  return api.admission->WithSecurityScheme(
      json::serialize(json::object{{"openapi", "3.1.0"},
                                   {"info", json::object{{"title", about}, {"version", version}}},
                                   {"paths", std::move(paths)},
                                   {"components", json::object{{"schemas", schemas.Take()}}}}));
}

}  // namespace daybook::app::internal
