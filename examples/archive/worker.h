#ifndef DAYBOOK_ARCHIVE_WORKER_H_
#define DAYBOOK_ARCHIVE_WORKER_H_

#include <functional>
#include <thread>
#include <utility>

#include "absl/synchronization/notification.h"

namespace archive {

// A thread that can wait for its own stop signal. Thread safety: one thread at a time.
class Worker {
 public:
  explicit Worker(std::function<void(const absl::Notification& stop)> run)
      : thread_(std::move(run), std::cref(stop_)) {}
  ~Worker() { Stop(); }

  void RequestStop() {
    if (!stop_.HasBeenNotified()) stop_.Notify();
  }
  void Stop() {
    RequestStop();
    if (thread_.joinable()) thread_.join();
  }

 private:
  absl::Notification stop_;
  std::jthread thread_;
};

}  // namespace archive

#endif  // DAYBOOK_ARCHIVE_WORKER_H_
