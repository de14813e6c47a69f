#ifndef DAYBOOK_PROJECTION_INTERNAL_PARTIAL_ROWS_H_
#define DAYBOOK_PROJECTION_INTERNAL_PARTIAL_ROWS_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/synchronization/mutex.h"
#include "daybook/projection/internal/follower.h"
#include "daybook/projection/internal/staged_writer.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::projection::internal {

// A table with RowScopes has a partition's local rows only while the instance has its replica. The worker's side of
// this is in worker_partial.cc.
//
// Invariants, for each log:
//   1. The shared rows reflect it up to Checkpoint::position, and the local rows up to Checkpoint::local_until.
//   2. A replay applies only local rows, and never passes `position`. It has its own copies of the context rows.
//   3. The feed leaves out events by a peer's index only while local_until is set.
//   4. The follower hears nothing of replayed or dropped rows. It reads the table after OnLocalRows.

// A writer that can ignore the rows of one scope. Thread safety: as StagedWriter.
class ScopedWriter final : public StagedWriter {
 public:
  enum class Rows : std::uint8_t { kAll, kShared, kLocal };
  struct Selection {
    const RowScopes* scopes = nullptr;  // null: all rows, unclassified
    PartitionId partition;
    Rows rows = Rows::kAll;
  };

  using StagedWriter::StagedWriter;

  void Select(const Selection& selection) { selection_ = selection; }
  // Returns whether a row that every instance needs was changed since the last call.
  bool TakeSharedChange() { return std::exchange(has_shared_change_, false); }

  std::optional<std::string> Get(std::string_view key) override;
  void Put(std::string_view key, std::string_view value) override;
  void Delete(std::string_view key) override;

  // The keys of a replay's context rows begin with this.
  static std::string ReplayPrefix(PartitionId partition);

 private:
  enum class Target : std::uint8_t { kTable, kReplayContext, kNone };

  Target TargetOf(RowScopes::Scope scope) const;
  Target TargetOfChange(std::string_view key, std::string_view value);
  std::string ReplayKey(std::string_view key) const { return ReplayPrefix(selection_.partition).append(key); }

  Selection selection_;
  bool has_shared_change_ = false;
};

// The recent events of one log that have changed shared rows. Peers without a replica need no others.
//
// Thread safety: every method from any thread.
class SharedEvents final : public store::FeedIndex {
 public:
  void Reset(Position last_shared, Position until);
  void Add(Position event);
  // Notes that all events up to `until` were applied, and returns Checkpoint::last_shared.
  Position Advance(Position until);
  void SetReplaying(bool is_replaying) { is_replaying_ = is_replaying; }
  // A stopped list counts as replaying from then on, so that another holder leads.
  void SetStopped() { has_stopped_ = true; }
  void SetLocalRows(bool has_any) { has_local_rows_ = has_any; }

  std::optional<Needed> NeededAfter(Position after) const override;
  bool is_replaying() const override { return is_replaying_ || has_stopped_; }
  bool has_local_rows() const override { return has_local_rows_; }

 private:
  std::atomic<bool> is_replaying_ = true;
  std::atomic<bool> has_stopped_ = false;
  std::atomic<bool> has_local_rows_ = true;
  mutable absl::Mutex mu_;
  Position after_ ABSL_GUARDED_BY(mu_);  // it knows the events after this one
  Position until_ ABSL_GUARDED_BY(mu_);
  std::deque<Position> events_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_PARTIAL_ROWS_H_
