#ifndef DAYBOOK_CLUSTER_INTERNAL_IMPORT_HISTORY_H_
#define DAYBOOK_CLUSTER_INTERNAL_IMPORT_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"

namespace daybook::cluster::internal {

// Translates the timelines and the identity of imported logs to the positions that their events get in the journal.
// Events are merged in the order of their times, so a timeline starts in a partition after all events of earlier ones.
//
// Call AddLog for each log and AddEvent for each of its events, then Repartition and Fork if needed, then InputsOf.
//
// Thread safety: one thread at a time.
class ImportHistory {
 public:
  explicit ImportHistory(std::size_t partitions) : partitions_(partitions) {}

  // Whether InputsOf replaces the logs' input position of this source.
  static bool Translates(std::string_view source);

  // `inputs` are all those of the log. kDataLoss: its timelines or identity are damaged.
  absl::Status AddLog(const std::vector<store::InputPosition>& inputs);
  // The event at `position` of the last added log goes to `partition`.
  void AddEvent(Position position, std::size_t partition);
  // Replaces the identity, because the positions change. Each partition starts with `markers` additional events.
  void Repartition(std::size_t markers);
  // kFailedPrecondition: an interrupted import has given `copy` another identity.
  absl::Status CheckIdentity(store::EventStore& copy) const;
  // Starts a timeline after all events, greater than `parent` and than those of the logs. If an interrupted import has
  // written one to `copies`, it takes that one.
  absl::Status Fork(store::internal::TimelineId parent, const std::vector<store::EventStore*>& copies);

  // Empty if the logs have neither timelines nor an identity.
  std::vector<store::InputPosition> InputsOf(std::size_t partition) const;

 private:
  struct Target {
    std::map<store::internal::TimelineId, std::uint64_t> events;  // by timeline
    std::uint64_t events_without_identity = 0;
  };

  std::vector<Target> partitions_;
  std::vector<store::internal::TimelineId> timelines_;  // of all logs, ascending, without the original one
  std::uint64_t identity_ = 0;
  // Of the last added log.
  store::internal::Timelines log_timelines_;
  store::internal::LogIdentity log_identity_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_IMPORT_HISTORY_H_
