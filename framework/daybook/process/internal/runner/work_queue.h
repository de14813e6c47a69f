#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_WORK_QUEUE_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_WORK_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/timestamp.h"
#include "daybook/process/internal/runner/catch_up.h"
#include "daybook/process/internal/runner/deadline_timers.h"
#include "daybook/process/internal/runner/due_deadlines.h"
#include "daybook/process/internal/runner/list_front.h"
#include "daybook/process/internal/runner/list_news.h"
#include "daybook/process/internal/runner/own_processes.h"
#include "daybook/process/internal/saga/saga_inputs.h"
#include "daybook/process/internal/todo.h"
#include "daybook/projection/read_model.h"

namespace daybook::process::internal {

// What the processes of one kind that are this instance's own have to do next, from their to-do list. Each row is given
// once. The caller carries it out, and tries again if that fails.
//
//   work.Update();
//   while (std::optional<TodoRow> event = work.NextInput()) …
//
// Thread safety: one thread.
// Invariant: an instance that can have an input in a missing partition gets no input, and no deadline that follows
// events. These stay in the list, which is read again when a partition returns.
class WorkQueue {
 public:
  // `news` follows the list. `own` and `clock` outlive it.
  WorkQueue(std::string category, projection::ReadModel list, std::shared_ptr<ListNews> news, OwnProcesses& own,
            const Clock& clock, const StepCode& code);

  // Takes the news. False: nothing can be given yet, because the list does not show what was done for these processes.
  bool Update();
  // Grows when it starts again, for example after a take-over. It then gives all rows again, even those under way.
  int begun() const { return begun_; }
  // The stored list reflects the logs at least up to there. Partitions whose local rows it lacks are left out.
  LogPlaces StoredInFull() const;
  // The calls that were cancelled since the last time.
  std::vector<std::string> TakeCancelled() { return std::exchange(cancelled_, {}); }

  // The next event for a process, in the order in which they were recorded.
  std::optional<TodoRow> NextInput();
  std::optional<TodoRow> NextCommand();
  // The row of a deadline that has passed. A saga step's timeout follows the events that were stored before it was
  // noticed, because the step may be waiting for one of them. So does a deadline for which FollowsEvents is true.
  std::optional<TodoRow> NextDeadline(Timestamp now);
  // Whom processes call.
  std::vector<std::string> Callees() const;
  // The next call to this name.
  std::optional<TodoRow> NextCall(const std::string& to);
  bool HasCall(const std::string& to);

  // Reads the value of an event's or a command's row again.
  enum class Reading { kFound, kGone, kNotYet };
  absl::StatusOr<Reading> Read(TodoRow& row) const;

  // Whether it waits for events of other instances.
  bool is_waiting() const { return needed_.is_waiting(); }

 private:
  // The order in which it gives the events of several partitions.
  enum class Order : bool { kCausal, kPerPartition };
  // The events of one partition.
  struct Inputs {
    PartitionId partition;
    ListFront rows;
    std::optional<Timestamp> first_at;  // when the first row's event was recorded; nullopt: nobody has looked
  };
  using ByPartition = std::vector<std::pair<PartitionId, ListFront>>;

  // Reads everything again, as it is once the list is stored up to `told`.
  void Begin(const LogPlaces& told);
  void Add(ListNews::Batch batch);
  void AddCall(TodoRow row, const LogPlace& shown);
  void Remove(const std::string& key);
  // Whether rows are missing here that the list does not show yet.
  bool IsWaitingForList() const;
  // Whether the list has the local rows of all partitions that this instance leads.
  bool HasOwnRows() const;
  // Finds the names that are called, once after each beginning.
  void FindCallees();
  // Makes them if they are not there.
  ByPartition& CallsOf(std::string_view to);
  std::optional<TodoRow> Next(ByPartition& fronts);
  // The first event that can be given of those whose order among the partitions matters.
  Inputs* FirstInput();
  bool CanBeGiven(const Inputs& inputs) const;
  bool HasMoreInputs();
  void FollowMissing();
  // Returns whether the instance must wait for a missing partition. If so, its rows are read again afterwards.
  bool HoldsBack(std::string_view process_key);
  bool HasGivenInputsUpTo(const LogPlaces& ends) const;
  // Moves `given_` on.
  void FindWhatCanBeGiven();

  const std::string category_;
  const projection::ReadModel list_;
  const std::shared_ptr<ListNews> news_;
  const OwnProcesses& own_;
  const Order order_;
  const std::optional<KeyedInputs> keyed_;  // nullopt: a key does not tell where its inputs are

  int begun_ = 0;
  std::optional<std::uint64_t> own_version_;  // what it has begun for
  LogPlaces shown_;                           // what was told shows the logs up to there
  LogPlaces stored_;                          // and the read model up to there
  std::vector<Inputs> inputs_;                // by partition
  ByPartition commands_;                      // of own processes
  std::map<std::string, ByPartition, std::less<>> calls_;
  std::optional<LogPlaces> unread_;  // names that were told up to there may be missing in `calls_`
  std::optional<DueDeadlines> deadlines_;
  DeadlineTimers timers_;
  std::deque<std::pair<TodoRow, LogPlaces>> timeouts_;  // due rows that follow events, with the logs' ends at that time
  bool has_dropped_timeouts_ = false;                   // they did not fit, so the deadlines are read again
  std::vector<std::string> cancelled_;
  std::size_t turn_ = 0;  // which partition is asked first

  // With several partitions.
  LogPlaces given_;   // events up to here can be given to processes
  LogPlaces causes_;  // all their causes are up to here
  LogPlaces next_;    // up to here once the list shows all that is `needed_`: then it has everything that came before
  CatchUp needed_;    // them, whatever the partition
  std::set<PartitionId> missing_;  // `given_` says nothing of the causes in these
  bool has_held_back_ = false;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_WORK_QUEUE_H_
