#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_RELOCATE_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_RELOCATE_H_

#include "absl/status/status.h"
#include "daybook/app/app.h"
#include "daybook/topics/internal/cluster/uncut_replicas.h"

namespace daybook::topics::internal {

// Copies the logs of `settings.relocate_from` into the new directory of a single instance, with each stream in the
// partition that the program assigns to it. The source stays unchanged, and the logs appear only when they are
// complete.
// Thread safety: a free function. Fails like ImportIntoCluster.
absl::Status Relocate(const App& app, const app::Settings& settings, UncutReplicas uncut = UncutReplicas::kRefuse);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_RELOCATE_H_
