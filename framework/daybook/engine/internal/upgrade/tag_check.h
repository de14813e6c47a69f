#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_TAG_CHECK_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_TAG_CHECK_H_

#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/engine/internal/upgrade/pacer.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

// Compares the tags of one log with this program's TagsOf, and corrects them.
//
// A tag is *missing* if it does not lead to the last event that has it under this program. Erased streams miss none,
// because a sweep removes their tags. A tag is *surplus* if it leads to an event that does not have it under this
// program. The tags of other programs' categories, and of events that cannot be decoded, are never surplus.
//
// Thread safety: const. Commands may run meanwhile.
// Invariant: a repair removes a tag only if no event has it. Look-ups refuse a surplus tag, but cannot notice a missing
// one, so this makes every interruption safe, also for a backup or a copy of the replica.
struct TagCheck {
  // These describe the first missing tag; "" if there is none. A page is as in FoldSample::ComparePage.
  absl::StatusOr<std::string> CompareSample() const;
  absl::StatusOr<std::string> ComparePage(Position after) const;
  // The same for a surplus tag.
  absl::StatusOr<std::string> FindSurplus(Pacer& pacer) const;

  // The two steps of a repair, which leaves the tags of events after `end` alone. The first makes each tag of this
  // program lead to its last event, and the second removes the others.
  absl::Status Retag(const std::stop_token& stop) const;
  absl::Status RemoveSurplus(const std::stop_token& stop) const;

  const std::vector<AggregatePart>& aggregates;
  store::EventStore& log;    // without erased values
  store::EventStore& index;  // the same log, unfiltered
  Position end = index.DurableWatermark();
};

// Makes a replica that takes over tag all events again, if a new build has ever found a changed TagsOf here. A leader
// of the previous build may have written more events since.
std::vector<runtime::TaggedCategory> WithTagCorrection(std::vector<runtime::TaggedCategory> categories,
                                                       const std::string& data_dir);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_TAG_CHECK_H_
