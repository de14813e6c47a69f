#ifndef DAYBOOK_PROCESS_INTERNAL_RUNNER_PROCESS_PROGRESS_H_
#define DAYBOOK_PROCESS_INTERNAL_RUNNER_PROCESS_PROGRESS_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/runtime/internal/leader_work.h"

namespace daybook::process {
class ProcessRunner;
}  // namespace daybook::process

namespace daybook::process::internal {

// Tells whether another leader might do better at the work of one process manager. That is so while a call waits for
// its retry because the partner cannot be reached, and while the runner's thread hangs. Steps do not count as
// progress, because new instances keep starting while all calls fail.
//
// Thread safety: every method from any thread.
class ProcessProgress {
 public:
  // Keeps a partition pending while it exists, and until any call to the same name gets a response.
  using Unanswered = std::shared_ptr<const void>;

  // Notes how an attempt has ended. The caller keeps the result for as long as it retries the call.
  Unanswered NoteCall(PartitionId partition, const std::string& to, const absl::Status& result);
  // The runner's thread calls it in each of its rounds.
  void NoteRound();

  runtime::internal::WorkProgress Of(PartitionId partition) const;

 private:
  std::atomic<std::int64_t> round_at_ms_ = 0;  // monotonic; 0 before the first

  mutable absl::Mutex mu_;
  std::map<PartitionId, std::uint64_t> responses_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, std::map<PartitionId, std::weak_ptr<const void>>> unanswered_ ABSL_GUARDED_BY(mu_);  // by name
};

// Returns the work of each process manager and outbox. The runner must outlive its use.
std::vector<runtime::internal::LeaderWork> LeaderWorkOf(const ProcessRunner& runner);

}  // namespace daybook::process::internal

#endif  // DAYBOOK_PROCESS_INTERNAL_RUNNER_PROCESS_PROGRESS_H_
