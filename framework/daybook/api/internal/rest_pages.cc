#include "daybook/api/internal/rest_pages.h"

#include <charconv>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/base/status.h"
#include "daybook/http/query.h"

namespace daybook::app::internal {

VariableValue ValuesOf(const http::Request& request) {
  return [&request](std::string_view variable) { return std::string(request.PathParam(variable)); };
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
