#include "daybook/erasure/internal/sweep/first_sweep.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::erasure::internal {
namespace {

constexpr const char* kFirstSweepKey = "erasure/first-sweep";

absl::StatusOr<std::optional<std::string>> FirstNoteOf(const NoteStore& notes, std::size_t partition,
                                                       std::string_view prefix) {
  std::optional<std::string> found;
  DAYBOOK_RETURN_IF_ERROR(notes.Read(partition, prefix, [&](std::string_view note) {
    found = note;
    return false;
  }));
  return found;
}

}  // namespace

absl::StatusOr<std::optional<absl::Duration>> ReadFirstSweepWait(const NoteStore& notes, std::size_t partitions) {
  for (std::size_t partition = 0; partition < partitions; ++partition) {
    for (const char* const prefix : {kSweptPrefix, kCleanPrefix}) {
      DAYBOOK_ASSIGN_OR_RETURN(const auto swept, FirstNoteOf(notes, partition, prefix));
      if (swept) return std::optional(absl::ZeroDuration());
    }
  }
  DAYBOOK_ASSIGN_OR_RETURN(const auto note, FirstNoteOf(notes, 0, kFirstSweepKey));
  const absl::StatusOr<Timestamp> end = ParseTimestamp(note.value_or(""));
  if (!end.ok()) return std::optional<absl::Duration>();
  const absl::Duration left = ToAbslTime(*end) - ToAbslTime(Clock::System().Now());
  // The clock may have been ahead when the note was written.
  return std::optional(std::clamp(left, absl::ZeroDuration(), kFirstSweepWait));
}

absl::Status WriteFirstSweepWait(NoteStore& notes, absl::Duration left) {
  const Timestamp end = FromAbslTime(ToAbslTime(Clock::System().Now()) + left);
  return notes.Write(0, {{kFirstSweepKey, FormatTimestamp(end)}}, store::Durability::kSynced);
}

}  // namespace daybook::erasure::internal
