#include "daybook/runtime/internal/replayer.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"

namespace daybook::runtime::internal {

absl::Status ReplayError(const absl::Status& error, std::string_view category, const ReplayPlace& place) {
  absl::Status placed = Annotate(error, absl::StrCat("position ", place.position.value(), " (stream ", ToAbsl(category),
                                                     "/", place.key, " revision ", place.revision.value(), ")"));
  if (!absl::IsNotFound(placed)) return placed;
  return WithReason(absl::DataLossError(placed.message()), "UNKNOWN_EVENT_TYPE");
}

absl::Status RevisionGap(Revision last) {
  return absl::DataLossError(absl::StrCat("expected revision ", last.Next().value(),
                                          ". Replay from position 1; if you did, check the log with daybook verify"));
}

}  // namespace daybook::runtime::internal
