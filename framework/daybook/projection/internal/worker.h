#ifndef DAYBOOK_PROJECTION_INTERNAL_WORKER_H_
#define DAYBOOK_PROJECTION_INTERNAL_WORKER_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"
#include "daybook/projection/internal/checkpoint.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/projection/internal/first_events.h"
#include "daybook/projection/internal/follower.h"
#include "daybook/projection/internal/index_writer.h"
#include "daybook/projection/internal/log_source.h"
#include "daybook/projection/internal/model_tables.h"
#include "daybook/projection/internal/parked.h"
#include "daybook/projection/internal/parked_events.h"
#include "daybook/projection/internal/partial_rows.h"
#include "daybook/projection/internal/progress_board.h"
#include "daybook/projection/internal/shown.h"
#include "daybook/projection/internal/staged_writer.h"
#include "daybook/projection/internal/typed_body.h"
#include "daybook/store/event_store.h"
#include "daybook/store/key_value.h"

namespace daybook::projection::internal {

// The loop of one projection: subscribe behind the checkpoint, apply a batch, commit rows and checkpoint in one write,
// publish the position. Compiled once for all projections. With several logs it runs once for each, and they take turns
// at the table.
//
// Once it has caught up with a store, it pauses after each write, so that the next batch is larger and a row that
// changes several times is written once. Anybody who waits for the projection ends the pause.
//
// Thread safety: Run on one thread for each log; Cancel from any.
class Worker {
 public:
  struct Settings {
    store::BatchLimits limits;
    KnowsType known_elsewhere;  // types of aggregates that this projection does not read
    ShownHandler on_shown;      // may be empty
    const Clock* clock = nullptr;
    ParkedEvents::Limits parked;
    FirstEvents* first_events = nullptr;  // may be null
  };

  // The log of partition `first` comes from sources[0], that of the next one from sources[1]. Their rows on the board
  // begin with `index`.
  Worker(std::size_t index, std::unique_ptr<ProjectionBody> body, const std::vector<EventSource*>& sources,
         PartitionId first, store::KeyValue& models, std::shared_ptr<const ModelTable> table, ProgressBoard& board);

  const ProjectionBody& body() const { return *body_; }
  std::string_view name() const { return body_->name(); }
  std::size_t logs() const { return logs_.size(); }
  bool has_follower() const { return follower_ != nullptr; }
  // Its table, as readers follow it.
  const std::shared_ptr<ServedTables>& tables() const { return tables_; }
  const std::shared_ptr<TableSlot>& slot() const { return tables_->versions.front(); }

  // Returns a worker of the same projection, logs and index, for a rebuild. It has the first rows of `board`.
  std::unique_ptr<Worker> NewSpare(std::shared_ptr<const ModelTable> table, ProgressBoard& board,
                                   std::size_t fold_cache_bytes_max) const;

  // Before Run. What was applied is then stored a little later, once there is more of it or nothing comes. A failing
  // event stops the projection: it is not parked.
  void SetFollower(std::shared_ptr<RowFollower> follower);

  // Before Run.
  void SetIndex(const RowIndex& index) { row_index_.Define(index); }
  void AddErasingType(const std::string& old_type) { old_erasing_types_.insert(old_type); }

  // Returns after Cancel, or when the projection stops for good, which the board then knows.
  void Run(std::size_t log, const Settings& settings);

  // Takes the place of Run in a spare worker: applies a log up to `end`, which ends a command.
  absl::Status RunUpTo(std::size_t log, Position end, const Settings& settings,
                       absl::FunctionRef<absl::Status(std::span<const store::EventView>)> before_batch);
  void Cancel();
  // Call both only while no Run is active, and without a follower. Resume undoes Cancel. UseTable moves the worker and
  // its readers to another table.
  void Resume();
  void UseTable(std::shared_ptr<const ModelTable> table);

  // What it could not apply. From any thread.
  const ParkedEvents& parked() const { return parked_; }
  // Returns whether Run has retried the events that were parked at the start. From any thread.
  bool has_retried() const { return has_retried_; }
  // Returns whether the projection takes events of this type, and they erase personal data. From any thread.
  bool AppliesErasure(std::string_view type) const;
  // Deals with the parked events of `key`, or with all if it has no value. Calls `done` on the projection's thread, or
  // at once if there are none or the projection has ended. From any thread.
  void Release(Unpark how, std::optional<std::string> key, UnparkedHandler done);

