#ifndef DAYBOOK_APP_INTERNAL_UPGRADE_TAG_CHECK_H_
#define DAYBOOK_APP_INTERNAL_UPGRADE_TAG_CHECK_H_

#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/internal/service_parts.h"
#include "daybook/store/event_store.h"

namespace daybook::app::internal {

// Notices a changed TagsOf: a stored event has a tag under this program by which a decision would not find it. Erased
// streams are left out, because a sweep removes their tags.
//
// Thread safety: one thread at a time. Commands may run meanwhile.
struct TagCheck {
  // Both describe the first such event; "" if there is none. A page is as in FoldSample::ComparePage.
  absl::StatusOr<std::string> CompareSample() const;
  absl::StatusOr<std::string> ComparePage(Position after) const;
  // Adds the tags that any event lacks.
  absl::Status Repair(const std::stop_token& stop) const;

  const std::vector<AggregatePart>& aggregates;
  store::EventStore& log;    // without erased values
  store::EventStore& index;  // the same log, unfiltered
};

// Makes a replica that takes over tag all events again, if a new build has ever found a changed TagsOf here. A leader
// of the previous build may have written more events since.
std::vector<runtime::TaggedCategory> WithTagCorrection(std::vector<runtime::TaggedCategory> categories,
                                                       const std::string& data_dir);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_UPGRADE_TAG_CHECK_H_
