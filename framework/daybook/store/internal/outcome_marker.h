#ifndef DAYBOOK_STORE_INTERNAL_OUTCOME_MARKER_H_
#define DAYBOOK_STORE_INTERNAL_OUTCOME_MARKER_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace daybook::store::internal {

inline constexpr std::size_t kMarkerFingerprintBytes = 4;

// Returns what is kept of an expired outcome, so that its command is never executed again. A marker is a
// daybook.v1.Outcome with only the result, revision, position, event count and the start of the fingerprint.
// Returns nullopt if the command wrote no events. The marker of a marker is the same marker.
std::optional<std::string> MarkerOfOutcome(std::string_view outcome);

}  // namespace daybook::store::internal

#endif  // DAYBOOK_STORE_INTERNAL_OUTCOME_MARKER_H_
