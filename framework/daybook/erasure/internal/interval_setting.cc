// A separate object, so that only programs with a sweep have this setting.
#include <string>

#include "daybook/base/config.h"
#include "daybook/base/internal/embedding.h"
#include "daybook/erasure/internal/start.h"

DAYBOOK_FLAG(std::string, erasure_sweep, "Erasure", "24h",
             "how often erased personal data is removed from the files, such as 1h or 7d, or never; a sweep cannot be "
             "undone, so the first one on existing data waits for a day");

namespace daybook::erasure::internal {

absl::StatusOr<absl::Duration> ReadSweepInterval() {
  daybook::internal::NoteFlagRead("erasure_sweep");
  return ParseSweepInterval(FlagValue(FLAGS_erasure_sweep));
}

}  // namespace daybook::erasure::internal
