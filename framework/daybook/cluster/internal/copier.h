#ifndef DAYBOOK_CLUSTER_INTERNAL_COPIER_H_
#define DAYBOOK_CLUSTER_INTERNAL_COPIER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/instance_copy.h"
#include "daybook/forwarding/internal/folder_copy.h"

namespace daybook::cluster::internal {

// Copies files from other instances: one partition's replica, or all stores for a new instance.
//
// Thread safety: free functions.

struct CopySources {
  std::vector<std::string> addresses;  // in the order in which to ask them
  std::vector<std::uint64_t> terms;    // identify the cluster, as in v1::LogName
};

// For an instance that has no peers yet. Returns those that the journal and its marker topic name.
absl::StatusOr<CopySources> FindCopySources(const InstanceCopyOptions& options, bus::Bus& bus);

// Is called before each piece is written. An error ends the copy.
using CopyProgress = std::function<absl::Status(std::uint64_t bytes_received, std::uint64_t bytes_total)>;

// Writes the peer's files into `folder`, and returns their size. The caller verifies and syncs them.
absl::StatusOr<std::uint64_t> CopyFiles(const forwarding::FolderCopyOptions& request, const std::string& folder,
                                        const CopyProgress& on_progress);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_COPIER_H_
