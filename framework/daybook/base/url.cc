#include "daybook/base/url.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "daybook/base/hash.h"
#include "daybook/base/strings.h"

namespace daybook {
namespace {

bool IsUrlHost(const std::string& host) {
  if (host.starts_with('[') && host.ends_with(']')) {
    const std::string number = host.substr(1, std::min(host.find('%'), host.size() - 1) - 1);  // without a zone
    in6_addr ignored{};
    return inet_pton(AF_INET6, number.c_str(), &ignored) == 1;
  }
  return !host.empty() && host.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-._") == std::string::npos;
}

std::string EncodedForRequestLine(std::string_view text) {
  std::string encoded;
  for (const char& c : text) {
    encoded += absl::ascii_isgraph(static_cast<unsigned char>(c)) ? std::string(1, c)
                                                                  : "%" + absl::AsciiStrToUpper(ToHex({&c, 1}));
  }
  return encoded;
}

}  // namespace

absl::StatusOr<HttpUrl> ParseHttpUrl(std::string_view text) {
  HttpUrl url;
  text = ToStd(absl::StripAsciiWhitespace(ToAbsl(text.substr(0, text.find('#')))));
  url.is_https = absl::StartsWithIgnoreCase(ToAbsl(text), "https://");
  if (!url.is_https && !absl::StartsWithIgnoreCase(ToAbsl(text), "http://")) {
    return absl::InvalidArgumentError("the URL must start with http:// or https://");
  }
  text.remove_prefix(text.find('/') + 2);
  const std::string_view authority = text.substr(0, text.find_first_of("/?"));
  if (authority.find('@') != std::string_view::npos) {
    return absl::InvalidArgumentError("the URL must not contain a user name or password");
  }
  const std::size_t colon = authority.ends_with(']') ? std::string_view::npos : authority.rfind(':');
  url.host = absl::AsciiStrToLower(ToAbsl(authority.substr(0, colon)));
  if (!IsUrlHost(url.host)) {
    return absl::InvalidArgumentError("the URL needs a host: an ASCII name, or an IP address (IPv6 in brackets)");
  }
  url.port = url.is_https ? 443 : 80;
  if (colon != std::string_view::npos && colon + 1 < authority.size()) {
    const char* const end = authority.data() + authority.size();
    const std::from_chars_result read = std::from_chars(authority.data() + colon + 1, end, url.port);
    if (read.ec != std::errc() || read.ptr != end || url.port == 0) {
      return absl::InvalidArgumentError("the URL's port must be 1 to 65535");
    }
  }
  text.remove_prefix(authority.size());
  const std::size_t query = std::min(text.find('?'), text.size());
  url.path = query == 0 ? "/" : EncodedForRequestLine(text.substr(0, query));
  url.query = EncodedForRequestLine(text.substr(query));
  return url;
}

}  // namespace daybook
