#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_PROBES_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_PROBES_H_

#include <string>

#include "absl/status/status.h"
#include "daybook/app/host.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/topics/internal/cluster/cluster_report.h"

// Decides when an instance of a cluster waits, and when it ends.
//
// Thread safety: free functions. Call AwaitBrokers from the thread that starts the host.
namespace daybook::topics::internal {

// Blocks until a broker responds, and shows the cause in /readyz meanwhile. A wrong address cannot be told from an
// outage, so it waits too. kFailedPrecondition: authentication or the TLS handshake keeps being refused.
absl::Status AwaitBrokers(bus::Bus& bus, const std::string& brokers, app::Host& host);

// Returns the instance's error if a restart would cure it. The host itself handles a full disk.
absl::Status CheckNeedsRestart(const ClusterView& view);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_PROBES_H_
