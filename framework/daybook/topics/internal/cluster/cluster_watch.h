#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_WATCH_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_WATCH_H_

#include <map>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/topics/internal/cluster/cluster_report.h"

namespace daybook::topics {

// Collects what an instance knows of its cluster, and remembers which instances have stopped responding.
//
// Thread safety: every method from any thread.
class ClusterWatch {
 public:
  // The instance outlives it.
  explicit ClusterWatch(const cluster::Instance& instance);

  // What operators are shown. Does not wait.
  ClusterView Look() const ABSL_LOCKS_EXCLUDED(mu_);
  void Stop() { task_.reset(); }

 private:
  void TrackLost() ABSL_LOCKS_EXCLUDED(mu_);

  const cluster::Instance& instance_;
  mutable absl::Mutex mu_;
  std::map<std::string, PeerReplicas> others_ ABSL_GUARDED_BY(mu_);  // what each answered last, by address
  std::map<std::string, Timestamp> lost_ ABSL_GUARDED_BY(mu_);
  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::topics

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_CLUSTER_WATCH_H_
