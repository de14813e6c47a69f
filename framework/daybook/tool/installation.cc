#include "daybook/tool/installation.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/url/host_type.hpp>
#include <boost/url/parse.hpp>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/files.h"

namespace daybook::tool {
namespace {

std::string BirthTimeOf(const std::filesystem::path& directory) {
  struct statx found = {};
  if (statx(AT_FDCWD, directory.c_str(), 0, STATX_BTIME, &found) != 0 || (found.stx_mask & STATX_BTIME) == 0) return "";
  return FormatTimestamp(
      FromAbslTime(absl::FromUnixSeconds(found.stx_btime.tv_sec) + absl::Nanoseconds(found.stx_btime.tv_nsec)));
}

// A container's IP address changes with each start, and every machine is localhost.
std::string DnsNameOf(const std::string& source) {
  if (!IsAdminAddress(source)) return "";
  const std::string text = source.contains("://") ? source : "http://" + source;
  const auto url = boost::urls::parse_uri(text);
  if (!url || url->host_type() != boost::urls::host_type::name) return "";
  const std::string name = absl::AsciiStrToLower(std::string(url->encoded_host()));
  return name == "localhost" ? "" : name;
}

// Leaves out virtual interfaces, such as a container's, and addresses that software has assigned.
std::vector<std::string> HardwareAddressesIn(const std::filesystem::path& interfaces) {
  std::vector<std::string> addresses;
  std::error_code unknown;
  for (const auto& entry : std::filesystem::directory_iterator(interfaces, unknown)) {
    const auto attribute = [&](const char* name) {
      return std::string(absl::StripAsciiWhitespace(ReadFile(entry.path() / name).value_or("")));
    };
    if (!std::filesystem::exists(entry.path() / "device", unknown) || attribute("addr_assign_type") != "0") continue;
    if (std::string address = attribute("address"); !address.empty()) addresses.push_back(std::move(address));
  }
  std::ranges::sort(addresses);
  return addresses;
}

}  // namespace

Installation Installation::Of(const std::filesystem::path& data_dir, const std::string& source,
                              const std::filesystem::path& interfaces) {
  return {.created_at = BirthTimeOf(data_dir),
          .host = DnsNameOf(source),
          .hardware_addresses = HardwareAddressesIn(interfaces)};
}

std::string Installation::DifferenceFrom(const Installation& earlier) const {
  const auto differ = [](const std::string& one, const std::string& other) {
    return !one.empty() && !other.empty() && one != other;
  };
  if (differ(created_at, earlier.created_at)) {
    return absl::StrCat("its data directory was created at ", created_at, " instead of ", earlier.created_at);
  }
  if (differ(host, earlier.host)) return absl::StrCat("its host is ", host, " instead of ", earlier.host);
  // A machine can gain or lose a card.
  if (hardware_addresses.empty() || earlier.hardware_addresses.empty() ||
      std::ranges::find_first_of(hardware_addresses, earlier.hardware_addresses) != hardware_addresses.end()) {
    return "";
  }
  return absl::StrCat("its machine has the hardware address ", hardware_addresses.front(), " instead of ",
                      earlier.hardware_addresses.front());
}

}  // namespace daybook::tool
