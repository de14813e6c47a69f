#ifndef DAYBOOK_TOPICS_INTERNAL_COMMAND_SERVICE_WATCH_H_
#define DAYBOOK_TOPICS_INTERNAL_COMMAND_SERVICE_WATCH_H_

#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/forwarding/command_links.h"

namespace daybook::topics::internal {

// Keeps asking the command service whether it takes commands, and logs when that changes.
//
// Thread safety: every method from any thread. The links outlive it.
class CommandServiceWatch {
 public:
  // Has asked once when it returns.
  CommandServiceWatch(forwarding::CommandLinks& links, std::string address);

  // OK, or the cause, for operators.
  absl::Status health() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  absl::Status Ask() const;
  void Update() ABSL_LOCKS_EXCLUDED(mu_);

  forwarding::CommandLinks& links_;
  const std::string address_;
  mutable absl::Mutex mu_;
  absl::Status health_ ABSL_GUARDED_BY(mu_);
  std::optional<daybook::internal::PeriodicTask> task_;  // starts after the first Update
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_COMMAND_SERVICE_WATCH_H_
