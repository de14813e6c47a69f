#ifndef DAYBOOK_TOOL_PEER_FILES_H_
#define DAYBOOK_TOOL_PEER_FILES_H_

#include <filesystem>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "daybook/tool/backup_list.h"

namespace daybook::tool {

// The files that a checkpoint of an instance with --copies lacks. The instance relays them from its peers.
struct PeerFiles {
  std::string address;  // the instance's --admin_address
  std::string target;   // of the requests
  std::filesystem::path checkpoint;
  std::vector<BackedUpFile> files = {};  // without checksums
  bool is_consistent = false;
};

// Makes a complete data directory in `into`, from these files and from links to the checkpoint. Tables that the backup
// `last` has are not transferred; it may be null. Returns the size of the other tables. Thread safety: a free function.
absl::StatusOr<std::uint64_t> GatherFiles(const PeerFiles& from, const FoundBackup* last,
                                          const std::filesystem::path& into);

}  // namespace daybook::tool

#endif  // DAYBOOK_TOOL_PEER_FILES_H_
