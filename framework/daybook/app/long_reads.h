#ifndef DAYBOOK_APP_LONG_READS_H_
#define DAYBOOK_APP_LONG_READS_H_

#include <cstddef>
#include <deque>
#include <thread>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"

namespace daybook::app {

// Runs slow reads, such as searches, on a separate thread, so that they do not delay fast reads on the I/O threads.
//
//   LongReads searches;
//   searches.Run([responder = std::move(responder)](const absl::Status& admitted) mutable { … });
//
// Thread safety: every method from any thread.
class LongReads {
 public:
  static constexpr std::size_t kWaitingMaxDefault = 1024;

  // A queued read. It is called with OK when its turn comes.
  using Read = absl::AnyInvocable<void(const absl::Status& admitted)>;

  explicit LongReads(std::size_t waiting_max = kWaitingMaxDefault);
  // Calls End, and waits for the running read.
  ~LongReads();
  LongReads(const LongReads&) = delete;
  LongReads& operator=(const LongReads&) = delete;

  // Queues `read`. If `waiting_max` reads are already queued, calls it immediately with kUnavailable (reason
  // TOO_MANY_SEARCHES).
  void Run(Read read) ABSL_LOCKS_EXCLUDED(mu_);

  // Rejects all queued and future reads by calling them with kUnavailable (reason STOPPING).
  void End() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  void Work() ABSL_LOCKS_EXCLUDED(mu_);

  const std::size_t waiting_max_;
  absl::Mutex mu_;
  std::deque<Read> waiting_ ABSL_GUARDED_BY(mu_);
  bool ending_ ABSL_GUARDED_BY(mu_) = false;
  std::jthread thread_;
};

}  // namespace daybook::app

#endif  // DAYBOOK_APP_LONG_READS_H_
