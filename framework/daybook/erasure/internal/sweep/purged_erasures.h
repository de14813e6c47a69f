#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_PURGED_ERASURES_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_PURGED_ERASURES_H_

#include <cstdint>
#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/peers/local_replicas.h"

namespace daybook::erasure::internal {

// Marks erasures as swept once the checkpoints that may still hold their values have left the data directory. After a
// restart, an erasure that was waiting here is swept again. Thread safety: any thread.
class PurgedErasures {
 public:
  // The list and the replicas outlive it. `replicas` is null without --copies; their leftovers count as checkpoints do.
  PurgedErasures(const std::string& data_dir, ErasureList& list, LocalReplicas* replicas)
      : data_dir_(data_dir), list_(list), replicas_(replicas) {}

  // Adds pending erasures whose values have just left the stores, and calls Update.
  absl::Status Add(std::vector<ErasureNote> erasures) ABSL_LOCKS_EXCLUDED(mu_);
  absl::Status Update() ABSL_LOCKS_EXCLUDED(mu_);
  // Returns the packed places of the erasures that are waiting.
  std::set<std::uint64_t> Waiting() const ABSL_LOCKS_EXCLUDED(mu_);

 private:
  struct Purge {
    std::vector<ErasureNote> erasures;
    std::vector<std::filesystem::path> checkpoints;
    absl::Status reported = {};
  };

  const std::filesystem::path data_dir_;
  ErasureList& list_;
  LocalReplicas* const replicas_;
  mutable absl::Mutex mu_;
  std::vector<Purge> purges_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_PURGED_ERASURES_H_
