#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_DEADLINE_TIMERS_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_DEADLINE_TIMERS_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

// Times the short deadlines that are set in this run by the monotonic clock too, so that they are reached even if the
// wall clock is set back. Longer ones, absolute ones, and those that do not fit, follow the wall clock alone.
//
// Thread safety: one thread. The clock outlives it.
class DeadlineTimers {
 public:
  explicit DeadlineTimers(const Clock& clock) : clock_(clock) {}

  // Rows, as the projection tells them.
  void Add(const TodoRow& row);
  void Remove(std::string_view key);

  // A deadline whose duration has passed, although the wall clock has not reached it.
  std::optional<std::string> TakeElapsed();

 private:
  const Clock& clock_;
  std::map<std::string, absl::Duration, std::less<>> ends_;         // by the monotonic clock
  std::set<std::pair<absl::Duration, std::string_view>> in_order_;  // the views are of the keys of ends_
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_DEADLINE_TIMERS_H_
