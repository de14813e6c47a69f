#ifndef DAYBOOK_OBSERVE_LAG_WATCH_H_
#define DAYBOOK_OBSERVE_LAG_WATCH_H_

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"

namespace daybook::observe {

// Notices that a reader has fallen behind. Under a steady stream there is always something unread, so a lag alone says
// nothing: a reader is behind if it takes long to reach the place that was the end.
//
//   host.health().AddCheck("follows", [&, watch = std::make_shared<LagWatch>("events")] {
//     return watch->Check(reader.position(), reader.end(), MonotonicNow());
//   });
//
// It must be asked again and again, as a host asks every check once a second.
// Thread safety: every method from any thread.
class LagWatch {
 public:
  static constexpr absl::Duration kPatience = absl::Seconds(10);

  // `what` waits, as the message calls it.
  explicit LagWatch(std::string what, absl::Duration patience = kPatience)
      : what_(std::move(what)), patience_(patience) {}

  // `reached`: how far the reader has come; `end`: how far it could be. Both only grow, until the reader is restarted.
  // kUnavailable with reason FALLEN_BEHIND: it has been behind for longer than the patience.
  absl::Status Check(std::uint64_t reached, std::uint64_t end, absl::Duration now);

 private:
  struct End {
    std::uint64_t count = 0;
    absl::Duration seen_at;
  };

  const std::string what_;
  const absl::Duration patience_;
  absl::Mutex mu_;
  std::deque<End> unreached_ ABSL_GUARDED_BY(mu_);  // the oldest first
};

}  // namespace daybook::observe

#endif  // DAYBOOK_OBSERVE_LAG_WATCH_H_
