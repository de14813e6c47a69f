#ifndef DAYBOOK_SUBSCRIPTIONS_INTERNAL_SCHEDULER_H_
#define DAYBOOK_SUBSCRIPTIONS_INTERNAL_SCHEDULER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/subscriptions/internal/page_reader.h"

namespace daybook::subscriptions::internal {

// One gRPC stream or one HTTP request.
class Subscriber {
 public:
  // When to run again. A call of Scheduler::Wake ends any wait.
  struct Wait {
    absl::Duration until = absl::InfiniteDuration();  // on the monotonic clock
    bool for_events = false;                          // or until the log has an event that may match
  };

  explicit Subscriber(PageReader reader) : reader_(std::move(reader)) {}
  virtual ~Subscriber() = default;

  // Does a bounded amount of work, without blocking on the network. Returns nullopt once it has finished. If
  // `stopping` is not OK, it must finish promptly with that error.
  virtual std::optional<Wait> Run(const absl::Status& stopping) = 0;

  // Belongs to Run, and to the scheduler while the subscriber waits for events.
  PageReader& reader() { return reader_; }

 protected:
  // Returns the wait after a page that was not sent. It ends at `deadline` at the latest.
  static Wait WaitAfter(PageReader::End end, absl::Duration deadline);

 private:
  PageReader reader_;
};

// Runs all subscribers on two threads, or eight with --copies.
// One more thread per partition reads new events once, wakes the waiting
// subscribers that may want them, and advances the cursors of the others. It sleeps while nobody waits.
//
// Thread safety: every method from any thread, but Stop not from Subscriber::Run. The logs outlive it.
// Invariants:
//   1. A subscriber runs on one thread at a time, and runnable subscribers take turns.
//   2. A subscriber waits for events only if it is at the end of every log, so a watcher sees each later event.
class Scheduler {
 public:
  static constexpr std::size_t kSubscribersMax = 10'000;

  Scheduler(const Catalog& catalog, const std::vector<runtime::Partition*>& partitions);
  ~Scheduler() { Stop(); }
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // Runs the subscriber until it has finished. Errors: STOPPING and TOO_MANY_SUBSCRIBERS.
  absl::Status Add(std::shared_ptr<Subscriber> subscriber) ABSL_LOCKS_EXCLUDED(mu_);
  // Runs the subscriber again soon, even if it is running now. Does nothing if it has finished.
  void Wake(const Subscriber& subscriber) ABSL_LOCKS_EXCLUDED(mu_);
  // Ends all subscribers with this error, including new ones, until it is called with OK.
  void Refuse(const absl::Status& why) ABSL_LOCKS_EXCLUDED(mu_);
  // Refuses new subscribers, and returns when the others have finished. Idempotent.
  void Stop() ABSL_LOCKS_EXCLUDED(mu_);

  std::size_t size() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  enum class State : std::uint8_t { kQueued, kRunning, kRunningAndWoken, kWaiting };
  struct Task {
    std::shared_ptr<Subscriber> subscriber;
    State state = State::kQueued;
    absl::Duration until = {};  // while it waits
  };

  void Work() ABSL_LOCKS_EXCLUDED(mu_);
  // Blocks until a task is runnable. Returns null when the scheduler has stopped.
  Task* NextTask() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Park(Task& task, const Subscriber::Wait& wait) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void WakeTask(Task& task) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  void Watch(std::size_t partition, store::EventStore& log) ABSL_LOCKS_EXCLUDED(mu_);
  // Blocks until somebody waits for events, and returns the lowest position of those; nullopt when stopping.
  std::optional<Position> AwaitWatchers(std::size_t partition) ABSL_LOCKS_EXCLUDED(mu_);
  // Offers the events up to `last` to the subscribers that wait for events. If nobody wants them, it then waits for
  // `pause` at most.
  void Offer(std::size_t partition, Candidates& events, Position last, absl::Duration pause) ABSL_LOCKS_EXCLUDED(mu_);

  const Catalog& catalog_;

  mutable absl::Mutex mu_;
  absl::CondVar has_work_;
  absl::CondVar has_watchers_;
  absl::Status stopping_ ABSL_GUARDED_BY(mu_);
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);
  std::unordered_map<const Subscriber*, Task> tasks_ ABSL_GUARDED_BY(mu_);
  std::deque<Task*> queue_ ABSL_GUARDED_BY(mu_);
  std::set<std::pair<absl::Duration, Task*>> timers_ ABSL_GUARDED_BY(mu_);  // all waiting tasks
  absl::flat_hash_set<Task*> watching_ ABSL_GUARDED_BY(mu_);                // those that wait for events

  absl::Mutex join_mu_;
  std::vector<std::jthread> threads_ ABSL_GUARDED_BY(join_mu_);
};

}  // namespace daybook::subscriptions::internal

#endif  // DAYBOOK_SUBSCRIPTIONS_INTERNAL_SCHEDULER_H_
