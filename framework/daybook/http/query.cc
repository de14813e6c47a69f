#include "daybook/http/query.h"

#include <algorithm>
#include <boost/url/encode.hpp>
#include <boost/url/encoding_opts.hpp>
#include <boost/url/grammar/charset.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::http {
namespace {

enum class Plus { kLiteral, kSpace };

absl::StatusOr<std::string> DecodeEscapes(std::string_view text, Plus plus) {
  const bool is_literal = !text.contains('%') && (plus == Plus::kLiteral || !text.contains('+'));
  if (is_literal && !text.contains('\0') && IsValidUtf8(text)) return std::string(text);
  const auto encoded = boost::urls::make_pct_string_view(text);
  if (!encoded) {
    return absl::InvalidArgumentError(absl::StrCat("\"", ToAbsl(ReplaceInvalidUtf8(text)),
                                                   "\" has a '%' that is not followed by two hexadecimal digits"));
  }
  std::string out = encoded->decode(boost::urls::encoding_opts(/*space_as_plus=*/plus == Plus::kSpace));
  if (out.contains('\0') || !IsValidUtf8(out)) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", ToAbsl(ReplaceInvalidUtf8(text)), "\" is not UTF-8 without NUL after percent-decoding"));
  }
  return out;
}

}  // namespace

// boost::urls::parse_query would refuse characters that browsers and curl send unescaped, such as '|' and '{'.
absl::StatusOr<Query> Query::Parse(std::string_view raw) {
  Query query;
  while (!raw.empty()) {
    const std::string_view piece = raw.substr(0, raw.find('&'));
    raw.remove_prefix(std::min(raw.size(), piece.size() + 1));
    if (piece.empty()) continue;
    if (query.items_.size() == kParametersMax) {
      return absl::InvalidArgumentError(absl::StrCat("query string: more than ", kParametersMax, " parameters"));
    }
    const std::size_t equals = piece.find('=');
    absl::StatusOr<std::string> name = DecodeEscapes(piece.substr(0, equals), Plus::kSpace);
    if (!name.ok()) return Annotate(name.status(), "query string: name");
    absl::StatusOr<std::string> value =
        DecodeEscapes(equals == std::string_view::npos ? std::string_view() : piece.substr(equals + 1), Plus::kSpace);
    if (!value.ok()) return Annotate(value.status(), "query parameter " + *name);
    query.items_.emplace_back(*std::move(name), *std::move(value));
  }
  return query;
}

std::optional<std::string_view> Query::Last(std::string_view name) const {
  for (auto it = items_.rbegin(); it != items_.rend(); ++it) {
    if (it->first == name) return it->second;
  }
  return std::nullopt;
}

std::vector<std::string_view> Query::All(std::string_view name) const {
  std::vector<std::string_view> values;
  for (const auto& [item_name, value] : items_) {
    if (item_name == name) values.push_back(value);
  }
  return values;
}

absl::StatusOr<std::string> PercentDecode(std::string_view text) { return DecodeEscapes(text, Plus::kLiteral); }

std::string PercentEncode(std::string_view text) {
  const auto& plain = boost::urls::unreserved_chars;
  // Each write's response has an id in a URL, and most ids need no escape. This search is much cheaper.
  const char* const end = text.data() + text.size();
  if (boost::urls::grammar::find_if_not(text.data(), end, plain) == end) return std::string(text);
  return boost::urls::encode(text, plain);
}

}  // namespace daybook::http
