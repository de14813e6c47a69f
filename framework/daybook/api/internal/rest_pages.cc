#include "daybook/api/internal/rest_pages.h"

#include <algorithm>
#include <charconv>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/api/internal/lists/field_values.h"
#include "daybook/app/internal/json/api_fields.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace daybook::app::internal {

VariableValue ValuesOf(const http::Request& request) {
  return [&request](std::string_view variable) { return std::string(request.PathParam(variable)); };
}

absl::Status FillFromTarget(const PathTemplate& path, const http::Request& request,
                            std::initializer_list<std::string_view> ignored, Message& message) {
  const google::protobuf::Descriptor& type = *message.GetDescriptor();
  for (const std::string& name : path.variables()) {
    DAYBOOK_RETURN_IF_ERROR(SetFromParameter(*type.FindFieldByName(name), name, request.PathParam(name), message));
  }
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  for (const auto& [name, value] : query.items()) {
    if (std::ranges::contains(ignored, name)) continue;
    const FieldDescriptor* const field = FindRestField(type, name);
    if (field == nullptr || std::ranges::count(path.variables(), name) > 0) {
      return BadParameter(name, "there is no such parameter here.");
    }
    if (!field->is_repeated() && query.All(name).size() > 1)
      return BadParameter(name, "must not be given more than once.");
    if (value.empty()) continue;
    const auto* const oneof = field->containing_oneof();
    if (oneof != nullptr && message.GetReflection()->HasOneof(message, oneof)) {
      return BadParameter(name, absl::StrCat("give only one of the parameters for ", oneof->name(), "."));
    }
    DAYBOOK_RETURN_IF_ERROR(SetFromParameter(*field, name, value, message));
  }
  return absl::OkStatus();
}

absl::StatusOr<PageRequest> ReadPageRequest(RowKey prefix, const http::Request& request) {
  DAYBOOK_ASSIGN_OR_RETURN(const http::Query query, http::Query::Parse(request.raw_query()));
  PageRequest page;
  page.prefix = std::move(prefix);
  for (const auto& [name, value] : query.items()) {
    const bool is_paging = name == "cursor" || name == "limit";
    if (is_paging && query.All(name).size() > 1) return BadParameter(name, "must not be given more than once.");
    if (name == "cursor") {
      page.cursor = value;
    } else if (name == "limit") {
      const char* const last = value.data() + value.size();
      const auto [end, error] = std::from_chars(value.data(), last, page.limit);
      if (error != std::errc() || end != last) page.limit = 0;  // refused with the others out of range
    } else if (!value.empty()) {
      page.filters.emplace_back(name, value);
    }
  }
  return page;
}

std::string& JsonPage::NextItem() {
  if (json_.back() != '[') json_.push_back(',');
  return json_;
}

std::string JsonPage::Finish(const std::string& next_cursor, const std::optional<Total>& total) && {
  json_ += R"(],"next_cursor":)";
  if (next_cursor.empty()) {
    json_ += "null";
  } else {
    AppendJsonString(next_cursor, json_);
  }
  if (total) {
    absl::StrAppend(&json_, R"(,"total":)", total->rows, R"(,"total_is_exact":)", total->is_exact ? "true" : "false");
  }
  json_.push_back('}');
  return std::move(json_);
}

}  // namespace daybook::app::internal
