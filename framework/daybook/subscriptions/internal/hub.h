#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_HUB_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_HUB_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/observe/metrics.h"
#include "daybook/subscriptions/internal/scheduler.h"

namespace daybook::app {
class Engine;
}  // namespace daybook::app

namespace daybook::subscriptions::internal {

// What the subscribers of a running service share.
//
// Thread safety: every method from any thread. The engine and the metrics outlive it.
class Hub {
 public:
  Hub(app::Engine& engine, observe::Metrics& metrics, const Presenter& present);

  // Validates a request. Errors: BAD_PARAMETER, INSTANCE_ISOLATED and LOG_REPLACED.
  absl::StatusOr<PageReader> NewReader(const v1::FollowRequest& request);
  Scheduler& scheduler() { return scheduler_; }
  void Stop() { scheduler_.Stop(); }

 private:
  using Name = std::pair<std::string, std::string>;  // with the slice
  struct Lag {
    std::shared_ptr<Progress> progress;
    observe::Metrics::CallbackId metric = {};
    std::uint64_t last_used = 0;
  };

  // The metric stays after the subscriber has gone, so that its lag grows, until the name is evicted.
  std::shared_ptr<Progress> Track(const Name& name) ABSL_LOCKS_EXCLUDED(mu_);

  const std::vector<runtime::Partition*> partitions_;
  const app::internal::PeerChannel* const cluster_;  // may be null
  std::vector<store::EventStore*> logs_;             // by partition, without erased values
  observe::Metrics& metrics_;
  const Catalog catalog_;
  StateCache states_;
  absl::Mutex mu_;
  std::map<Name, Lag> lags_ ABSL_GUARDED_BY(mu_);
  std::uint64_t uses_ ABSL_GUARDED_BY(mu_) = 0;
  Scheduler scheduler_;                                            // its threads use the members above
  std::optional<daybook::internal::PeriodicTask> isolation_poll_;  // in a cluster
};

// The checks that gRPC and HTTP have in common.
struct Entrance {
  // As Hub::NewReader, and ROLE_REQUIRED, CLIENT_NOT_ALLOWED or the error in `hub`.
  absl::StatusOr<PageReader> NewReader(const app::Caller& caller, const v1::FollowRequest& request) const;

  absl::StatusOr<Hub*> hub;  // or why this instance serves no subscriptions
  std::shared_ptr<app::Admission> admission;
  std::vector<std::string> roles;  // a subscriber needs all of them
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_HUB_H_
