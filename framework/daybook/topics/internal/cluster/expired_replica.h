#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_EXPIRED_REPLICA_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_EXPIRED_REPLICA_H_

#include <string>

#include "absl/status/status.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/instance_copy.h"
#include "daybook/topics/internal/cluster/journal_start.h"
#include "daybook/topics/internal/topic_copies.h"

// Replaces a replica that needs records which the journal's retention has deleted.
//
// Thread safety: free functions. Call them before the data directory is opened.
namespace daybook::topics::internal {

// Returns whether the journal has lost its beginning, so that no replica can be built from it alone.
bool HasExpiredRecords(const JournalPlan& plan);

// Copies another instance's data if the directory is new or too old. Old data moves to DATA_DIR/expired-replica-N,
// because nothing proves that the copy has all its events. A directory that is no replica of this journal is left for
// the engine to refuse. kFailedPrecondition (reason REPLICA_EXPIRED): no instance sent a copy, and nothing has changed.
absl::Status RefillExpiredReplica(cluster::InstanceCopyOptions options, const JournalPlan& plan, bus::Bus& bus);

// For an instance with --copies: moves only the partitions that are too old to such a folder. It gets the ones that it
// needs from its peers while it runs.
absl::Status SetExpiredPartitionsAside(const std::string& data_dir, const std::string& journal,
                                       const JournalPlan& plan);

// Lists the old data that has been moved aside, which no sweep reaches.
void AddExpiredReplicaCopies(const std::string& data_dir, DataCopies& copies);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_EXPIRED_REPLICA_H_
