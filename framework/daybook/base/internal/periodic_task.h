#ifndef DAYBOOK_BASE_INTERNAL_PERIODIC_TASK_H_
#define DAYBOOK_BASE_INTERNAL_PERIODIC_TASK_H_

#include <thread>

#include "absl/functional/any_invocable.h"
#include "absl/time/time.h"

namespace daybook::internal {

// Runs a function repeatedly on its own thread. Declare it after the members that the function uses.
//
//   PeriodicTask poll_{absl::Seconds(1), [this] { Poll(); }};
//
// Thread safety: create and destroy it from any thread but its own.
// Invariant: each run, including the first, follows a pause of one interval, so runs never overlap or pile up.
class PeriodicTask {
 public:
  // Precondition (checked): the interval is positive.
  PeriodicTask(absl::Duration interval, absl::AnyInvocable<void()> run);
  // Waits for a run in progress, but not for the rest of a pause.
  ~PeriodicTask() = default;
  PeriodicTask(const PeriodicTask&) = delete;
  PeriodicTask& operator=(const PeriodicTask&) = delete;

 private:
  std::jthread thread_;
};

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_PERIODIC_TASK_H_
