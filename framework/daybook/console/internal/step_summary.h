#ifndef DAYBOOK_CONSOLE_INTERNAL_STEP_SUMMARY_H_
#define DAYBOOK_CONSOLE_INTERNAL_STEP_SUMMARY_H_

#include <boost/json/array.hpp>

#include "absl/status/statusor.h"
#include "daybook/console/internal/scan.h"

namespace daybook::console::internal {

// Returns what happened in one event of a process instance, in order. Each item has a short `text`, such as
// "card: refused", a `detail` that may quote a partner or an operator, and a `tone` of "good", "warn", "bad" or "".
// Thread safety: as Source.
absl::StatusOr<boost::json::array> SummarizeStep(const Source& source, const Entry& entry);

}  // namespace daybook::console::internal

#endif  // DAYBOOK_CONSOLE_INTERNAL_STEP_SUMMARY_H_
