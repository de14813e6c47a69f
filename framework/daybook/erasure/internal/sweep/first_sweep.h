#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_FIRST_SWEEP_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_FIRST_SWEEP_H_

#include <cstddef>
#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/erasure/internal/peers/note_store.h"

// A sweep cannot be undone, and needs no setting. So data that has never been swept gets a day, in which an operator
// can take a backup, or turn the sweep off. The end of that day is a note, so restarts neither shorten nor prolong it.
// Thread safety: free functions.
namespace daybook::erasure::internal {

inline constexpr absl::Duration kFirstSweepWait = absl::Hours(24);

// Returns what is left of the wait: zero if the data has been swept, and nullopt if the wait has not begun.
absl::StatusOr<std::optional<absl::Duration>> ReadFirstSweepWait(const NoteStore& notes, std::size_t partitions);

// Records that the wait ends after this time, which may be zero.
absl::Status WriteFirstSweepWait(NoteStore& notes, absl::Duration left);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_FIRST_SWEEP_H_
