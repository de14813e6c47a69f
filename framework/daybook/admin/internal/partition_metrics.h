#ifndef DAYBOOK_ADMIN_INTERNAL_PARTITION_METRICS_H_
#define DAYBOOK_ADMIN_INTERNAL_PARTITION_METRICS_H_

#include "daybook/observe/metrics.h"
#include "daybook/runtime/partition.h"

namespace daybook::app {

// Shows what a partition has done, and where its log stands. The partition outlives the metrics' last Text(). `labels`
// tell it from others.
void ExposePartition(runtime::Partition& partition, observe::Metrics& metrics, const observe::Labels& labels = {});

}  // namespace daybook::app

#endif  // DAYBOOK_ADMIN_INTERNAL_PARTITION_METRICS_H_
