#ifndef DAYBOOK_FORWARDING_INTERNAL_REPLICA_READS_H_
#define DAYBOOK_FORWARDING_INTERNAL_REPLICA_READS_H_

#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::forwarding {

// Serves the reads of an instance that has no replica of a partition (remote_event_store.h).
//
// Thread safety: free functions. Errors as those of the store.
absl::Status ReadFromReplica(store::EventStore& copy, const v1::ReadRequest& question, v1::ReadAnswer& answer);
// Reads the next events for a query service, and waits briefly at the end of the log. kFailedPrecondition: the log does
// not have the caller's last event. kUnavailable: this replica may still get it.
absl::Status FetchEvents(runtime::Partition& partition, const v1::FetchRequest& request, v1::FetchResponse& response);
// Waits briefly until the replica has everything that any instance has committed. kUnavailable: it is still behind.
absl::Status AwaitReplication(runtime::Partition& partition);
// kUnavailable, PLACEMENT_DIFFERS: two programs assign a stream to different partitions.
absl::Status PlacementDiffers(std::string_view category);
// kUnavailable, NOT_OWNER: this instance has no replica of the partition.
absl::Status NoReplica(std::uint32_t partition);

}  // namespace daybook::forwarding

#endif  // DAYBOOK_FORWARDING_INTERNAL_REPLICA_READS_H_
