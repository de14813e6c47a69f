#ifndef DAYBOOK_TOOL_INSTALLATION_H_
#define DAYBOOK_TOOL_INSTALLATION_H_

#include <filesystem>
#include <string>
#include <vector>

namespace daybook::tool {

// Where a service's data is. A copy of the data looks like a restart of the service, so backups compare this too. It
// has only facts that outlast a reboot and a new container. Empty members are unknown.
//
// Thread safety: a value type.
struct Installation {
  // `source` is the admin address or the directory, as the operator has named it.
  static Installation Of(const std::filesystem::path& data_dir, const std::string& source,
                         const std::filesystem::path& sysfs = "/sys");

  // Returns a clause that shows this to be another installation than `earlier`, or "".
  std::string DifferenceFrom(const Installation& earlier) const;

  std::string created_at = {};                       // the data directory's birth time, which no copy of files keeps
  std::string host = {};                             // the admin address's DNS name, such as that of a pod
  std::vector<std::string> hardware_addresses = {};  // of the network cards; a cloned machine gets new ones
  std::vector<std::string> disks =
      {};  // the serial numbers of the data's disks; a volume from a snapshot gets a new one
};

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_INSTALLATION_H_
