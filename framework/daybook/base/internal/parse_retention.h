#ifndef DAYBOOK_BASE_INTERNAL_PARSE_RETENTION_H_
#define DAYBOOK_BASE_INTERNAL_PARSE_RETENTION_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace daybook::internal {

inline constexpr absl::Duration kRetentionDay = absl::Hours(24);
inline constexpr absl::Duration kRetentionMax = absl::Hours(24 * 36'500);

// Parses the value of a setting: "21d", "36h", or for infinite "forever" or "". kInvalidArgument names the setting.
// Thread safety: free functions.
absl::StatusOr<absl::Duration> ParseInterval(const std::string& setting, const std::string& text);
// The same for a setting that deletes by age. It refuses "6m", which other tools read as months.
absl::StatusOr<absl::Duration> ParseRetention(const std::string& setting, const std::string& text);

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_PARSE_RETENTION_H_
