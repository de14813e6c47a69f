#ifndef DAYBOOK_PROJECTION_INTERNAL_PROGRESS_BOARD_H_
#define DAYBOOK_PROJECTION_INTERNAL_PROGRESS_BOARD_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/any_invocable.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/strong.h"
#include "daybook/projection/internal/packed_position.h"
#include "daybook/projection/internal/parked_events.h"
#include "daybook/projection/internal/row_changes.h"

namespace daybook::projection::internal {

// Where every projection stands, and who waits for it. A projection has a row for each partition, one after the other,
// and is known by the index of the first. A thread of its own releases waiters whose time is up, and sleeps until the
// next one is due.
//
// Thread safety: AddName before the first of the others; everything else from any thread. Handlers are called without
// the lock.
// Invariant: every handler given to WhenReached is called exactly once, at the latest by Stop.
class ProgressBoard {
 public:
  using Handler = absl::AnyInvocable<void(absl::Status)>;
  struct Row {
    std::string name;
    Position position;
    std::uint64_t events = 0;
    Position start_end;  // the log's end when the projection started
    bool started = false;
    Position began;             // where it stood when it started
    absl::Duration started_at;  // monotonic
    absl::Status error;
    const ParkedEvents* parked = nullptr;
    std::size_t log = 0;  // the partition's, from 0

    bool Parks(Position place) const { return parked->Has(Pack(log, place)); }
    bool CaughtUp() const { return started && error.ok() && position >= start_end; }
  };

  // Of partition `first` and those that follow it.
  ProgressBoard(const Clock& clock, PartitionId first, std::size_t partitions);
  ~ProgressBoard();

  // kAlreadyExists. The index is the projection's from now on.
  absl::StatusOr<std::size_t> AddName(std::string_view name);
  // What is parked counts as not reached. `parked` outlives the board's use.
  void SetParked(std::size_t index, const ParkedEvents& parked);
  std::vector<std::string> Names() const;
  // nullopt: no such name.
  std::optional<std::size_t> Find(std::string_view name) const;

  // The projection runs, perhaps again: it stands at `position`, and the log ends at `log_end`.
  void Started(std::size_t index, Position position, std::uint64_t events, Position log_end);
  // The position is committed.
  void Reached(std::size_t index, Position position, std::uint64_t events);
  // The projection has stopped for good.
  void Failed(std::size_t index, absl::Status why);
  bool AnyFailed() const { return any_failed_.load(std::memory_order_acquire); }

  // Calls `change` and gives nothing if the projection `to` has come at least as far as the one that `from` gives;
  // neither moves meanwhile. Otherwise gives where that one is ahead.
  LogPlaces IfLevel(absl::FunctionRef<std::size_t()> from, std::size_t to, absl::FunctionRef<void()> change) const;

  void WhenReached(const std::vector<std::string>& names, const LogPlaces& places, absl::Duration timeout,
                   Handler done);
  // Whether somebody waits for this position, or one before it, of the row `index`.
  bool IsAwaited(std::size_t index, Position position) const;
  // The real time since WhenReached last named the projection `index`, whether or not it had to wait.
  absl::Duration TimeSinceAwaited(std::size_t index) const;
  // Blocks for `duration` of real time, or until somebody waits for the row `index`.
  void Pause(std::size_t index, absl::Duration duration);
  // Like Pause, for all rows of the projection `index`. Returns whether somebody waits.
  bool PauseUnlessAwaited(std::size_t index, absl::Duration duration);
  // Ends the current and all later pauses of the row `index`, until AllowPauses.
  void EndPauses(std::size_t index);
  void AllowPauses(std::size_t index);
  std::vector<Row> Rows() const;
  // Those of `names` that do not show the commands at `places`.
  std::vector<std::string> Pending(const std::vector<std::string>& names, const LogPlaces& places) const;

  ChangeSignal& changes() { return changes_; }

  // Answers every waiter, and every later one, with kCancelled, and ends the thread. Idempotent.
  void Stop();

 private:
  struct Waiter;
  using WaiterList = std::list<std::unique_ptr<Waiter>>;
  using ByPosition = std::multimap<Position, WaiterList::iterator>;
  using ByDeadline = std::multimap<absl::Duration, WaiterList::iterator>;
  struct Due {
    Handler handler;
    absl::Status status;
  };

  struct Pauses {
    absl::CondVar interrupted;
    absl::CondVar any_awaited;  // in a projection's first row
    bool have_ended = false;
    absl::Duration awaited_at = -absl::InfiniteDuration();  // monotonic; in a projection's first row
  };

  struct Waiter {
    Handler handler;
    std::vector<std::pair<std::size_t, ByPosition::iterator>> pending;  // rows that are not there yet
    ByDeadline::iterator deadline;                                      // by_deadline_.end(): none
  };

  static absl::Status StoppedError(const Row& row);
  static absl::Status ParkedError(const Row& row, Position position);
  // Takes the waiter out of every index; its handler is to be called with `status` once the lock is released.
  Due Release(WaiterList::iterator waiter, absl::Status status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void TakeReached(std::size_t index, std::vector<Due>& due) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status PendingError(const Waiter& waiter) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // The row of the projection `index` for a partition; nullptr if the partition does not exist.
  const Row* RowOf(std::size_t index, PartitionId partition) const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // What can be answered without waiting; fills `pending` with the rows and positions to wait for otherwise.
  std::optional<absl::Status> AnswerAtOnce(const std::vector<std::string>& names, const LogPlaces& places,
                                           std::vector<std::pair<std::size_t, Position>>& pending) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void RunTimer();
  static void Call(std::vector<Due> due);

  const Clock& clock_;
  const PartitionId first_;
  const std::size_t partitions_;
  std::atomic<bool> any_failed_ = false;
  ChangeSignal changes_;

  mutable absl::Mutex mu_;
  absl::CondVar timer_changed_;
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::vector<Row> rows_ ABSL_GUARDED_BY(mu_);
  StringMap<std::size_t> index_ ABSL_GUARDED_BY(mu_);
  WaiterList waiters_ ABSL_GUARDED_BY(mu_);
  std::vector<ByPosition> by_position_ ABSL_GUARDED_BY(mu_);  // by row
  std::deque<Pauses> pauses_ ABSL_GUARDED_BY(mu_);            // by row
  ByDeadline by_deadline_ ABSL_GUARDED_BY(mu_);

  std::jthread timer_;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PROGRESS_BOARD_H_
