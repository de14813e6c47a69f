#ifndef DAYBOOK_CLUSTER_INTERNAL_LOG_SERVER_H_
#define DAYBOOK_CLUSTER_INTERNAL_LOG_SERVER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "daybook/base/clock.h"
#include "daybook/cluster/internal/hosted_partition.h"
#include "daybook/cluster/internal/moving_store.h"
#include "daybook/store/internal/history.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::cluster::internal {

// Serves this instance's replicas to the peers that lack them (peer_logs.h).
//
// Thread safety: Serve from any thread. The partitions, stores and clock outlive it.
struct LogServer {
  void Serve(const v1::LogQueries& request, v1::ReadAnswer& response) const;

  std::vector<HostedPartition*> partitions;
  std::vector<MovingStore*> stores;  // empty on an instance that keeps all partitions
  std::string build;
  const Clock* clock = nullptr;
  std::uint64_t session = store::internal::NewLogId();
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_LOG_SERVER_H_
