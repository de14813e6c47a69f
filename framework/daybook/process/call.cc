#include "daybook/process/call.h"

#include "absl/strings/cord.h"
#include "daybook/base/reason.h"
#include "daybook/base/strings.h"
#include "daybook/process/internal/refusals.h"

namespace daybook::process {

absl::Status CallRefusedError(std::string_view message) {
  return WithReason(absl::FailedPreconditionError(ToAbsl(message)), internal::kCallRefused);
}

absl::Status WithResponse(absl::Status error, std::string_view response) {
  constexpr std::size_t kResponseBytesMax = 1000;
  if (response.empty()) return error;
  error.SetPayload(ToAbsl(internal::kResponsePayload),
                   absl::Cord(absl::string_view(ReplaceInvalidUtf8(response.substr(0, kResponseBytesMax)))));
  return error;
}

}  // namespace daybook::process
