#ifndef DAYBOOK_ENGINE_INTERNAL_TICKER_H_
#define DAYBOOK_ENGINE_INTERNAL_TICKER_H_

#include <atomic>
#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/schedule.h"

namespace daybook::app::internal {

struct NamedSchedule {
  std::string name;
  Schedule schedule;
  Missed missed;
};

// Sends the ticks of one schedule while this instance leads its partition. On other replicas, it only watches them.
//
// Thread safety: Poll from one thread, the rest from any. Stop the engine before destroying it.
// Invariant: at most one command is in flight. It continues the stored stream, or fails on the expected revision.
class Ticker {
 public:
  Ticker(NamedSchedule declared, Engine& engine);

  // Sends the ticks that are due, without waiting for the outcome.
  void Poll() ABSL_LOCKS_EXCLUDED(mu_);

  // Returns for how long the next tick has been due.
  absl::Duration Lag() const ABSL_LOCKS_EXCLUDED(mu_);
  // Returns why the schedule is stalled, or "".
  std::string Problem() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  // Where the stream ends.
  struct End {
    absl::Time time;  // in its last event
    absl::Time next_due;
  };

  absl::Time Now() const { return ToAbslTime(engine_.partition().options().clock->Now()); }
  absl::Status Advance() ABSL_LOCKS_EXCLUDED(mu_);
  absl::StatusOr<End> EndAt(store::EventStore& log, Revision revision) const;
  End EndAfter(absl::Time time, std::optional<absl::CivilDay> ticked) const;
  void Send(Revision revision, absl::Time next_due) ABSL_LOCKS_EXCLUDED(mu_);

  const NamedSchedule declared_;
  Engine& engine_;
  const StreamId stream_;
  const absl::Time started_;

  std::atomic<bool> is_sending_ = false;

  mutable absl::Mutex mu_;
  std::optional<End> last_ ABSL_GUARDED_BY(mu_);  // nullopt while it is not watched here
  absl::Status error_ ABSL_GUARDED_BY(mu_);       // the last one since the stream has advanced
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_TICKER_H_
