#ifndef DAYBOOK_HTTP_INTERNAL_PROXY_H_
#define DAYBOOK_HTTP_INTERNAL_PROXY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace daybook::http::internal {

struct Proxy {
  std::string host;  // IPv6 without brackets
  std::uint16_t port = 0;
  std::string address;        // for messages
  std::string authorization;  // the header line Proxy-Authorization with its line end; "" = none
};

// The proxy that the environment names for this server; nullopt = none. `scheme` is "http" or "https".
// kInvalidArgument, naming the variable: its value is not an http URL.
absl::StatusOr<std::optional<Proxy>> FindProxy(const std::string& scheme, const std::string& host, std::uint16_t port);

}  // namespace daybook::http::internal

#endif  // DAYBOOK_HTTP_INTERNAL_PROXY_H_
