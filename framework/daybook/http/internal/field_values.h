#ifndef DAYBOOK_HTTP_INTERNAL_FIELD_VALUES_H_
#define DAYBOOK_HTTP_INTERNAL_FIELD_VALUES_H_

#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "daybook/base/strings.h"

namespace daybook::http::internal {

// Every value of a header, in order. The views live as long as `fields`, a Beast message.
template <class Fields>
std::vector<std::string_view> FieldValues(const Fields& fields, std::string_view name) {
  std::vector<std::string_view> values;
  // For the usual number of headers, comparing sizes is faster than Beast's tree, which folds case at every node.
  for (const auto& field : fields) {
    const std::string_view own(field.name_string().data(), field.name_string().size());
    if (own.size() != name.size() || (own != name && !absl::EqualsIgnoreCase(ToAbsl(own), ToAbsl(name)))) continue;
    values.emplace_back(field.value().data(), field.value().size());
  }
  return values;
}

// The members of a header that is a list, without the empty ones (RFC 9110 §5.6.1).
inline std::vector<std::string_view> ListMembers(const std::vector<std::string_view>& values) {
  std::vector<std::string_view> members;
  for (const std::string_view value : values) {
    for (const absl::string_view part : absl::StrSplit(ToAbsl(value), ',')) {
      const absl::string_view member = absl::StripAsciiWhitespace(part);
      if (!member.empty()) members.push_back(ToStd(member));
    }
  }
  return members;
}

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_FIELD_VALUES_H_
