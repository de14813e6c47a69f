#include "daybook/topics/internal/cluster/journal_cut.h"

#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kFirstCommitPause = absl::Milliseconds(100);

// Reads at least twice, however long that takes.
absl::StatusOr<JournalCut> ReadUntilEqual(ReadJournalEnds read_ends, absl::Duration time) {
  const absl::Duration until = MonotonicNow() + time;
  JournalCut cut;
  DAYBOOK_ASSIGN_OR_RETURN(cut.ends, read_ends());
  do {
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<bus::Offset> ends, read_ends());
    cut.is_one_instant = ends.size() == 1 || ends == cut.ends;
    cut.ends = std::move(ends);
  } while (!cut.is_one_instant && MonotonicNow() < until);
  return cut;
}

}  // namespace

absl::StatusOr<JournalCut> FindJournalCut(ReadJournalEnds read_ends,
                                          absl::FunctionRef<void(absl::Duration)> request_pause,
                                          absl::Duration pause_max) {
  DAYBOOK_ASSIGN_OR_RETURN(JournalCut cut, ReadUntilEqual(read_ends, absl::ZeroDuration()));
  for (absl::Duration pause = kFirstCommitPause; !cut.is_one_instant && pause <= pause_max; pause *= 2) {
    request_pause(pause);
    DAYBOOK_ASSIGN_OR_RETURN(cut, ReadUntilEqual(read_ends, pause));
  }
  return cut;
}

}  // namespace daybook::topics::internal
