#include "daybook/cluster/internal/announced_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace daybook::cluster::internal {
namespace {

constexpr int kHighestPort = 65535;

bool IsIpv6(const std::string& host) {
  in6_addr parsed = {};
  const std::string without_zone = host.substr(0, host.find('%'));
  return inet_pton(AF_INET6, without_zone.c_str(), &parsed) == 1;
}

bool IsWildcard(const std::string& host) {
  // It covers the short forms of both IP versions, such as "0" and "::0".
  const absl::string_view unmapped = absl::StripPrefix(host, "::ffff:");
  return host == "*" || unmapped.find_first_not_of("0.:") == absl::string_view::npos;
}

bool IsHostName(const std::string& host) {
  return std::ranges::all_of(
      host, [](unsigned char c) { return absl::ascii_isalnum(c) || c == '.' || c == '-' || c == '_'; });
}

std::optional<AnnouncedAddress> SplitAddress(const std::string& text) {
  if (IsIpv6(text)) return AnnouncedAddress{text};  // as Kubernetes gives a pod's address
  AnnouncedAddress address;
  const std::size_t colon = text.ends_with(']') ? std::string::npos : text.rfind(':');
  if (colon != std::string::npos && !absl::SimpleAtoi(text.substr(colon + 1), &address.port)) return std::nullopt;
  if (address.port < 0 || address.port > kHighestPort) return std::nullopt;
  address.host = text.substr(0, colon);
  if (address.host.starts_with('[') && address.host.ends_with(']')) {
    address.host = address.host.substr(1, address.host.size() - 2);
  }
  return address;
}

}  // namespace

std::string AnnouncedAddress::ToString(int bound_port) const {
  return absl::StrCat(absl::StrContains(host, ':') ? "[" + host + "]" : host, ":", port == 0 ? bound_port : port);
}

absl::StatusOr<AnnouncedAddress> ChooseAnnouncedAddress(const std::string& bound, const std::string& advertised) {
  const std::string text(absl::StripAsciiWhitespace(advertised.empty() ? bound : advertised));
  const std::string setting =
      absl::StrCat(advertised.empty() ? "--cluster_address=" : "--cluster_advertised_address=", text);
  const std::optional<AnnouncedAddress> address = SplitAddress(text);
  if (address && IsWildcard(address->host)) {
    return absl::InvalidArgumentError(
        absl::StrCat(setting,
                     " is a wildcard, which other instances cannot connect to. Set --cluster_advertised_address to "
                     "this instance's host name or IP address"));
  }
  if (address && (IsHostName(address->host) || IsIpv6(address->host))) return *address;
  return absl::InvalidArgumentError(
      absl::StrCat(setting, " is not an address. Use the form host1:7000 or [fd00::1]:7000"));
}

}  // namespace daybook::cluster::internal
