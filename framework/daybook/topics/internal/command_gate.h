#ifndef DAYBOOK_TOPICS_INTERNAL_COMMAND_GATE_H_
#define DAYBOOK_TOPICS_INTERNAL_COMMAND_GATE_H_

#include <optional>
#include <string>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/runtime/partition.h"
#include "daybook/runtime/standing_partition.h"
#include "daybook/store/event_store.h"

namespace daybook::topics::internal {

// The partition of a command service. It executes commands only while the log has all events of its topics.
//
// Thread safety: every method from any thread. The log outlives it.
// Invariants:
//   1. Commands wait until the publisher has first tried to compare the topics with the log.
//   2. If the topics cannot be compared, commands are executed only if the log continues that of the last run. The
//      command topics are not read even then.
//   3. After a conflict, no command is executed until a restart, and that one must compare the topics first.
//   4. The timeline is forked, if it has to be, before the first command.
class CommandGate {
 public:
  struct Options {
    std::string data_dir;                 // "" = there is no history file
    runtime::PartitionOptions partition;  // with a claimed epoch
    bool continues_last_run = false;
  };

  CommandGate(Options options, store::EventStore& log);

  runtime::Partition& partition() { return standing_; }

  // Takes what EventPublisherOptions::on_compared gets.
  void OnCompared(const absl::Status& result) ABSL_LOCKS_EXCLUDED(change_mu_, mu_);
  // Stops the partition, and records the end of the log. Idempotent.
  void Stop(absl::Duration grace) ABSL_LOCKS_EXCLUDED(change_mu_, mu_);

  // OK, or why no commands are executed, for operators. kFailedPrecondition is final.
  absl::Status Readiness() const ABSL_LOCKS_EXCLUDED(mu_);
  // The same for the commands on topics.
  absl::Status MayReadTopics() const ABSL_LOCKS_EXCLUDED(mu_);
  // The log's timelines as text; nullopt until commands may be executed.
  std::optional<std::string> timelines() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  enum class State { kWaiting, kOpen, kClosed };

  absl::Status Open() ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mu_);
  void Close(const absl::Status& why) ABSL_EXCLUSIVE_LOCKS_REQUIRED(change_mu_);
  void RequestTimeline() const;

  const Options options_;
  store::EventStore& log_;
  runtime::StandingPartition standing_;

  absl::Mutex change_mu_ ABSL_ACQUIRED_BEFORE(mu_);
  State state_ ABSL_GUARDED_BY(change_mu_) = State::kWaiting;

  mutable absl::Mutex mu_;
  absl::Status readiness_ ABSL_GUARDED_BY(mu_);
  absl::Status comparison_ ABSL_GUARDED_BY(mu_);  // OK once the topics have been compared
  std::optional<std::string> timelines_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::topics::internal

#endif  // DAYBOOK_TOPICS_INTERNAL_COMMAND_GATE_H_
