#ifndef DAYBOOK_HTTP_INTERNAL_REPEATED_TOKEN_H_
#define DAYBOOK_HTTP_INTERNAL_REPEATED_TOKEN_H_

#include <algorithm>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/fields.hpp>
#include <cstddef>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"

namespace daybook::http::internal {

// Spares the parser a bearer token that it has already accepted on this connection. Beast takes eight instructions per
// byte, which makes a token a tenth of a command's cost.
//
// Thread safety: belongs to one connection.
// Invariant: it removes only a whole header line from a complete head, so the other lines parse as they would with it.
class RepeatedToken {
 public:
  // Removes the known line from the head at the start of `buffer`, if it is there.
  void BeforeParsing(boost::beast::flat_buffer& buffer, std::size_t head_bytes_max) {
    if (line_.empty()) return;
    char* const begin = static_cast<char*>(buffer.data().data());
    const std::string_view text(begin, std::min(buffer.size(), head_bytes_max));
    const std::size_t end = text.find("\r\n\r\n");
    const std::size_t at = end == std::string_view::npos ? end : text.substr(0, end).find(line_);
    if (at == std::string_view::npos) return;
    const std::string_view after = text.substr(at + line_.size());
    if (!after.starts_with("\r\n") || after[2] == ' ' || after[2] == '\t') return;  // the value continues
    std::memmove(begin + line_.size(), begin, at);
    buffer.consume(line_.size());
    is_removed_ = true;
  }

  // Restores the removed line, or remembers a new one.
  void AfterParsing(boost::beast::http::fields& fields) {
    constexpr auto kField = boost::beast::http::field::authorization;
    if (std::exchange(is_removed_, false)) return fields.insert(kField, name_, value_);
    const auto found = fields.find(kField);
    if (found == fields.end() || !found->value().starts_with("Bearer ")) return;
    name_ = found->name_string();
    value_ = found->value();
    line_ = absl::StrCat("\r\n", name_, ": ", value_);
  }

 private:
  std::string name_;
  std::string value_;
  std::string line_;
  bool is_removed_ = false;
};

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_REPEATED_TOKEN_H_
