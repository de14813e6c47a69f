#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_OWN_PROCESSES_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_OWN_PROCESSES_H_

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "daybook/core/internal/log_place.h"
#include "daybook/core/strong.h"
#include "daybook/process/internal/runner/catch_up.h"
#include "daybook/runtime/partition.h"

namespace daybook::process::internal {

// Which processes this instance works for: those whose events are in partitions that it decides. If several instances
// share the log, these change. Whoever takes a partition over has to know first what was done for its processes.
//
// Thread safety: one thread.
class OwnProcesses {
 public:
  // The partition outlives it.
  explicit OwnProcesses(runtime::Partition& partition);

  // Looks which partitions this instance decides now.
  void Look();
  // A to-do list that shows the logs up to there shows all that others have done for these processes.
  const LogPlaces& ends() const { return ends_; }

  bool Has(std::string_view category, std::string_view process_key) const;
  bool has_any() const { return ready_ > 0; }
  // Whether it works for the processes in this one of logs().
  bool HasLog(std::size_t log) const { return states_[log].is_ready; }
  // Changes when any of this does.
  std::uint64_t version() const { return version_; }
  // Whether an earlier run, or another instance, may have carried out what follows from the event at this place.
  bool MayBeDone(const LogPlace& cause) const;

  const std::vector<runtime::Partition*>& logs() const { return logs_; }
  const runtime::Partition& partition() const { return partition_; }
  MissingLogs& missing() { return missing_; }
  const MissingLogs& missing() const { return missing_; }
  bool is_waiting() const { return catch_up_.is_waiting(); }

 private:
  struct Log {
    std::uint64_t term = 0;  // as Partition::term
    bool is_ready = false;
    Position begun_at;  // the log's end then
  };
  const Log& LogOf(PartitionId partition) const { return states_[states_.size() == 1 ? 0 : partition.value()]; }

  runtime::Partition& partition_;
  const std::vector<runtime::Partition*> logs_;
  std::vector<Log> states_;
  std::size_t ready_ = 0;  // of them
  std::uint64_t version_ = 0;
  MissingLogs missing_;
  CatchUp catch_up_;  // for those that are not ready
  LogPlaces ends_;    // when the last one became ready
};

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_OWN_PROCESSES_H_
