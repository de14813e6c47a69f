#include "daybook/http/internal/proxy.h"

#include <arpa/inet.h>

#include <array>
#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "daybook/base/internal/environment.h"
#include "daybook/base/url.h"
#include "daybook/http/query.h"

namespace daybook::http::internal {
namespace {

using IpBytes = std::array<unsigned char, 16>;

std::string ProxyVariable(const std::string& name) {
  std::string value = daybook::internal::EnvironmentVariable(name);
  if (value.empty()) value = daybook::internal::EnvironmentVariable(absl::AsciiStrToUpper(name));
  return std::string(absl::StripAsciiWhitespace(value));
}

std::string WithoutBrackets(absl::string_view host) {
  return std::string(absl::StripSuffix(absl::StripPrefix(host, "["), "]"));
}

// An IPv4 address is mapped into IPv6.
std::optional<IpBytes> IpOf(const std::string& text) {
  IpBytes bytes{};
  const std::string mapped = absl::StrContains(text, ':') ? text : "::ffff:" + text;
  return inet_pton(AF_INET6, mapped.c_str(), bytes.data()) == 1 ? std::optional(bytes) : std::nullopt;
}

// An entry of no_proxy is "*", a domain, an IP address or a CIDR range, optionally with a port.
bool MatchesNoProxy(absl::string_view entry, const std::string& host, std::uint16_t port) {
  if (!IpOf(std::string(entry))) absl::ConsumeSuffix(&entry, absl::StrCat(":", port));
  if (entry == "*") return true;
  const std::optional<IpBytes> ip = IpOf(host);
  if (!ip) {
    const absl::string_view domain = absl::StripSuffix(absl::StripPrefix(absl::StripPrefix(entry, "*"), "."), ".");
    return absl::EndsWithIgnoreCase(absl::StrCat(".", absl::StripSuffix(host, ".")), absl::StrCat(".", domain));
  }
  const std::pair<std::string, std::string> range = absl::StrSplit(entry, '/');
  const std::optional<IpBytes> first = IpOf(WithoutBrackets(range.first));
  const std::size_t width = absl::StrContains(range.first, ':') ? 128 : 32;
  std::size_t prefix = width;
  if (!first || (!range.second.empty() && !absl::SimpleAtoi(range.second, &prefix)) || prefix > width) return false;
  for (std::size_t bit = 0; bit < 128 - width + prefix; ++bit) {
    if ((((*ip)[bit / 8] ^ (*first)[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
  }
  return true;
}

}  // namespace

absl::StatusOr<std::optional<Proxy>> FindProxy(const std::string& scheme, const std::string& host, std::uint16_t port) {
  std::string text = ProxyVariable(scheme + "_proxy");
  if (text.empty()) return std::optional<Proxy>();
  const std::string direct = "localhost,127.0.0.0/8,::1,0.0.0.0,::," + ProxyVariable("no_proxy");
  for (const absl::string_view entry : absl::StrSplit(direct, absl::ByAnyChar(", \t"), absl::SkipEmpty())) {
    if (MatchesNoProxy(entry, host, port)) return std::optional<Proxy>();
  }
  if (!absl::StrContains(text, "://")) text.insert(0, "http://");
  Proxy proxy;
  const std::size_t authority = text.find("://") + 3;
  if (const std::size_t at = text.rfind('@'); at != std::string::npos && at >= authority) {
    const std::string given = text.substr(authority, at - authority);
    const std::string user = PercentDecode(given).value_or(given) + (absl::StrContains(given, ':') ? "" : ":");
    proxy.authorization = absl::StrCat("Proxy-Authorization: Basic ", absl::Base64Escape(user), "\r\n");
    text.erase(authority, at + 1 - authority);
  }
  const absl::StatusOr<HttpUrl> url = ParseHttpUrl(text);
  if (!url.ok() || url->is_https) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the variable ", scheme, "_proxy must be like http://proxy.example:3128; SOCKS and https are not supported"));
  }
  proxy.host = WithoutBrackets(url->host);
  proxy.port = url->port;
  proxy.address = url->address();
  return std::optional(std::move(proxy));
}

}  // namespace daybook::http::internal
