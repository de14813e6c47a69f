#ifndef DAYBOOK_ERASURE_INTERNAL_ERASURE_LIST_H_
#define DAYBOOK_ERASURE_INTERNAL_ERASURE_LIST_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/erasure/internal/peers/note_store.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/movable_log.h"
#include "daybook/v1/erasure.pb.h"

namespace daybook::erasure::internal {

using v1::ErasureNote;

inline LogPlace PlaceOf(const ErasureNote& note) { return {PartitionId(note.partition()), Position(note.position())}; }

// Finds the erasing events in the logs, and records which of them have been swept.
//
// Thread safety: Load first; everything else from any thread.
class ErasureList {
 public:
  struct Handlers {
    // Gets each event that the search reads, with its note if it erases. It must not call the list.
    // After an error, it gets the event again.
    std::function<absl::Status(const store::EventView&, PartitionId, const ErasureNote*)> on_event;
    // Gets new erasures before they are noted. After an error or a crash, it may get them again.
    std::function<void(const std::vector<ErasureNote>&)> on_recording;
    // Returns whether on_event also needs the events that do not erase, from other instances.
    std::function<bool()> needs_all_events;
  };
  // Gets an erasure, and the reason why the last sweep skipped it. Returns whether to continue.
  using Visitor = absl::FunctionRef<bool(const ErasureNote&, const absl::Status& obstacle)>;

  struct Counts {
    std::size_t pending = 0;
    std::size_t blocked = 0;
    std::int64_t oldest_recorded_at_us = 0;  // of the pending erasures
  };

  // The logs are by partition. They, the notes and the rules outlive it. With null notes, the search starts at the
  // beginning, and nothing is written.
  ErasureList(std::vector<store::EventStore*> logs, NoteStore* notes, const Rules& rules, Handlers handlers)
      : logs_(std::move(logs)), notes_(notes), rules_(rules), handlers_(std::move(handlers)), searched_(logs_.size()) {}

  // Reads the notes. If the rules have changed, the logs are searched again, and every erasure becomes pending.
  absl::Status Load() ABSL_LOCKS_EXCLUDED(record_mu_, mu_);
  // Searches the logs up to their current ends. It writes nothing, and takes no lock unless there are new events.
  // A log on another instance may stay `lag_max` behind. kUnavailable: that took over a second.
  absl::Status CatchUp(absl::Duration lag_max = absl::ZeroDuration()) ABSL_LOCKS_EXCLUDED(search_mu_);
  absl::Status CatchUp(PartitionId partition, absl::Duration lag_max = absl::ZeroDuration())
      ABSL_LOCKS_EXCLUDED(search_mu_);
  // Catches up, notes the new erasures, and makes them pending.
  absl::Status Record() ABSL_LOCKS_EXCLUDED(record_mu_, search_mu_, mu_);

  // kUnavailable means that the erasure is waiting, and any other error that it is blocked.
  void SetObstacle(const ErasureNote& note, const absl::Status& obstacle) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status MarkSwept(const std::vector<ErasureNote>& notes, Timestamp now) ABSL_LOCKS_EXCLUDED(mu_);

  // Makes swept erasures pending again, because their values have returned to the files.
  absl::Status Reopen(const std::vector<ErasureNote>& notes) ABSL_LOCKS_EXCLUDED(mu_);

  // Every erasure up to here is pending or swept.
  Position known_until(std::size_t partition) const { return Position(known_[partition]); }
  bool IsKnown(const ErasureNote& note) const {
    return note.partition() < logs_.size() && known_until(note.partition()) >= PlaceOf(note).position;
  }
  bool IsSwept(const ErasureNote& note) const ABSL_LOCKS_EXCLUDED(mu_);
  // Changes whenever an erasure is marked as swept, before it stops being pending.
  std::uint64_t sweep_marks() const { return sweep_marks_; }
  Counts counts() const ABSL_LOCKS_EXCLUDED(mu_);
  // Oldest first. The visitor must not call the list.
  void VisitPending(Visitor visit) const ABSL_LOCKS_EXCLUDED(mu_);
  // Newest first.
  absl::Status VisitSwept(std::size_t partition, Visitor visit) const;
  // Visits each pending or swept erasure. The visitor must not call the list.
  absl::Status VisitKnown(std::size_t partition, absl::FunctionRef<void(const ErasureNote&)> visit)
      ABSL_LOCKS_EXCLUDED(record_mu_);
  absl::StatusOr<std::vector<ErasureNote>> AllSwept() const;
  const std::vector<store::EventStore*>& logs() const { return logs_; }
  // Precondition: the replicas come and go.
  store::MovableLog& movable(std::size_t partition) const { return *store::MovableLog::Of(*logs_[partition]); }

 private:
  using Key = std::pair<std::int64_t, std::uint64_t>;  // the time and the packed place
  struct Pending {
    ErasureNote note;
    absl::Status obstacle;
  };

  // The search of a log that may be on another instance.
  struct Feed {
    absl::Mutex mu;  // taken before search_mu_
    std::unique_ptr<store::Subscription> events ABSL_GUARDED_BY(mu);
    std::atomic<std::int64_t> caught_up_at_us = 0;  // monotonic
  };

  static Key KeyOf(const ErasureNote& note) { return {note.recorded_at_us(), Pack(PlaceOf(note))}; }
  absl::Status LoadLog(std::size_t partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(record_mu_);
  absl::Status Search(std::size_t partition, Position end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(search_mu_);
  absl::Status SearchMovable(std::size_t partition, store::MovableLog& log, absl::Duration lag_max);
  absl::Status Examine(std::size_t partition, const std::vector<store::EventView>& events)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(search_mu_);
  absl::Status RecordLog(std::size_t partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(record_mu_);
  void AddPending(const std::vector<ErasureNote>& notes) ABSL_LOCKS_EXCLUDED(mu_);

  const std::vector<store::EventStore*> logs_;
  NoteStore* const notes_;
  const Rules& rules_;
  const Handlers handlers_;
  const bool is_movable_ = store::MovableLog::Of(*logs_.front()) != nullptr;
  std::vector<Feed> feeds_{logs_.size()};
  std::vector<std::atomic<std::uint64_t>> known_ = std::vector<std::atomic<std::uint64_t>>(logs_.size());
  std::atomic<std::uint64_t> sweep_marks_ = 0;

  absl::Mutex record_mu_;
  std::vector<Position> noted_ ABSL_GUARDED_BY(record_mu_){logs_.size()};  // where a restart continues

  absl::Mutex search_mu_ ABSL_ACQUIRED_AFTER(record_mu_);
  std::vector<std::atomic<std::uint64_t>> searched_;  // by partition; advanced after on_event, under search_mu_
  std::vector<std::vector<ErasureNote>> found_ ABSL_GUARDED_BY(search_mu_){logs_.size()};  // not noted yet

  mutable absl::Mutex mu_ ABSL_ACQUIRED_AFTER(record_mu_);
  std::map<Key, Pending> pending_ ABSL_GUARDED_BY(mu_);
  std::size_t blocked_ ABSL_GUARDED_BY(mu_) = 0;
};

inline bool IsBlocked(const absl::Status& obstacle) { return !obstacle.ok() && !absl::IsUnavailable(obstacle); }

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_ERASURE_LIST_H_
