#ifndef DAYBOOK_API_INTERNAL_BATCH_MEMORY_H_
#define DAYBOOK_API_INTERNAL_BATCH_MEMORY_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/base/internal/budget.h"
#include "daybook/base/reason.h"

namespace daybook::app::internal {

// Counts a batch's writes and their responses against the memory for requests, because they take far more than its
// body. Keep the lease until the response is built. Errors: kUnavailable, with the reason OVERLOADED.
inline absl::StatusOr<daybook::internal::Lease> ReserveBatch(std::size_t writes) {
  constexpr std::size_t kWriteBytes = 4 << 10;
  daybook::internal::Lease memory(daybook::internal::Budget::OfProcess().request_bytes());
  if (memory.Take(writes * kWriteBytes)) return memory;
  const absl::Status refusal = absl::UnavailableError(
      "Too many writes are in flight, so none of this batch was executed. Try again later, or on another instance.");
  return WithRetryAfter(WithReason(refusal, "OVERLOADED"), absl::Seconds(1));
}

}  // namespace daybook::app::internal

#endif  // DAYBOOK_API_INTERNAL_BATCH_MEMORY_H_
