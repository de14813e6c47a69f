#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_INLINE_STEPS_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_INLINE_STEPS_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/runner/step_chain.h"
#include "daybook/process/internal/upcast_input.h"
#include "daybook/projection/read_model.h"
#include "daybook/runtime/partition.h"

namespace daybook::process::internal {

// Runs the steps of one process manager in the commit of the event that triggers them (step_chain.h). It defers what it
// cannot handle to the runner, which finds it in the to-do list.
//
// A process instance only remembers the position of its last input. An inline step that overtook a deferred input would
// therefore lose that input.
//
// Thread safety: every method from any thread.
// Invariants:
//   1. An input is handled inline only if its instance has handled all earlier inputs from the same partition.
//   2. Each partition has a set of the instances with deferred inputs. The set is incomplete up to a position, the
//      barrier: after a start, a failover, an overflow, or an event that could not be routed.
//   3. While there is a barrier, every input is deferred. Only the stored to-do list can lift it.
class InlineSteps {
 public:
  // `share` is the fraction of inputs that may be handled inline. Returns null if none can be.
  static std::shared_ptr<InlineSteps> New(ChainSetup setup, double share, const UpcastersByCategory& upcasters);
  // Begins to handle events, in each term of each partition.
  static void Start(const std::shared_ptr<InlineSteps>& steps, runtime::Partition& partition);

  // Lifts the barriers that `list` has reached. It reflects the logs at least up to `stored`.
  void LiftBarriers(const projection::ReadModel& list, const LogPlaces& stored);
  // Waits for a running chain, and starts no more. The pointers of the setup may then dangle.
  void Stop();

 private:
  class Listener;

  InlineSteps(ChainSetup setup, double share, std::vector<std::string> old_types);

  void Listen(runtime::Partition& deciding) ABSL_LOCKS_EXCLUDED(mu_);
  std::vector<std::shared_ptr<Listener>> Listeners() ABSL_LOCKS_EXCLUDED(mu_);

  const ChainSetup setup_;
  const double share_;
  const std::vector<std::string> old_types_;  // the event types that have an upcaster

  absl::Mutex mu_;
  std::vector<std::weak_ptr<Listener>> listeners_ ABSL_GUARDED_BY(mu_);  // each ends with its term
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_INLINE_STEPS_H_
