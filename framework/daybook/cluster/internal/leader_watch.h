#ifndef DAYBOOK_CLUSTER_INTERNAL_LEADER_WATCH_H_
#define DAYBOOK_CLUSTER_INTERNAL_LEADER_WATCH_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/cluster/internal/journal_leader.h"
#include "daybook/cluster/internal/journal_rules.h"
#include "daybook/core/strong.h"

namespace daybook::cluster {

// Tracks the leaders of the partitions that have no local replica. It reads the ends of their journals every two
// seconds, and at once if a caller reports a stale leader.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto leaders, LeaderWatch::Start(bus, "payees.journal", 16));
//   leaders->Watch(PartitionId(3));
//   const std::string address = leaders->TermOf(PartitionId(3)).address;   // "" = not known yet
//
// Thread safety: every method from any thread. The bus outlives the thread, which ends with Stop.
class LeaderWatch {
 public:
  // Errors as bus::Bus::NewConsumer.
  static absl::StatusOr<std::shared_ptr<LeaderWatch>> Start(bus::Bus& bus, std::string journal, std::size_t partitions);
  ~LeaderWatch() { Stop(); }

  void Watch(PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_);
  // Looks at it no more.
  void Forget(PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_);
  void Doubt(PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_);
  // Takes the term that a replica reports. Such reports replace the periodic look.
  void Learn(PartitionId partition, const Term& term) ABSL_LOCKS_EXCLUDED(mu_);

  // As LeaderSearch::Find. Epoch 0 until it is known.
  Term TermOf(PartitionId partition) const ABSL_LOCKS_EXCLUDED(mu_);
  // OK, or why the last look failed.
  absl::Status health() const ABSL_LOCKS_EXCLUDED(mu_);

  // Looks no more. What is known stays.
  void Stop();

 private:
  struct Watched {
    bool is_wanted = false;
    bool is_doubted = false;
    absl::Duration looked_at;
    absl::Duration learnt_at;
    Term term;
  };

  LeaderWatch(std::unique_ptr<LeaderSearch> search, std::string journal, std::size_t partitions);
  void Run(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  // The partition to look at now, if there is one.
  std::optional<std::size_t> TakeDue() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::unique_ptr<LeaderSearch> search_;  // used by the thread
  const std::string journal_;
  mutable absl::Mutex mu_;
  std::vector<Watched> partitions_ ABSL_GUARDED_BY(mu_);
  absl::Status health_ ABSL_GUARDED_BY(mu_);
  std::jthread thread_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_LEADER_WATCH_H_
