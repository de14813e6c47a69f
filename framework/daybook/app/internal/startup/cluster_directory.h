#ifndef DAYBOOK_APP_INTERNAL_STARTUP_CLUSTER_DIRECTORY_H_
#define DAYBOOK_APP_INTERNAL_STARTUP_CLUSTER_DIRECTORY_H_

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/store/event_store.h"

// Keeps a program that runs alone from writing to the replica of a cluster.
//
//   DAYBOOK_ASSIGN_OR_RETURN(const auto folders, StandaloneLogsIn(data_dir, partitions));
//   …   // open the logs that exist
//   DAYBOOK_RETURN_IF_ERROR(CheckNotInCluster(data_dir, logs));
//
// Thread safety: free functions.
namespace daybook::app::internal {

// kFailedPrecondition (reason CLUSTER_DIRECTORY) if one of `logs` is a replica of a journal. `logs` has an entry for
// each partition; null ones are skipped. Call it before anything is written to them.
absl::Status CheckNotInCluster(const std::string& data_dir, std::span<const std::unique_ptr<store::EventStore>> logs);

// As EventLogsIn. If the number of partitions differs because the directory is a cluster's, it fails as
// CheckNotInCluster.
absl::StatusOr<std::vector<std::string>> StandaloneLogsIn(const std::string& data_dir, std::size_t partitions);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_STARTUP_CLUSTER_DIRECTORY_H_