  // OK, or why nothing comes for a while. From any thread.
  absl::Status waiting() const;
  // OK, or that a batch is under way for so long that the disk must hang. From any thread.
  absl::Status stall(const Clock& clock) const;

 private:
  enum class Verdict { kApply, kSkip, kUnknown };
  struct PartitionLog {
    std::size_t number = 0;
    PartitionId partition;
    EventSource* source = nullptr;
    bool is_store = false;                        // the source is a store of this process
    const LogSource* stored_log = nullptr;        // the source, if the runner has made it
    store::MovableLog* movable = nullptr;         // its store, if the replica can come and go
    std::shared_ptr<SharedEvents> shared_events;  // only with `movable` and scopes_
    // Under turn_.
    Checkpoint checkpoint;             // as it is stored
    std::optional<Checkpoint> staged;  // as it will be once what the writer has is stored
    // Its thread only.
    Position start_end;              // the log's end when the feed was opened
    std::optional<Position> goal;    // it counts as caught up from here; Resume keeps it
    EventFeed* open_feed = nullptr;  // `feed`, once it is open
    bool is_partial = false;         // the checkpoint has local_until
    bool has_local_rows = true;
    // Under mu_.
    std::unique_ptr<EventFeed> feed;
    absl::Status unreachable;  // while the feed cannot be opened
    bool is_paused = false;    // Cancel leaves the feed open, for the events of the pause
  };
  // How far a batch could be applied.
  struct Applied {
    std::size_t events = 0;     // before the failing one
    std::uint64_t counted = 0;  // of them, those that changed the table
    absl::Status failure;
    bool is_events_fault = false;  // the others can be applied without it
  };
  struct Request {
    Unpark how;
    std::optional<std::string> key;
    UnparkedHandler done;
  };

  bool is_cancelled() const;
  absl::Status Open(PartitionLog& log, const Settings& settings);
  // Reads what the table says of itself, and gives how far it holds `log`.
  absl::StatusOr<Checkpoint> Load(const PartitionLog& log);
  absl::StatusOr<std::unique_ptr<EventFeed>> OpenFeed(PartitionLog& log, const Checkpoint& checkpoint,
                                                      const Settings& settings);
  void UseFeed(PartitionLog& log, std::unique_ptr<EventFeed> feed);
  absl::Status Loop(PartitionLog& log, const Settings& settings);
  // Applies a batch of the feed, which may be empty. Returns whether this thread must store kept rows later.
  absl::StatusOr<bool> Take(PartitionLog& log, std::span<const store::EventView> events, const Settings& settings);
  // Zero: it does not pause.
  absl::Duration WriteIntervalOf(const PartitionLog& log) const;
  bool IsDormant(const PartitionLog& log);
  // Stores a batch, and then lets events collect. If it is cancelled meanwhile, it applies one more batch.
  absl::Status TakeAndPause(PartitionLog& log, std::span<const store::EventView> events, const Settings& settings);
  // Drops or replays local rows if the replica has moved. Returns whether a replay must continue. In worker_partial.cc.
  absl::StatusOr<bool> FollowReplica(PartitionLog& log, const Settings& settings);
  store::FeedFilter FilterOf(const PartitionLog& log, const Settings& settings);

  // These and all below, except AnswerRequests, AwaitRoom and RefuseRequests, are called under turn_. After an error
  // Discard is called before it is released.
  // Whether what was kept for later should not wait any longer.
  bool IsTimeToStore();
  // Whether no event has come for so long that the kept rows are unlikely to change soon.
  bool IsQuiet(absl::Duration silence);
  absl::Status StoreKept();
  absl::Status Project(PartitionLog& log, std::span<const store::EventView> events, const Settings& settings);
  // Stages a command whose event failed. An error: it cannot be parked, so the projection stops.
  absl::Status Park(const PartitionLog& log, std::span<const store::EventView> command, const Applied& applied,
                    const Settings& settings);
  Applied ApplyAll(const PartitionLog& log, std::span<const store::EventView> events, const Settings& settings);
  absl::Status ApplyOrWait(const PartitionLog& log, const store::EventView& event, const Settings& settings,
                           Applied& out);
  absl::Status ApplyOne(const store::EventView& event, PartitionId partition);
  // Commits what was applied, or keeps it for later: the first events of the feed's last batch.
  absl::Status Commit(PartitionLog& log, std::span<const store::EventView> events, std::uint64_t counted);
  void TellShown(const PartitionLog& log, std::span<const store::EventView> events, const Settings& settings);
  // Stores what was done with parked events. No log can repeat that.
  absl::Status Write(PartitionLog& log, Checkpoint next);
  // Stores the writer's rows with the checkpoints that the logs have `staged`, and tells how far they are.
  absl::Status WriteStaged(store::Durability durability);
  absl::Status TryToWriteStaged(store::Durability durability);
  // For rows that come from applying the logs' events.
  store::Durability DurabilityOfRows() const;
  void Discard();

