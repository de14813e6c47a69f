#ifndef DAYBOOK_CLUSTER_INTERNAL_SPLIT_PLAN_H_
#define DAYBOOK_CLUSTER_INTERNAL_SPLIT_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/cluster/internal/import_target.h"
#include "daybook/cluster/internal/split_positions.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/timestamp.h"
#include "daybook/store/event_store.h"

namespace daybook::cluster::internal {

// Carries process managers and outboxes through an import into a multiple of the old number of partitions, or
// into another placement.
//
// Call AddLog for each log and AddEvent for each of its events, then Finish, then Merge if needed, then the const
// methods.
//
// Thread safety: one thread at a time.
// Invariants:
//   1. Unless mixes_logs(), partition p has only events of the log p % logs, in their order, so an outbox's cursors can
//      be translated. Otherwise they must be at the end of their logs.
//   2. Each partition starts with one marker for each process manager, which says that the imported events are handled.
//      Otherwise a new to-do list would deliver events that a single log has ignored.
class SplitPlan {
 public:
  using IsPinned = std::function<bool(std::string_view stream)>;  // as in ImportOptions

  SplitPlan(std::size_t logs, std::size_t partitions, IsPinned is_pinned = nullptr)
      : logs_(logs), is_pinned_(std::move(is_pinned)), children_(partitions, {std::vector<Share>(logs)}) {}

  // Returns the new partitions that come from this log.
  std::vector<std::size_t> ChildrenOf(std::size_t log) const;
  // Returns where an event goes whose stream belongs in `home`. The markers of an earlier split go nowhere.
  std::vector<std::size_t> TargetsOf(const store::EventView& event, std::size_t home) const;

  absl::Status AddLog(const std::vector<store::InputPosition>& inputs, Position end);
  absl::Status AddEvent(const store::EventView& event, std::size_t home);
  // Replaces AddEvent for an event that is not imported.
  void LeaveOut(const store::EventView& event) { misplaced_ = event.stream; }
  // `idle` are the process managers that are known to have no pending input. kFailedPrecondition: work would be lost.
  absl::Status Finish(std::vector<std::string> idle);

  bool mixes_logs() const { return !misplaced_.empty(); }
  // If it mixes logs, call this for all imported events, in the order in which they are written.
  void Merge(const store::EventView& event, std::size_t log, std::size_t home);

  std::size_t markers() const { return marked_.size(); }
  absl::Status WriteMarkers(std::size_t partition, ImportTarget& target) const;
  // Gives a process step the new position of its input. The event may then refer to `buffer`.
  absl::Status Translate(store::EventView& event, std::string& buffer) const;
  // Returns what each child of the input's log needs of it; nullopt if it does not concern processes.
  absl::StatusOr<std::optional<store::InputPosition>> Inherit(const store::InputPosition& input,
                                                              std::size_t child) const;

 private:
  // The events that go from one log to one new partition.
  struct Share {
    SplitPositions from;
    SplitPositions to;  // without the markers; only if mixes_logs()
  };
  struct Child {
    std::vector<Share> shares;  // by log
    std::uint64_t events = 0;
    std::uint64_t merged = 0;
  };

  absl::Status AddProcessEvent(const store::EventView& event);
  Position NewPosition(std::size_t child, const LogPlace& old) const;

  const std::size_t logs_;
  const IsPinned is_pinned_;
  std::vector<Child> children_;  // by new partition
  std::vector<Position> ends_;   // of the logs so far
  LogPlaces last_inputs_;        // that any step has taken
  std::optional<Timestamp> first_time_;
  std::set<std::string> managers_;  // that have events, without the outboxes
  std::set<std::string> outboxes_;
  std::set<std::string> open_work_;  // outboxes that are behind their log, and their running instances
  std::string behind_;               // an outbox that is behind its log
  std::vector<std::string> marked_;
  std::string misplaced_;                 // a stream that is left out, or goes to no child of its log
  std::optional<std::size_t> part_home_;  // set if the previous event is a part of an atomic command
  bool separates_parts_ = false;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_SPLIT_PLAN_H_
