#ifndef DAYBOOK_BASE_INTERNAL_DAYS_AS_HOURS_H_
#define DAYBOOK_BASE_INTERNAL_DAYS_AS_HOURS_H_

#include <cstddef>
#include <string>

#include "absl/time/time.h"

namespace daybook::internal {

// Adds days to Abseil's grammar of durations by rewriting them, so "1d12h" becomes "36h". Any text that is not a
// duration starting with days is returned as it is.
// Thread safety: this is a pure function.
inline std::string DaysAsHours(const std::string& text) {
  const std::size_t unit = text.find_first_not_of("0123456789.");
  if (unit == std::string::npos || text[unit] != 'd') return text;
  absl::Duration days;
  absl::Duration rest;
  if (!absl::ParseDuration(text.substr(0, unit) + "h", &days) ||
      !absl::ParseDuration("0s" + text.substr(unit + 1), &rest)) {
    return text;
  }
  return absl::FormatDuration(days * 24 + rest);
}

}  // namespace daybook::internal

#endif  // DAYBOOK_BASE_INTERNAL_DAYS_AS_HOURS_H_
