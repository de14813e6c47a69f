#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_REPLICA_FOLDERS_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_REPLICA_FOLDERS_H_

#include <cstddef>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/cluster/internal/movable_replica.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::topics {

struct ReplicaFoldersOptions {
  std::string data_dir;  // "" = in memory, for tests
  std::size_t partitions = 1;
  absl::Duration outcome_retention;
  std::size_t stream_directory_bytes_max = std::size_t{256} << 20;  // of all partitions together
};

// Opens the replica of a partition in the data directory of an instance, and creates it if it is not there. Errors as
// OpenRocksEventStore.
absl::StatusOr<std::unique_ptr<store::EventStore>> OpenReplicaStore(const ReplicaFoldersOptions& options,
                                                                    PartitionId partition);

// For an instance that holds only some partitions. A folder is renamed after it has arrived and before it is removed,
// so a replica is either complete or absent.
//
// Thread safety: as ReplicaFolders says.
cluster::ReplicaFolders ReplicaFoldersOf(const ReplicaFoldersOptions& options);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_REPLICA_FOLDERS_H_
