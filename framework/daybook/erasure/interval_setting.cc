// A separate object, so that only programs with a sweep have this setting.
#include <string>

#include "absl/strings/str_cat.h"
#include "daybook/base/config.h"
#include "daybook/base/embedding.h"
#include "daybook/base/internal/parse_retention.h"
#include "daybook/erasure/internal/start.h"

DAYBOOK_FLAG(std::string, erasure_sweep, "Erasure", "",
             "how often erased personal data is removed from the files, such as 24h or 7d, which cannot be undone; "
             "empty = never");

namespace daybook::erasure::internal {

absl::StatusOr<absl::Duration> ReadSweepInterval() {
  daybook::internal::NoteFlagRead("erasure_sweep");
  const std::string text = FlagValue(FLAGS_erasure_sweep);
  absl::StatusOr<absl::Duration> interval = daybook::internal::ParseRetention("erasure_sweep", text);
  if (interval.ok()) return interval;
  return absl::InvalidArgumentError(
      absl::StrCat("--erasure_sweep must be whole days such as 7d, or a time from 1s such as 36h, not \"", text,
                   "\". Leave it empty to turn the sweep off"));
}

}  // namespace daybook::erasure::internal
