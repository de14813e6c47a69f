#ifndef DAYBOOK_ENGINE_INTERNAL_COMMAND_GATE_H_
#define DAYBOOK_ENGINE_INTERNAL_COMMAND_GATE_H_

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/internal/history.h"
#include "daybook/runtime/internal/standing_partition.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/internal/history_file.h"

namespace daybook::app::internal {

// Lets a standalone engine execute commands only while its logs have all events of its topics.
//
// Thread safety: call NewPartition first, and then any method from any thread. The logs, the partitions and the history
// outlive it.
// Invariants:
//   1. Commands wait until the publisher has first tried to compare the topics with the log.
//   2. If the topics cannot be compared, commands are executed only if the log continues that of the last run. The
//      command topics are not read even then.
//   3. After a conflict, no command is executed until a restart, and that one must compare the topics first.
//   4. The timeline is forked, if it has to be, before the first command.
class CommandGate {
 public:
  using Logs = std::vector<store::internal::ClaimedLog>;

  // Without a `data_dir`, there is no history file.
  static absl::StatusOr<std::unique_ptr<CommandGate>> Create(std::string data_dir, Logs logs, History& history);
  // Returns the partition with the number in `options`. Call it once for each log.
  std::unique_ptr<runtime::Partition> NewPartition(runtime::PartitionOptions options);

  // Refuses commands until the gate opens, instead of queueing them.
  void RefuseWhileWaiting() ABSL_LOCKS_EXCLUDED(change_mu_);
  // Treats the log as one that does not continue the last run. Call it before OnCompared.
  void RequireComparison() { continues_last_run_ = false; }
  // Waits until the gate has opened or closed, or the timeout has passed.
  void AwaitDecision(absl::Duration timeout) ABSL_LOCKS_EXCLUDED(change_mu_);
  // Takes what EventPublisherOptions::on_compared gets.
  void OnCompared(const absl::Status& result) ABSL_LOCKS_EXCLUDED(change_mu_, mu_);
  // Stops `all`, which joins the partitions, and records the ends of the logs. Idempotent.
  void Stop(runtime::Partition& all, absl::Duration grace) ABSL_LOCKS_EXCLUDED(change_mu_, mu_);

  // OK, or why no commands are executed, for operators. kFailedPrecondition is final.
  absl::Status Readiness() const ABSL_LOCKS_EXCLUDED(mu_);
  // The same for the commands on topics.
  absl::Status MayReadTopics() const ABSL_LOCKS_EXCLUDED(mu_);
  // The first log's timelines as text; nullopt until commands may be executed.
  std::optional<std::string> timelines() const ABSL_LOCKS_EXCLUDED(mu_);
  bool may_fork() const { return !continues_last_run_ && !timelines(); }

 private:
  enum class State { kWaiting, kOpen, kClosed };

  CommandGate(std::string data_dir, Logs logs, History& history);

  void RefuseCommands() ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mu_);
  absl::Status Open() ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mu_);
  void Close(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mu_);
  void RequestTimeline() const;

  const std::string data_dir_;
  const Logs logs_;
  History& history_;
  std::atomic<bool> continues_last_run_ = false;
  std::vector<runtime::StandingPartition*> partitions_;  // constant once the engine is open

  absl::Mutex change_mu_ ABSL_ACQUIRED_BEFORE(mu_);
  State state_ ABSL_GUARDED_BY(change_mu_) = State::kWaiting;

  mutable absl::Mutex mu_;
  absl::Status readiness_ ABSL_GUARDED_BY(mu_);
  absl::Status comparison_ ABSL_GUARDED_BY(mu_);  // OK once the topics have been compared
  std::optional<std::string> timelines_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_COMMAND_GATE_H_
