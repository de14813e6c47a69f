#ifndef DAYBOOK_CONSOLIDATION_APPLY_SESSION_H_
#define DAYBOOK_CONSOLIDATION_APPLY_SESSION_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "consolidation/apply/batch.h"
#include "consolidation/apply/destination.h"
#include "daybook/app/engine.h"
#include "daybook/capture/capture.h"

namespace tables::apply {

// Applies the log through one connection. After an error, open a new session. Thread safety: one thread at a time.
//
// Invariants:
//   1. The session holds an advisory lock, so a destination has one follower.
//   2. The checkpoint names an event of this log, and is committed together with the changes up to that event.
class Session {
 public:
  // What Open does about tables that do not match the plan. With kHoldRows, their rows wait, and the others continue.
  enum class BrokenTables { kRefuse, kHoldRows };

  // kFailedPrecondition: the destination does not match the plan or the log. kUnavailable: it cannot be reached, or
  // another instance has the lock.
  static absl::StatusOr<Session> Open(daybook::app::Engine& engine, const v1::Plan& plan, BrokenTables broken,
                                      const absl::Notification& stop);

  // Reads the destination's tables again.
  absl::Status ReadTables(const v1::Plan& plan);
  absl::Status problems() const { return CheckProblems(schema_); }

  // Each applies one batch, and returns whether there was one.
  absl::StatusOr<bool> ApplyEvents(absl::Duration timeout);
  absl::StatusOr<bool> ApplyDue();

  Connection& database() { return database_; }
  std::uint64_t position() const { return checkpoint_.position; }

 private:
  Session(Connection database, daybook::store::EventStore& log) : database_(std::move(database)), log_(&log) {}
  absl::Status Resume(const v1::Plan& plan, const std::string& marker);
  absl::Status CheckNotASource();
  absl::Status RegisterSources();
  absl::Status Begin();
  absl::Status AddEvent(const daybook::store::EventView& event, Batch& batch);

  Connection database_;
  daybook::store::EventStore* log_;
  std::vector<daybook::capture::Source> sources_;
  Schema schema_;
  Checkpoint checkpoint_;
  v1::RowChanged parsed_;  // reused, to save allocations
  std::unique_ptr<daybook::store::Subscription> subscription_;
};

}  // namespace tables::apply

#endif  // DAYBOOK_CONSOLIDATION_APPLY_SESSION_H_
