#ifndef DAYBOOK_OBSERVE_INTERNAL_LONG_START_H_
#define DAYBOOK_OBSERVE_INTERNAL_LONG_START_H_

#include <thread>

#include "absl/synchronization/notification.h"
#include "absl/time/time.h"
#include "daybook/observe/program.h"

namespace daybook::observe {

// Lets a process end while it still starts. A start can take an hour: to copy the data of another instance, or to read
// a whole log. If the process is asked to end meanwhile, and the start is not over after kGrace, it ends at once, with
// the exit code 0. So a start writes only what can be cut off anywhere.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto shutdown, ShutdownSignal::Install());
//   std::optional<LongStart> start(*shutdown);
//   … start everything …
//   start.reset();
//   shutdown->Wait();
//
// Thread safety: one thread.
class LongStart {
 public:
  static constexpr absl::Duration kGrace = absl::Seconds(1);

  // The signal outlives it.
  explicit LongStart(ShutdownSignal& shutdown);
  // The start is over.
  ~LongStart();

 private:
  void Watch();

  ShutdownSignal& shutdown_;
  absl::Notification is_over_;
  std::jthread thread_;
};

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_INTERNAL_LONG_START_H_
