#ifndef DAYBOOK_TOPICS_INTERNAL_CLUSTER_JOURNAL_CUT_H_
#define DAYBOOK_TOPICS_INTERNAL_CLUSTER_JOURNAL_CUT_H_

#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/record.h"

// Finds offsets at which all partitions of a journal ended at the same instant.
//
// A partition's end only grows. If two successive readings of all ends are equal, every partition had that end at the
// instant between them. A cause is committed before its effect is sent, so the cut holds no effect without its cause.
// The proof needs neither clocks nor the leaders' help: their pause only makes equal readings likely under load.
namespace daybook::topics::internal {

struct JournalCut {
  std::vector<bus::Offset> ends;  // by partition; every record that was committed before the search is below them
  bool is_one_instant = false;    // all partitions had these ends at the same time
};

using ReadJournalEnds = absl::FunctionRef<absl::StatusOr<std::vector<bus::Offset>>()>;

// While the ends keep growing, it requests pauses that double from 100 ms to `pause_max`, and then gives up.
absl::StatusOr<JournalCut> FindJournalCut(ReadJournalEnds read_ends,
                                          absl::FunctionRef<void(absl::Duration)> request_pause,
                                          absl::Duration pause_max);

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_CLUSTER_JOURNAL_CUT_H_
