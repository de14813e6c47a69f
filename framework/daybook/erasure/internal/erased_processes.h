#ifndef DAYBOOK_ERASURE_INTERNAL_ERASED_PROCESSES_H_
#define DAYBOOK_ERASURE_INTERNAL_ERASED_PROCESSES_H_

#include <atomic>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <stop_token>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/erasure/internal/erased_calls.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/exposures.h"
#include "daybook/erasure/internal/hidden_events.h"
#include "daybook/erasure/internal/peers/noted_exposures.h"

namespace daybook::erasure::internal {

// Carries erasures to the process instances that got the erased events. It sends each saga a ProcessErasure.
//
// Nothing is stored: after a restart, the pending erasures are added again, and the instances' events show what is
// left to do. Thread safety: Add and Advance each from one thread at a time, and IsStale from any thread.
// Invariants:
//   1. All events of an instance are hidden from Add until it is known which of them hold erased values.
//   2. A saga makes no call until it has taken the erasure, and any other instance until it has handled its inputs.
//   3. After that, such an instance's calls that carry erased values fail with DATA_ERASED, and are not made.
class ErasedProcesses {
 public:
  // The logs are by partition. All arguments outlive it.
  ErasedProcesses(app::Engine& engine, const Rules& rules, const std::vector<store::EventStore*>& logs,
                  HiddenEvents& hidden, NotedExposures& noted)
      : engine_(engine), rules_(rules), logs_(logs), hidden_(hidden), noted_(noted), finder_(rules, logs) {}

  // After an error, nothing was added. kUnavailable: the stream is on an instance that does not respond.
  absl::Status Add(const ErasureNote& erasure) ABSL_LOCKS_EXCLUDED(mu_);
  // Like Add, for these exposures and the noted ones. It does not read the log, so any thread may call it.
  absl::Status AddKnown(const ErasureNote& erasure, Exposures exposures) ABSL_LOCKS_EXCLUDED(mu_);
  // Looks at the instances that are due, and sends their commands. It does not wait for outcomes.
  void Advance(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  // Returns whether a call may carry erased values, because an erasure has cancelled it or may be about to.
  bool IsStale(const StreamId& instance, std::string_view call_id) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Task {
    StreamId instance;
    Exposure exposure;
    ErasureNote erasure;
    absl::Duration added_at;  // monotonic
    absl::Duration due_at;
    bool holds_calls = true;
  };
  // Shared with the handlers of the commands, which may outlive this object.
  struct Commands {
    void Finish(const StreamId& instance, const absl::Status& result);

    std::atomic<int> in_flight = 0;
    std::atomic<bool> is_failing = false;
  };

  // Returns whether the task is finished.
  bool Attempt(Task& task);
  void ReleaseCalls(Task& task) ABSL_LOCKS_EXCLUDED(mu_);
  // Fails the pending calls with erased values from before `boundary`, and lets the other calls pass. Returns whether
  // there were none to fail.
  absl::StatusOr<bool> FailErasedCalls(Task& task, Revision boundary) ABSL_LOCKS_EXCLUDED(mu_);
  void SendErasure(const Task& task);
  // In a cluster, only the leader of the instance's partition sends the command.
  void Send(const StreamId& instance, const google::protobuf::Message& message);

  app::Engine& engine_;
  const Rules& rules_;
  const std::vector<store::EventStore*> logs_;
  HiddenEvents& hidden_;
  NotedExposures& noted_;
  const std::shared_ptr<Commands> commands_ = std::make_shared<Commands>();
  ExposureFinder finder_;  // only Add uses it
  std::list<Task> tasks_;  // only Advance uses them

  mutable absl::Mutex mu_;
  std::list<Task> added_ ABSL_GUARDED_BY(mu_);
  std::multiset<StreamId> held_ ABSL_GUARDED_BY(mu_);  // the instance of each task that holds calls
  // By instance, for the unfinished tasks that hold only the calls with erased values.
  std::map<StreamId, std::map<const Task*, ErasedCalls>> guards_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_ERASED_PROCESSES_H_
