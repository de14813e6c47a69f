#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_CATCH_UP_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_CATCH_UP_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/time/time.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/process/internal/runner/missing_logs.h"
#include "daybook/runtime/partition.h"

namespace daybook::process::internal {

// Where the logs end on this instance now.
LogPlaces EndsOf(const std::vector<runtime::Partition*>& logs);

// Whether `places` are all at least as far as `others`.
bool IsPast(const LogPlaces& places, const LogPlaces& others);

// Waits, without a thread, until this instance has all that was committed at some moment, by any instance. Alone, it
// has that at once. It does not wait for missing partitions, so their ends say nothing.
//
//   catch_up.Begin();
//   …
//   if (const LogPlaces* const ends = catch_up.Ends()) …   // all of it is before these places
//
// Thread safety: one thread.
class CatchUp {
 public:
  // The arguments outlive it.
  CatchUp(const std::vector<runtime::Partition*>& logs, MissingLogs& missing) : logs_(&logs), missing_(&missing) {}

  // Also anew.
  void Begin();
  // nullptr until this instance has it.
  const LogPlaces* Ends();
  void Forget() { asked_.clear(); }

  bool has_begun() const { return !asked_.empty(); }
  // Whether it waits for other instances' events.
  bool is_waiting() const { return has_begun() && !ends_.has_value(); }

 private:
  const std::vector<runtime::Partition*>* logs_;
  MissingLogs* missing_;
  absl::Duration overdue_at_;         // monotonic
  std::vector<std::uint64_t> asked_;  // by partition
  std::optional<LogPlaces> ends_;
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_CATCH_UP_H_
