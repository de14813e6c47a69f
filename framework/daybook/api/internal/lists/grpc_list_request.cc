#include "daybook/api/internal/lists/grpc_list_request.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "daybook/api/internal/grpc_command.h"
#include "daybook/api/internal/lists/list_criteria.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/message_json.h"

namespace daybook::app::internal {
namespace {

std::string ListParameterOf(const google::protobuf::Descriptor& row, std::string name) {
  const std::size_t separator = name.rfind('_');
  if (separator == std::string::npos || row.FindFieldByName(name) != nullptr) return name;
  const std::string suffix = name.substr(separator + 1);
  if (std::ranges::count(kRangeOperators, suffix) > 0 || suffix == kNotEqualOperator || suffix == kEmptyOperator ||
      suffix == kPrefixOperator) {
    name[separator] = '.';
  }
  return name;
}

std::vector<std::string> ParameterValuesOf(const Message& request, const FieldDescriptor& field) {
  if (!field.is_repeated()) {
    std::string text = TextOf(request, field.name());
    if (text.empty()) return {};
    return {std::move(text)};
  }
  if (field.type() == FieldDescriptor::TYPE_STRING) return ExactValuesOf(request, field);
  // The JSON form of any other scalar has no comma, quote or bracket inside.
  std::string array;
  AppendJsonValue(request, field, array);
  return absl::StrSplit(array, absl::ByAnyChar("[\",]"), absl::SkipEmpty());
}

// A list that declares no sort or search ignores repeated fields that are not filters, as its clients may send them.
bool IsIgnoredField(const ListFields& list, const FieldDescriptor& field) {
  if (!field.is_repeated() || !list.orders.empty() || !list.searched.empty()) return false;
  const google::protobuf::Descriptor& row = *list.type->GetDescriptor();
  const std::string parameter = ListParameterOf(row, std::string(field.name()));
  return !TakesParameter(field) || row.FindFieldByName(parameter.substr(0, parameter.find('.'))) == nullptr;
}

}  // namespace

PageRequest PageRequestOf(const ViewRoute& route, const Message& request) {
  PageRequest asked;
  asked.prefix = route.KeyOf([&](std::string_view variable) { return TextOf(request, variable); });
  std::vector<const FieldDescriptor*> fields;
  request.GetReflection()->ListFields(request, &fields);
  for (const FieldDescriptor* const field : fields) {
    const std::string name(field->name());
    if (std::ranges::count(route.path.variables(), name) > 0 || IsIgnoredField(route.fields, *field)) continue;
    const bool is_grpc_only = ApiOf(*field).grpc_only();
    for (std::string& value : ParameterValuesOf(request, *field)) {
      if (name == "cursor" || (name == "page_token" && is_grpc_only)) {
        asked.cursor = std::move(value);
      } else if (name == "limit" || (name == "page_size" && is_grpc_only)) {
        if (!absl::SimpleAtoi(value, &asked.limit)) asked.limit = 0;  // refused with the others out of range
      } else if (!is_grpc_only && !route.part->filters) {
        asked.filters.emplace_back(ListParameterOf(*route.part->type->GetDescriptor(), name), std::move(value));
      }
    }
  }
  return asked;
}

}  // namespace daybook::app::internal
