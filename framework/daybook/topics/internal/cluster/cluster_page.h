#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_PAGE_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_PAGE_H_

#include <cstddef>
#include <functional>

#include "daybook/http/router.h"
#include "daybook/observe/metrics.h"
#include "daybook/topics/internal/cluster/cluster_report.h"

namespace daybook::topics {

// What the instance knows now. It is asked from any thread, for as long as there are pages and metrics.
using ClusterLook = std::function<ClusterView()>;

// The page /cluster of the admin address: whether all is well, which instance decides each partition, and how far the
// replica here is. Browsers get the console, everybody else JSON.
//
// Thread safety: free functions.
void AddClusterPage(ClusterLook look, http::Router& pages);
void ExposeCluster(ClusterLook look, std::size_t partitions, observe::Metrics& metrics);

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_PAGE_H_
