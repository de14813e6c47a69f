#include "daybook/api/internal/lists/sort_order.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "daybook/base/strings.h"

namespace daybook::app::internal {

SortOrder ParseSortOrder(const google::protobuf::Descriptor& type, std::string_view text) {
  SortOrder order;
  for (absl::string_view name : absl::StrSplit(std::string(text), ',')) {
    name = absl::StripAsciiWhitespace(name);
    const bool is_descending = absl::ConsumePrefix(&name, "-");
    order.push_back({type.FindFieldByName(std::string(name)),
                     is_descending ? SortDirection::kDescending : SortDirection::kAscending});
  }
  return order;
}

std::string FormatSortOrder(const SortOrder& order) {
  std::string text;
  for (const SortField& one : order) {
    absl::StrAppend(&text, text.empty() ? "" : ",", one.direction == SortDirection::kDescending ? "-" : "",
                    one.field->name());
  }
  return text;
}

SortOrder Reversed(SortOrder order) {
  for (SortField& one : order) {
    one.direction = one.direction == SortDirection::kAscending ? SortDirection::kDescending : SortDirection::kAscending;
  }
  return order;
}

// No field's sort key is a prefix of another one, so the concatenation compares field by field.
std::string SortKeyOf(const Message& row, const SortOrder& order) {
  std::string key;
  for (const SortField& one : order) key += SortKeyOf(row, *one.field, one.direction);
  return key;
}

}  // namespace daybook::app::internal
