#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_BACKLOG_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_BACKLOG_H_

#include <cstddef>
#include <limits>

#include "daybook/base/internal/budget.h"

namespace daybook::process::internal {

// Counts the memory of one queue of pending work against the process's budget. What does not fit stays on the to-do
// list, and is read when the queue has shrunk.
//
// Thread safety: every method from any thread. It outlives its leases.
// Invariant: a queue takes no more than it leaves to the others, so a partner that hangs cannot stop other work.
class Backlog {
 public:
  // Every queue may hold this much, whatever the others hold.
  static constexpr std::size_t kGuaranteedBytes = std::size_t{1} << 20U;

  daybook::internal::Lease NewLease() { return daybook::internal::Lease(bytes_); }

  bool HasRoom() const { return bytes_.used() < kGuaranteedBytes || bytes_.HasRoom(bytes_.used()); }
  // For work that can shorten the queue, such as timeouts. It may also take what the queue has left to the others.
  bool HasReserve() const { return bytes_.used() < kGuaranteedBytes || bytes_.HasRoom(0); }

 private:
  daybook::internal::Allowance bytes_{std::numeric_limits<std::size_t>::max(),
                                      &daybook::internal::Budget::OfProcess().backlog_bytes()};
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_BACKLOG_H_
