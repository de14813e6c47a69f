#ifndef DAYBOOK_CLUSTER_INTERNAL_MOVING_READERS_H_
#define DAYBOOK_CLUSTER_INTERNAL_MOVING_READERS_H_

#include <memory>

#include "daybook/cluster/internal/peer_logs.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::cluster::internal {

// Readers of a log whose replica can come and go. Neither keeps the replica from being removed between its calls.

// Reads at least up to the end that is known now.
std::unique_ptr<store::EventCursor> NewPeerCursor(std::shared_ptr<PeerLogs> logs, PartitionId partition, Position from);

// Reads the replica while there is one, and otherwise the leader's.
std::unique_ptr<store::Subscription> NewMovingSubscription(std::shared_ptr<PeerLogs> logs, PartitionId partition,
                                                           Position from, store::FeedFilter filter);

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_MOVING_READERS_H_
