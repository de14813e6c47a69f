#ifndef DAYBOOK_API_INTERNAL_LIVE_READS_H_
#define DAYBOOK_API_INTERNAL_LIVE_READS_H_

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/projection/internal/row_changes.h"

namespace daybook::app::internal {

// A request that waits until its response differs from the one that its caller has. Thread safety: any thread.
class LiveCall {
 public:
  virtual ~LiveCall() = default;

  // Reads again, and responds if the result differs or `is_last` is set. It may finish later, on another thread.
  virtual void Refresh(bool is_last) = 0;
  virtual bool HasResponded() const = 0;
  // Returns whether the caller has left.
  virtual bool IsAbandoned() const = 0;
};

// Keeps the waiting calls of a service, and refreshes those whose rows have changed.
//
// Thread safety: any thread. The engine and the parts outlive it.
// Invariants:
//   1. A call is refreshed after every write that concerns one of its subjects, but at most ten times per second.
//   2. All calls of a read model are refreshed within a second of a change that is not a write in this process: a
//      rebuild, another served version, parked events, a failure, or progress in another database.
//   3. Unless it has responded, a call gets a last refresh when its time is up, its caller has left, or End is called.
class LiveReads {
 public:
  using Subject = projection::internal::Subject;

  LiveReads(const ServiceParts& parts, Engine& engine);
  // Calls End.
  ~LiveReads();
  LiveReads(const LiveReads&) = delete;
  LiveReads& operator=(const LiveReads&) = delete;

  // Takes a call that has just read `model`. Its first refresh finds the changes since then. Fails with STOPPING.
  absl::Status Add(std::shared_ptr<LiveCall> call, const std::string& model, std::vector<Subject> subjects,
                   absl::Duration wait) ABSL_LOCKS_EXCLUDED(mu_);

  // Gives every call its last refresh, and refuses further ones. Call it from one thread.
  void End() ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Waiter;
  using Schedule = std::multimap<absl::Duration, std::unique_ptr<Waiter>>;
  // All times are monotonic.
  struct Waiter {
    std::shared_ptr<LiveCall> call;
    std::string model;  // its first version
    std::vector<Subject> subjects;
    absl::Duration read_at;
    absl::Duration ends_at;
    Schedule::iterator place = {};
  };
  struct WatchedModel {
    absl::flat_hash_map<Subject, absl::flat_hash_set<Waiter*>> waiters;
    std::string condition;  // as of the last check
  };

  void OnChanges(std::string_view version, std::span<const Subject> subjects) ABSL_LOCKS_EXCLUDED(mu_);
  void Work() ABSL_LOCKS_EXCLUDED(mu_);
  // Waits until a call or the periodic check is due. Returns the call, null for the check, or nullopt at the end.
  std::optional<Waiter*> AwaitNext() ABSL_LOCKS_EXCLUDED(mu_);
  void Refresh(Waiter& waiter) ABSL_LOCKS_EXCLUDED(mu_);
  void CheckModels() ABSL_LOCKS_EXCLUDED(mu_);
  void CheckCallers() ABSL_LOCKS_EXCLUDED(mu_);
  // Returns a text that changes with the state of the read model.
  std::string ConditionOf(const std::string& model) const;

  void Reschedule(Waiter& waiter, absl::Duration due) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Wake(const absl::flat_hash_set<Waiter*>& waiters) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::unique_ptr<Waiter> Remove(Waiter& waiter) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const ServiceParts& parts_;
  Engine& engine_;
  projection::internal::ChangeSignal& changes_;

  absl::Mutex mu_;
  absl::CondVar schedule_changed_;
  Schedule schedule_ ABSL_GUARDED_BY(mu_);  // only the thread removes from it
  std::map<std::string, WatchedModel> models_ ABSL_GUARDED_BY(mu_);
  absl::Duration next_check_ ABSL_GUARDED_BY(mu_);
  bool is_ending_ ABSL_GUARDED_BY(mu_) = false;

  std::jthread thread_;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_LIVE_READS_H_
