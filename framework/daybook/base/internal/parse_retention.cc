#include "daybook/base/internal/parse_retention.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/days_as_hours.h"

namespace daybook::internal {

absl::StatusOr<absl::Duration> ParseInterval(const std::string& setting, const std::string& text) {
  if (text.empty() || text == "forever") return absl::InfiniteDuration();
  absl::Duration retention;
  if (!absl::ParseDuration(DaysAsHours(text), &retention)) retention = absl::ZeroDuration();
  if (retention >= absl::Seconds(1) && retention <= kRetentionMax) return retention;
  return absl::InvalidArgumentError(absl::StrCat("--", setting,
                                                 " must be a time from 1s to 36500d, such as 21d, not \"", text,
                                                 "\". With forever, nothing expires"));
}

absl::StatusOr<absl::Duration> ParseRetention(const std::string& setting, const std::string& text) {
  if (double number = 0; text.ends_with('m') && absl::SimpleAtod(text.substr(0, text.size() - 1), &number)) {
    return absl::InvalidArgumentError(absl::StrCat("--", setting, "=", text,
                                                   " could mean months or minutes, and it deletes data. Give it in "
                                                   "days, hours or seconds, such as 180d for six months"));
  }
  return ParseInterval(setting, text);
}

}  // namespace daybook::internal
