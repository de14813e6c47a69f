#ifndef DAYBOOK_APP_INTERNAL_DATA_COPY_H_
#define DAYBOOK_APP_INTERNAL_DATA_COPY_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "daybook/core/log_place.h"

namespace daybook::app::internal {

// A place outside the data directory that holds copies of the service's data. `daybook erasures` lists it.
// The functions are called from any thread, until the host stops.
struct DataCopy {
  std::string place;  // "journal payee.journal"
  // Returns how long a record may remain after it was written: infinite if for ever, and nullopt if that is unknown. It
  // may ask a broker, and then blocks for a few seconds at most.
  std::function<std::optional<absl::Duration>()> lifetime;
  std::string remedy = {};  // tells an operator how to remove copies that do not expire
  // Set if the place is fed from the log. Returns whether it has all events up to this one. It does not block.
  std::function<bool(LogPlace)> has_passed = {};
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_DATA_COPY_H_
