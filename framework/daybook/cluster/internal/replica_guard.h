#ifndef DAYBOOK_CLUSTER_INTERNAL_REPLICA_GUARD_H_
#define DAYBOOK_CLUSTER_INTERNAL_REPLICA_GUARD_H_

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/cluster/internal/instance.h"
#include "daybook/cluster/internal/known_terms.h"
#include "daybook/cluster/internal/peers.h"
#include "daybook/cluster/internal/replica_source.h"

namespace daybook::cluster::internal {

// Decides which replicas count. It verifies the local ones in the background, and has peers verify theirs.
//
// Thread safety: Start and Stop from one thread; everything else from any thread.
// Invariants:
//   1. A replica is deleted only for peers' replicas that were verified after its deletion became due.
//   2. A replica that is known to be damaged is never copied, and stays until its replacement has been verified.
//   3. One replica is verified at a time, at a bounded rate.
class ReplicaGuard {
 public:
  static constexpr const char* kSubject = "verify";

  // All must be usable until Stop.
  ReplicaGuard(const InstanceOptions& options, bus::Bus& bus, forwarding::CommandLinks& links, const Peers& peers,
               const KnownTerms& terms);
  void Start(std::vector<HostedPartition*> partitions);
  void Stop();

  ReplicaSource& source() { return source_; }
  // Counts the verified replicas that peers keep. It starts their verification, so call it repeatedly.
  std::size_t CountVerifiedElsewhere(PartitionId partition) ABSL_LOCKS_EXCLUDED(mu_);
  // Responds to a peer's v1::VerifyRequest.
  absl::StatusOr<std::string> Respond(const std::string& body) ABSL_LOCKS_EXCLUDED(mu_);

  // Without options.copies, the stores belong to the engine, so only the next start can put a replacement in place.
  // Returns why no replacement could be received.
  absl::Status repair_error() const ABSL_LOCKS_EXCLUDED(mu_);
  // Returns whether one is waiting, and a peer can take over meanwhile.
  bool needs_restart(const std::string& own_address) const;

 private:
  // Times are on the monotonic clock.
  struct Checks {
    std::weak_ptr<store::EventStore> replica;                // that has passed
    absl::Duration passed_from = -absl::InfiniteDuration();  // when that check began
    absl::Duration wanted_from = -absl::InfiniteDuration();  // a peer waits for one that begins after this
    absl::Duration due;
    absl::Duration length;                                  // of the last check, at the bounded rate
    absl::Duration counted_at = -absl::InfiniteDuration();  // when it last asked the peers
    absl::Duration counting_since;
  };

  CopySources FindHolders(PartitionId partition) const;
  absl::Status AskToVerify(const std::string& address, PartitionId partition, absl::Duration age_max) const;
  std::optional<PartitionId> NextToScrub() ABSL_LOCKS_EXCLUDED(mu_);
  void Scrub(PartitionId partition, const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  void Repair(const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);

  const InstanceOptions& options_;
  forwarding::CommandLinks& links_;
  const Peers& peers_;
  const KnownTerms& terms_;
  ReplicaSource source_;
  std::vector<HostedPartition*> partitions_;  // constant after Start
  std::atomic<bool> has_replacement_ = false;

  mutable absl::Mutex mu_;
  std::map<PartitionId, Checks> checks_ ABSL_GUARDED_BY(mu_);
  absl::Status repair_error_ ABSL_GUARDED_BY(mu_);

  std::jthread scrubber_;
  std::jthread repairer_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_REPLICA_GUARD_H_
