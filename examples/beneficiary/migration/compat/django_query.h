#ifndef BENEFICIARY_MIGRATION_COMPAT_DJANGO_QUERY_H_
#define BENEFICIARY_MIGRATION_COMPAT_DJANGO_QUERY_H_

#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "daybook/base/strings.h"
#include "daybook/http/query.h"

namespace beneficiary {

// Parses a query string as Django's QueryDict does. A malformed escape stands for itself, and escapes that are not
// UTF-8 become U+FFFD. If `raw` itself is not UTF-8, it is read as Latin-1. kInvalidArgument: too many parameters.
inline absl::StatusOr<daybook::http::Query> ParseDjangoQuery(std::string_view raw) {
  using daybook::http::Query;
  const auto decode = [is_latin1 = !daybook::IsValidUtf8(raw)](absl::string_view text) {
    std::string out;
    for (std::size_t i = 0; i < text.size(); ++i) {
      const char* const at = text.data() + i;
      auto byte = static_cast<unsigned char>(*at);
      if (unsigned char escaped = 0;
          byte == '%' && i + 2 < text.size() && std::from_chars(at + 1, at + 3, escaped, 16).ptr == at + 3) {
        byte = escaped;
        i += 2;
      } else if (byte == '+') {
        byte = ' ';
      } else if (is_latin1 && byte >= 0x80) {
        out.push_back(static_cast<char>(0xc0 | (byte >> 6)));
        byte = static_cast<unsigned char>(0x80 | (byte & 0x3f));
      }
      out.push_back(static_cast<char>(byte));
    }
    return daybook::IsValidUtf8(out) ? out : daybook::ReplaceInvalidUtf8(out);
  };
  Query::Items items;
  for (const absl::string_view piece : absl::StrSplit(daybook::ToAbsl(raw), '&', absl::SkipEmpty())) {
    if (items.size() == Query::kParametersMax) {
      return absl::InvalidArgumentError(absl::StrCat("query string: more than ", Query::kParametersMax, " parameters"));
    }
    const std::pair<absl::string_view, absl::string_view> parts = absl::StrSplit(piece, absl::MaxSplits('=', 1));
    items.emplace_back(decode(parts.first), decode(parts.second));
  }
  return Query(std::move(items));
}

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_COMPAT_DJANGO_QUERY_H_
