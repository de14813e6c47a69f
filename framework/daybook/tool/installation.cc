#include "daybook/tool/installation.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"
#include "daybook/base/url.h"
#include "daybook/tool/admin_client.h"
#include "daybook/tool/files.h"

namespace daybook::tool {

namespace fs = std::filesystem;

namespace {

std::string ReadAttribute(const fs::path& file) {
  return ReplaceInvalidUtf8(ToStd(absl::StripAsciiWhitespace(ReadFile(file).value_or(""))));
}

// A container's IP address changes with each start, and every machine is localhost.
std::string DnsNameOf(const std::string& source) {
  if (!IsAdminAddress(source)) return "";
  std::string host = ParseHttpUrl(source.contains("://") ? source : "http://" + source).value_or(HttpUrl()).host;
  const bool is_address = host.starts_with('[') || host.find_first_not_of("0123456789.") == std::string::npos;
  if (is_address || host == "localhost") host.clear();
  return host;
}

// Leaves out virtual interfaces, such as a container's, and addresses that software has assigned.
std::vector<std::string> HardwareAddressesIn(const fs::path& interfaces) {
  std::vector<std::string> addresses;
  std::error_code unknown;
  for (const fs::path& interface : fs::directory_iterator(interfaces, unknown)) {
    if (!fs::exists(interface / "device", unknown) || ReadAttribute(interface / "addr_assign_type") != "0") continue;
    if (std::string address = ReadAttribute(interface / "address"); !address.empty())
      addresses.push_back(std::move(address));
  }
  std::ranges::sort(addresses);
  return addresses;
}

// Follows a partition, a logical volume or an array down to its disks. Containers see these files too.
void AddDisksOf(const fs::path& device, std::vector<std::string>& disks) {
  std::error_code unknown;
  const fs::path disk = fs::exists(device / "partition", unknown) ? device / ".." : device;
  for (const char* const name : {"wwid", "device/wwid", "serial"}) {  // NVMe, SCSI and virtio
    if (std::string serial = ReadAttribute(disk / name); !serial.empty()) disks.push_back(std::move(serial));
  }
  for (const fs::path& member : fs::directory_iterator(disk / "slaves", unknown)) AddDisksOf(member, disks);
}

bool Differ(const std::string& one, const std::string& other) { return !one.empty() && !other.empty() && one != other; }

// A machine can gain or lose a card, and an array a disk.
bool Differ(const std::vector<std::string>& one, const std::vector<std::string>& other) {
  return !one.empty() && !other.empty() && std::ranges::find_first_of(one, other) == one.end();
}

}  // namespace

Installation Installation::Of(const fs::path& data_dir, const std::string& source, const fs::path& sysfs) {
  Installation found = {.host = DnsNameOf(source), .hardware_addresses = HardwareAddressesIn(sysfs / "class/net")};
  struct statx directory = {};
  if (statx(AT_FDCWD, data_dir.c_str(), 0, STATX_BTIME, &directory) != 0) return found;
  if ((directory.stx_mask & STATX_BTIME) != 0) {
    found.created_at = FormatTimestamp(FromAbslTime(absl::FromUnixSeconds(directory.stx_btime.tv_sec) +
                                                    absl::Nanoseconds(directory.stx_btime.tv_nsec)));
  }
  AddDisksOf(sysfs / "dev/block" / absl::StrCat(directory.stx_dev_major, ":", directory.stx_dev_minor), found.disks);
  std::ranges::sort(found.disks);
  return found;
}

std::string Installation::DifferenceFrom(const Installation& earlier) const {
  if (Differ(created_at, earlier.created_at))
    return absl::StrCat("its data directory was created at ", created_at, " instead of ", earlier.created_at);
  if (Differ(disks, earlier.disks))
    return absl::StrCat("its disk is ", disks.front(), " instead of ", earlier.disks.front());
  if (Differ(host, earlier.host)) return absl::StrCat("its host is ", host, " instead of ", earlier.host);
  if (!Differ(hardware_addresses, earlier.hardware_addresses)) return "";
  return absl::StrCat("its machine has the hardware address ", hardware_addresses.front(), " instead of ",
                      earlier.hardware_addresses.front());
}

}  // namespace daybook::tool
