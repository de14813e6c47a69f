#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_CALL_LIMITER_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_CALL_LIMITER_H_

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "daybook/process/call.h"

namespace daybook::process::internal {

// Calls to the outside while they are in flight: how many there may be, and for how long. It remembers nothing over a
// restart; the to-do list does.
//
// Thread safety: every method from any thread.
class CallLimiter {
 public:
  // `on_room` is called when a full destination accepts calls again.
  explicit CallLimiter(std::function<void()> on_room);
  ~CallLimiter();

  // Whoever carries out the calls to this name; it replaces the one before.
  void Add(std::string_view to, CallOptions options, CallHandler handler);

  // Notes that the service has started, so that a missing handler is probably a mistake.
  void NoteComplete() { is_complete_ = true; }
  bool is_complete() const { return is_complete_; }

  std::vector<std::string> Names() const;
  bool Knows(std::string_view to) const;
  // How many more calls may be in flight to this name and destination.
  std::size_t RoomOf(std::string_view to, std::string_view destination) const;
  // The defaults, if nobody carries out these calls.
  CallOptions OptionsOf(std::string_view to) const;

  // Makes the call. `done` is called once: with the first answer, or with kDeadlineExceeded after the time limit; not
  // after Stop. Precondition: there is room. `cause` is the traceparent of its span's parent, or "".
  void Start(std::string_view to, const std::string& destination, OutsideCall call, const std::string& cause,
             absl::Duration now, AnswerHandler done);

  // Ends the calls whose time is over.
  void EndLate(absl::Duration now);

  // Forgets what is in flight, and waits for answers that are just being taken. Idempotent.
  void Stop();

 private:
  struct State;
  std::atomic<bool> is_complete_ = false;
  std::shared_ptr<State> state_;  // handlers have it too: they may answer after this object is gone
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_CALL_LIMITER_H_
