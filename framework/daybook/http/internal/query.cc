#include "daybook/http/internal/query.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/base/strings.h"

namespace daybook::http {
namespace {

enum class Plus { kLiteral, kSpace };

int HexValue(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  return -1;
}

// Decodes what can be decoded; false if a '%' was not followed by two digits (it is kept).
bool Unescape(std::string_view text, Plus plus, std::string& out) {
  bool well_formed = true;
  out.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '+' && plus == Plus::kSpace) {
      out.push_back(' ');
    } else if (c != '%') {
      out.push_back(c);
    } else if (i + 2 < text.size() && HexValue(text[i + 1]) >= 0 && HexValue(text[i + 2]) >= 0) {
      out.push_back(static_cast<char>(HexValue(text[i + 1]) << 4 | HexValue(text[i + 2])));
      i += 2;
    } else {
      well_formed = false;
      out.push_back(c);
    }
  }
  return well_formed;
}

absl::StatusOr<std::string> DecodeStrictly(std::string_view text, Plus plus) {
  std::string out;
  if (!Unescape(text, plus, out)) {
    return absl::InvalidArgumentError(absl::StrCat("\"", ToAbsl(ReplaceInvalidUtf8(text)),
                                                   "\" has a '%' that is not followed by two hexadecimal digits"));
  }
  if (out.find('\0') != std::string::npos || !IsValidUtf8(out)) {
    return absl::InvalidArgumentError(
        absl::StrCat("\"", ToAbsl(ReplaceInvalidUtf8(text)), "\" is not UTF-8 without NUL after percent-decoding"));
  }
  return out;
}

}  // namespace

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
    absl::StatusOr<std::string> name = DecodeStrictly(piece.substr(0, equals), Plus::kSpace);
    if (!name.ok()) return Annotate(name.status(), "query string: name");
    absl::StatusOr<std::string> value =
        DecodeStrictly(equals == std::string_view::npos ? std::string_view() : piece.substr(equals + 1), Plus::kSpace);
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

absl::StatusOr<std::string> PercentDecode(std::string_view text) { return DecodeStrictly(text, Plus::kLiteral); }

std::string PercentEncode(std::string_view text) {
  constexpr char kHex[] = "0123456789ABCDEF";
  const auto is_unreserved = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || c == '-' || c == '.' ||
           c == '_' || c == '~';
  };
  std::size_t plain = 0;
  while (plain < text.size() && is_unreserved(text[plain])) ++plain;
  std::string out(text.substr(0, plain));
  for (const char c : text.substr(plain)) {
    if (is_unreserved(c)) {
      out.push_back(c);
    } else {
      const auto byte = static_cast<unsigned char>(c);
      out.append({'%', kHex[byte >> 4], kHex[byte & 15]});
    }
  }
  return out;
}

}  // namespace daybook::http
