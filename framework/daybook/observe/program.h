#ifndef DAYBOOK_OBSERVE_PROGRAM_H_
#define DAYBOOK_OBSERVE_PROGRAM_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

// What the `main` of a program without an App needs besides its settings (base/config.h).
namespace daybook::observe {

// Applies --log_level, and checks the settings for traces and the shutdown. A program that calls it has these settings.
// kInvalidArgument names a wrong one. Thread safety: before other threads.
absl::Status ApplyProgramSettings();

// SIGTERM and SIGINT as something that main can wait for.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto shutdown, ShutdownSignal::Install());
//   … start everything …
//   shutdown->Wait();
//   … drain, stop, close; return 0 …
//
// Thread safety: every method from any thread; the signal may arrive on any thread.
// Invariants:
//  1. The first signal is only noted. One that comes kOneAsking later or more ends the process as if nobody had asked:
//     an impatient operator wins. One that comes sooner is the same asking: whoever ends a process and then its group,
//     as timeout(1) does, sends two.
//  2. SIGPIPE is ignored from Install on: a closed peer is an error of the write, not the end. So is SIGHUP, unless
//     the program has its own handler.
//  3. At most one exists at a time; its destructor restores the earlier handlers.
class ShutdownSignal {
 public:
  static constexpr absl::Duration kOneAsking = absl::Milliseconds(500);

  // kFailedPrecondition: one exists; kInternal with the system's reason.
  static absl::StatusOr<std::unique_ptr<ShutdownSignal>> Install();
  ~ShutdownSignal();

  // Blocks until a signal or Raise.
  void Wait();
  // The same for at most `limit`: true if it came.
  bool WaitFor(absl::Duration limit);
  bool raised() { return WaitFor(absl::ZeroDuration()); }

  // Blocks for `delay`. One more signal ends this wait instead of the process. Call it after Wait, from one thread.
  void Linger(absl::Duration delay);

  // As if the signal had come: for a part of the program that cannot go on.
  void Raise();

 private:
  struct Impl;
  explicit ShutdownSignal(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_PROGRAM_H_
