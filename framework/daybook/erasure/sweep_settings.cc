// A separate object, so that only programs that can hold a log have this setting.
#include <memory>
#include <string>
#include <utility>

#include "daybook/base/config.h"
#include "daybook/base/status.h"
#include "daybook/erasure/internal/start.h"
#include "daybook/erasure/sweep.h"

DAYBOOK_FLAG(std::string, erasure_register, "Erasure", "",
             "a second copy of the erasure register, on another volume; if the data directory is lost, it has the "
             "erasures since the last backup; once set, the data requires it; empty = none");
DAYBOOK_FLAG(bool, drop_erasure_register, "Erasure", false,
             "start without the second copy of the erasure register that the data requires, and stop requiring it; "
             "needed once");

namespace daybook::erasure {

absl::StatusOr<SweepOptions> internal::ReadSweepOptions() {
  DAYBOOK_ASSIGN_OR_RETURN(const absl::Duration interval, ReadSweepInterval());
  SweepOptions options = {.interval = interval,
                          .register_file = FlagValue(FLAGS_erasure_register),
                          .drops_register = FlagValue(FLAGS_drop_erasure_register)};
  if (options.drops_register && !options.register_file.empty()) {
    return absl::InvalidArgumentError("--drop_erasure_register contradicts --erasure_register. Remove one of them");
  }
  return options;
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
