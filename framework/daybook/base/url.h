#ifndef DAYBOOK_BASE_URL_H_
#define DAYBOOK_BASE_URL_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace daybook {

// The parts of an http or https URL (RFC 3986).
//
//   DAYBOOK_ASSIGN_OR_RETURN(const HttpUrl url, ParseHttpUrl("https://screening.example?list=all"));
//   url.address();  // "screening.example:443"
//   url.target();   // "/?list=all"
//
// Thread safety: a value type.
struct HttpUrl {
  bool is_https = false;
  std::string host;        // in lower case; an IPv6 address keeps its brackets
  std::uint16_t port = 0;  // the scheme's default if the URL has none
  std::string path;        // "/" if the URL has none
  std::string query;       // with its "?"; "" = none

  std::string address() const { return host + ":" + std::to_string(port); }
  std::string target() const { return path + query; }
};

// Drops the fragment, and percent-encodes spaces and non-ASCII bytes in the path and the query. kInvalidArgument: the
// text is no such URL, or has a user name or password. The message never repeats the text, which may hold a secret.
absl::StatusOr<HttpUrl> ParseHttpUrl(std::string_view text);

}  // namespace daybook

#endif  // DAYBOOK_BASE_URL_H_