  // Local rows: worker_partial.cc.
  void ReportLocalRows(const PartitionLog& log);
  ScopedWriter::Selection SelectionOf(const PartitionLog& log) const;
  // Replays one batch.
  absl::Status ReplayLocalRows(PartitionLog& log, const Settings& settings);
  absl::Status DropLocalRows(PartitionLog& log);
  // Stages the deletion of those with these prefixes, and of a replay's context.
  absl::Status DeleteLocalRows(const PartitionLog& log, std::vector<std::string> prefixes);
  absl::Status StoreAt(PartitionLog& log, const Checkpoint& checkpoint);

  // Parked events: worker_parked.cc.
  absl::Status AnswerRequests();
  // After a stop because too much is parked: waits until some of it is not. False: cancelled, or it cannot go on.
  bool AwaitRoom();
  void RefuseRequests(const absl::Status& why);
  // An error: the projection stops.
  absl::StatusOr<Unparked> ReleaseAll(Unpark how, const std::optional<std::string>& key);
  absl::Status ReleaseKey(Unpark how, const std::string& key, Unparked& out);
  absl::StatusOr<bool> ReleaseCommand(Unpark how, const std::string& key, Unparked& out);
  Applied ApplyParked(const PartitionLog& log, const std::deque<ParkedEvent>& command);

  static absl::Status UnknownType();
  Verdict Judge(std::string_view type, const Settings& settings);
  absl::Status At(const PartitionLog& log, const store::EventView& event, const absl::Status& why) const;

  const std::size_t index_;
  const std::unique_ptr<ProjectionBody> body_;
  StringSet old_erasing_types_;
  store::KeyValue& models_;
  store::TableId table_;
  const std::shared_ptr<ServedTables> tables_ = std::make_shared<ServedTables>();
  bool is_spare_ = false;
  ProgressBoard& board_;

  std::vector<std::unique_ptr<PartitionLog>> logs_;  // fixed
  std::shared_ptr<RowFollower> follower_;            // null: nobody. Fixed once it runs
  RowScopes* scopes_ = nullptr;                      // the follower's

  // Held by the thread that works on the table, and guards what is between here and busy_since_.
  absl::Mutex turn_;
  ScopedWriter writer_;
  IndexWriter row_index_{models_, table_};
  StringMap<Verdict> verdicts_;
  StringSet noted_types_;                     // in Settings::first_events
  ParkedEvents parked_;                       // read from any thread
  std::optional<absl::Duration> kept_since_;  // monotonic; nullopt: nothing is kept
  absl::Duration kept_last_;                  // when the last of it came
  absl::Duration had_rows_at_;                // when it last included a row
  const PartitionLog* kept_by_ = nullptr;     // from this log, whose thread alone watches for the time to store
  std::optional<std::size_t> pending_rows_;   // kept rows that are put once, up to a limit; nullopt: not counted
  absl::Status lost_;                         // why what was kept could not be stored: nobody can go on from there

  std::atomic<std::int64_t> busy_since_ = 0;  // microseconds of the monotonic clock; 0 = no batch is under way
  std::atomic<bool> has_retried_ = false;

  mutable absl::Mutex mu_;
  bool cancelled_ ABSL_GUARDED_BY(mu_) = false;
  bool takes_requests_ ABSL_GUARDED_BY(mu_) = false;  // it looks at them soon, if events are parked
  std::vector<Request> requests_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_WORKER_H_
