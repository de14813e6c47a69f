#ifndef DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_SETUP_H_
#define DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_SETUP_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/bus/internal/command_router.h"
#include "daybook/codec/upcasters.h"
#include "daybook/process/internal/outbox/outbox_process.h"
#include "daybook/process/internal/runner/call_limiter.h"
#include "daybook/process/internal/runner/failure_report.h"
#include "daybook/process/internal/runner/held_work.h"
#include "daybook/process/internal/runner/own_processes.h"
#include "daybook/process/internal/runner/process_progress.h"
#include "daybook/runtime/internal/state_copies.h"

namespace daybook::process::internal {

// What the lanes of one outbox use of their runner. It outlives them.
struct OutboxSetup {
  const OutboxCode code;
  const runtime::internal::AggregateOps& source;
  runtime::Partition& partition;
  const bus::CommandRouter& router;
  const ProcessRunner::CommandSender& send;  // null: the router
  const Clock& clock;
  const OwnProcesses& own;
  CallLimiter& limiter;
  FailureReport& report;
  ProcessProgress& progress;
  HeldWork& held;
  runtime::internal::StateCopies& copies;
  const std::shared_ptr<daybook::internal::Waker> waker;
  const ProcessRunner::Withholding is_withheld;
  // Logs that the work of the event at a place has failed, and shows it to operators until the handle is released.
  const std::function<void(HeldWork::Handle&, const LogPlace&, const ProcessFailure&, const absl::Status&)> hold;
  codec::Upcasters upcasters = {};  // of the source; constant once a lane exists

  // The work that all lanes have in memory.
  std::atomic<std::uint64_t> open_calls = 0;
  std::atomic<std::uint64_t> open_timers = 0;
  std::atomic<std::uint64_t> held_aggregates = 0;
};

// Identifies open work within a lane. Tickets rise with OutboxWork::cursor.
using Ticket = std::uint64_t;

// Brings the results of calls and commands to the runner's thread. Their handlers share it, because they may outlive
// the lane. Thread safety: every method from any thread.
template <class Key>
class ResultBox {
 public:
  using Results = std::vector<std::pair<Key, absl::Status>>;

  explicit ResultBox(std::shared_ptr<daybook::internal::Waker> waker) : waker_(std::move(waker)) {}

  void Put(Key key, absl::Status status) {
    PutWithoutWaking(std::move(key), std::move(status));
    waker_->Wake();
  }
  // For a result that can wait until the runner's next tick.
  void PutWithoutWaking(Key key, absl::Status status) {
    const absl::MutexLock lock(&mu_);
    results_.emplace_back(std::move(key), std::move(status));
  }
  Results Take() {
    const absl::MutexLock lock(&mu_);
    return std::exchange(results_, {});
  }

 private:
  const std::shared_ptr<daybook::internal::Waker> waker_;
  absl::Mutex mu_;
  Results results_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_OUTBOX_OUTBOX_SETUP_H_
