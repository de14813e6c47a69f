#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_PLACEMENT_GUARD_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_PLACEMENT_GUARD_H_

#include <atomic>
#include <map>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/app/internal/finding.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/core/stream_id.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

// Compares a program's PlacementOf with the partitions that hold the streams. A stray is a stream outside the partition
// that the program assigns to it. Commands would not find it, and would start a second branch.
//
// Thread safety: every method from any thread. The logs outlive it.
// Invariants:
//   1. Each log has a note of the last program that led it, and of the strays that this program found there.
//   2. Strays that the note does not have refuse the program. Without a note, they are earlier damage, unless every
//      stream is still where its plain key puts it.
//   3. A program leads a partition only after it has checked what it can read of that log.
//   4. Unless the placement may have changed or the log has strays, only a sample of the log is read.
class PlacementGuard {
 public:
  // `accepted` may have CATEGORY.PlacementOf, to start despite strays. `program` identifies the build.
  PlacementGuard(const std::vector<AggregatePart>& aggregates, std::vector<store::EventStore*> logs,
                 std::vector<std::string> accepted, std::string program);

  // Checks the logs that it has not checked yet and can reach now. It writes nothing.
  Findings Check(const std::stop_token& stop = {}) ABSL_LOCKS_EXCLUDED(mu_);
  bool has_checked_all() const ABSL_LOCKS_EXCLUDED(mu_);
  // For Partition::AtEachTerm. Stores the note, or fails like refusal().
  absl::Status BeginTerm(runtime::Partition& deciding) ABSL_LOCKS_EXCLUDED(mu_);

  // kFailedPrecondition (reason PLACEMENT_CHANGED) once a check has refused the program.
  absl::Status refusal() const ABSL_LOCKS_EXCLUDED(mu_);
  // Describes the strays for an operator; "" if there are none.
  std::string DescribeStrays() const ABSL_LOCKS_EXCLUDED(mu_);
  // kDataLoss (reason STREAM_MISPLACED) for a stray. Processes retry after that code, so they lose no work.
  absl::Status CheckStream(const StreamId& stream) const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Note;
  struct Survey;

  Survey SurveyLog(PartitionId partition, const std::stop_token& stop) const;
  absl::Status ReadLog(Survey& survey, const std::stop_token& stop) const;
  void Examine(const store::EventView& event, Survey& survey) const;
  Findings Judge(const std::vector<Survey>& surveys) ABSL_LOCKS_EXCLUDED(mu_);
  std::string NoteFor(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_);

  std::map<std::string, runtime::Placement, std::less<>> placements_;  // by category
  std::set<std::string, std::less<>> processes_;  // their placement is fixed, or follows an aggregate's
  bool has_placement_ = false;                    // an aggregate declares PlacementOf
  const std::vector<store::EventStore*> logs_;
  const std::vector<std::string> accepted_;
  const std::string program_;

  std::atomic<bool> has_strays_ = false;

  mutable absl::Mutex mu_;
  std::vector<std::string> notes_ ABSL_GUARDED_BY(mu_);  // to store, by partition; "" = not checked yet
  std::set<std::string> strays_ ABSL_GUARDED_BY(mu_);
  absl::Status refusal_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_PLACEMENT_GUARD_H_
