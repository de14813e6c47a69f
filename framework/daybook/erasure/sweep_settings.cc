// A separate object, so that only programs that can hold a log have this setting.
#include <memory>
#include <string>
#include <utility>

#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/erasure/sweep.h"

DAYBOOK_FLAG(std::string, erasure_register, "Erasure", "",
             "a file outside the data directory that records each erasure; after a restore, no data is served until "
             "the log has all of them; empty = none");

namespace daybook::erasure {

absl::StatusOr<SweepOptions> internal::ReadSweepOptions() {
  DAYBOOK_ASSIGN_OR_RETURN(const absl::Duration interval, ReadSweepInterval());
  return SweepOptions{interval, FlagValue(FLAGS_erasure_register)};
}

std::unique_ptr<app::Extension> Sweep() { return internal::NewSweepExtension(&internal::ReadSweepOptions); }

std::unique_ptr<app::Extension> SweepAndRepeat(RepeatErasure repeat) {
  return internal::NewSweepExtension([repeat = std::move(repeat)] {
    absl::StatusOr<SweepOptions> options = internal::ReadSweepOptions();
    if (options.ok()) options->repeat = repeat;
    return options;
  });
}

}  // namespace daybook::erasure
