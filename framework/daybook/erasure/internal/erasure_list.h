#ifndef DAYBOOK_ERASURE_INTERNAL_ERASURE_LIST_H_
#define DAYBOOK_ERASURE_INTERNAL_ERASURE_LIST_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "daybook/core/log_place.h"
#include "daybook/erasure/internal/rules.h"
#include "daybook/store/event_store.h"
#include "daybook/v1/erasure.pb.h"

namespace daybook::erasure::internal {

using v1::ErasureNote;

inline LogPlace PlaceOf(const ErasureNote& note) { return {PartitionId(note.partition()), Position(note.position())}; }

// Finds the erasing events in the logs, and records which of them have been swept.
//
// It is stored as notes in each log, not as a read model, so that a backup or a copied replica says exactly what its
// own files still hold. Thread safety: Load first; everything else from any thread.
class ErasureList {
 public:
  struct Handlers {
    // Gets each event that the search reads, with its note if it erases. It must not call the list.
    std::function<void(const store::EventView&, PartitionId, const ErasureNote*)> on_event;
    // Gets new erasures before they are noted. After an error or a crash, it may get them again.
    std::function<void(const std::vector<ErasureNote>&)> on_recording;
  };
  // Without notes, the search starts at the beginning, and nothing is written.
  enum class Notes : bool { kNone, kStored };
  // Gets an erasure, and the reason why the last sweep skipped it. Returns whether to continue.
  using Visitor = absl::FunctionRef<bool(const ErasureNote&, const absl::Status& obstacle)>;

  struct Counts {
    std::size_t pending = 0;
    std::size_t blocked = 0;
    std::int64_t oldest_recorded_at_us = 0;  // of the pending erasures
  };

  // The logs, by partition, and the rules outlive it.
  ErasureList(std::vector<store::EventStore*> logs, Notes notes, const Rules& rules, Handlers handlers)
      : logs_(std::move(logs)), notes_(notes), rules_(rules), handlers_(std::move(handlers)), searched_(logs_.size()) {}

  // Reads the notes. If the rules have changed, the logs are searched again, and every erasure becomes pending.
  absl::Status Load() ABSL_LOCKS_EXCLUDED(record_mu_, mu_);
  // Searches the logs up to their current ends. It writes nothing, and takes no lock unless there are new events.
  absl::Status CatchUp() ABSL_LOCKS_EXCLUDED(search_mu_);
  // Catches up, notes the new erasures, and makes them pending.
  absl::Status Record() ABSL_LOCKS_EXCLUDED(record_mu_, search_mu_, mu_);

  // kUnavailable means that the erasure is waiting, and any other error that it is blocked.
  void SetObstacle(const ErasureNote& note, const absl::Status& obstacle) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status MarkSwept(const std::vector<ErasureNote>& notes, Timestamp now) ABSL_LOCKS_EXCLUDED(mu_);

  Counts counts() const ABSL_LOCKS_EXCLUDED(mu_);
  // Oldest first. The visitor must not call the list.
  void VisitPending(Visitor visit) const ABSL_LOCKS_EXCLUDED(mu_);
  // Newest first.
  absl::Status VisitSwept(std::size_t partition, Visitor visit) const;
  const std::vector<store::EventStore*>& logs() const { return logs_; }

 private:
  using Key = std::pair<std::int64_t, std::uint64_t>;  // the time and the packed place
  struct Pending {
    ErasureNote note;
    absl::Status obstacle;
  };

  static Key KeyOf(const ErasureNote& note) { return {note.recorded_at_us(), Pack(PlaceOf(note))}; }
  absl::Status LoadLog(std::size_t partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(record_mu_);
  absl::Status Search(std::size_t partition, Position end) ABSL_EXCLUSIVE_LOCKS_REQUIRED(search_mu_);
  absl::Status RecordLog(std::size_t partition) ABSL_EXCLUSIVE_LOCKS_REQUIRED(record_mu_);
  void AddPending(const std::vector<ErasureNote>& notes) ABSL_LOCKS_EXCLUDED(mu_);

  const std::vector<store::EventStore*> logs_;
  const Notes notes_;
  const Rules& rules_;
  const Handlers handlers_;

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
