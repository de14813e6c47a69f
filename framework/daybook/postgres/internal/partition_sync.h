#ifndef DAYBOOK_POSTGRES_INTERNAL_PARTITION_SYNC_H_
#define DAYBOOK_POSTGRES_INTERNAL_PARTITION_SYNC_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/postgres/internal/writer.h"

namespace daybook::postgres::internal {

// What a query needs to know about one partition. Thread safety: any thread.
struct ShownPositions {
  std::atomic<std::uint64_t> highest = 0;  // the tables must have reached it
  std::atomic<std::uint64_t> current = 0;  // the runner knows the parked events of today's tables up to here
};

// Keeps one partition of a read model in step. While this process leads the partition, it writes the events. In any
// case, it shows the stored checkpoint to the runner.
//
// The methods return only errors that concern the session. An error of the partition goes to the runner, and the work
// is tried again, so a repair in the database needs no restart.
//
// Thread safety: one thread at a time.
// Invariant: a process that has the log neither shows a checkpoint nor writes after it, unless the log has its event.
class PartitionSync {
 public:
  // Updates `positions` before it shows a position.
  PartitionSync(const ModelContext& model, PartitionId partition, ShownPositions& positions)
      : model_(model), partition_(partition), positions_(positions), writer_(model, partition) {}

  // Returns true once each time that this process has become the leader. Until then, there is no work.
  bool BeginTerm();
  // Takes the checkpoint that the database has now. Call it first in each session, and after kAborted.
  absl::Status Observe(Connection& database, Checkpoint stored);
  // Returns whether WriteBatch has something to do.
  bool has_work() const;
  // Returns true if the batch did not reach the end that the log had before.
  absl::StatusOr<bool> WriteBatch(Connection& database);
  absl::Status Release(Connection& database, projection::Unpark how, const std::optional<std::string>& key,
                       projection::Unparked& out);
  // Returns OK unless a rebuild could destroy events that the log lacks. kUnavailable: this replica may be behind.
  absl::Status CheckHistory(const Checkpoint& stored) const;
  // Makes queries fail until the tables have everything that the log has now.
  void RequireLogEnd();
  // Shows an error, until Observe finds none.
  void ShowError(const absl::Status& error);

  bool is_shown() const { return shown_.has_value(); }
  bool has_conflict() const { return !conflict_.ok(); }
  Position written() const { return writer_.checkpoint().mark.position; }
  bool leads() const { return term() != 0; }
  // Returns whether another process is expected to move the checkpoint.
  bool awaits_leader() const;
  // Returns an error if it lacks the model, or has not done so for a while. It then calls RequireLogEnd.
  absl::Status CheckLeader(const std::function<bool(PartitionId)>& lacks_model);

 private:
  std::uint64_t term() const;
  bool has_log() const { return model_.engine.has_whole_log() || leads(); }
  store::EventStore& log() const;
  Position KnownEnd() const { return model_.engine.LogEnds()[partition_.value()].position; }
  // Compares the checkpoint with the log, and sets is_verified_ and conflict_.
  absl::Status Verify();
  absl::Status AwaitReplica();
  absl::Status Conflict(store::internal::Lineage lineage, Position reached) const;
  absl::Status CurrentError() const;
  void Show();
  void ShowPosition(const Checkpoint& checkpoint);
  void MeasureLag(std::span<const Command> commands) const;

  const ModelContext& model_;
  const PartitionId partition_;
  ShownPositions& positions_;
  Writer writer_;
  std::unique_ptr<store::Subscription> events_;  // continues after the checkpoint; may be null

  std::uint64_t begun_term_ = 0;
  bool is_verified_ = false;
  absl::Status conflict_;
  std::optional<Checkpoint> ahead_;  // a checkpoint that this replica has yet to reach
  absl::Duration ahead_since_;
  absl::Status failure_;  // why the next command cannot be written
  absl::Duration retry_at_;
  bool has_retried_parked_ = false;
  absl::Duration moved_at_ = MonotonicNow();  // when the checkpoint last changed, or had no reason to

  // What the runner knows.
  std::optional<Position> shown_;
  std::string shown_stamp_;
  absl::Status shown_error_;
  Position start_end_;
};

}  // namespace daybook::postgres::internal

#endif  // DAYBOOK_POSTGRES_INTERNAL_PARTITION_SYNC_H_
