#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_DAMAGED_REPLICAS_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_DAMAGED_REPLICAS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/topics/internal/cluster/replica_folders.h"

namespace daybook::topics::internal {

// Verifies and replaces replicas that are closed.
//
// Thread safety: free functions.

// Ends the name of a verified folder that waits to replace a damaged replica.
inline constexpr const char* kReplacementSuffix = ".replacement";

// Records the time of a replacement, so that its alert survives a restart.
absl::Status NoteReplacementIn(const std::string& data_dir);
// Returns that time in seconds since 1970, or 0.
double LastReplacementIn(const std::string& data_dir);

// Reads all of a log. kDataLoss names the first fault.
absl::Status VerifyReplica(const std::string& folder);
// As cluster::InstanceCopyOptions::verify. Damaged read models are dropped, because the logs can rebuild them.
absl::Status VerifyInstanceCopy(const std::string& folder);

// For a start that has failed on damage: receives a replacement for each damaged replica, and returns their number.
absl::StatusOr<int> FetchReplacements(const ReplicaFoldersOptions& directory, const cluster::InstanceOptions& options,
                                      bus::Bus& bus);
// Puts the waiting replacements in place. Call it before the data directory is opened.
absl::Status AdoptReplacements(const ReplicaFoldersOptions& directory, const cluster::InstanceOptions& options);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_DAMAGED_REPLICAS_H_
