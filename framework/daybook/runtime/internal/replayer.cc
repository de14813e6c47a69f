#include "daybook/runtime/internal/replayer.h"

#include "absl/strings/str_cat.h"

namespace daybook::runtime::internal {

absl::Status ReplayError(const absl::Status& error, std::string_view category, const ReplayPlace& place) {
  return FoldError(error, absl::StrCat("position ", place.position.value(), " (stream ", ToAbsl(category), "/",
                                       place.key, " revision ", place.revision.value(), ")"));
}

absl::Status RevisionGap(Revision last) {
  return absl::DataLossError(
      absl::StrCat("expected revision ", last.Next().value(), ". Check the log with daybook verify"));
}

absl::Status PositionGap(Position expected, Position found) {
  return absl::InvalidArgumentError(absl::StrCat("expected position ", expected.value(), ", but got ", found.value(),
                                                 ". Replay needs the whole log: pass it ReadAll(Position(1))"));
}

}  // namespace daybook::runtime::internal
