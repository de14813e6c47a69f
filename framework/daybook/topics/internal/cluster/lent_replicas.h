#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_LENT_REPLICAS_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_LENT_REPLICAS_H_

#include <vector>

#include "daybook/app/host.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/topics/internal/cluster/checkpoint_advance.h"

namespace daybook::topics::internal {

// Serves v1::BackupRequest until the host stops: it lends checkpoints of these logs to a peer that is being backed up.
// A checkpoint is removed a minute after its last request. Thread safety: as app::Host.
void LendReplicas(BackupSource instance, std::vector<store::OpenStore> stores, app::internal::PeerChannel& peers,
                  app::Host& host);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_LENT_REPLICAS_H_
