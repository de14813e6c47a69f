#include "daybook/process/call.h"

#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/process/internal/refusals.h"

namespace daybook::process {

absl::Status CallRefusedError(std::string_view message) {
  return WithReason(absl::FailedPreconditionError(ToAbsl(message)), internal::kCallRefused);
}

}  // namespace daybook::process
