#ifndef DAYBOOK_CLUSTER_INTERNAL_CANDIDACY_H_
#define DAYBOOK_CLUSTER_INTERNAL_CANDIDACY_H_

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"
#include "daybook/bus/internal/membership.h"
#include "daybook/cluster/internal/hosted_partition.h"
#include "daybook/cluster/internal/journal_watch.h"
#include "daybook/cluster/internal/leader_eligibility.h"
#include "daybook/cluster/internal/member.h"
#include "daybook/cluster/internal/peers.h"
#include "daybook/cluster/internal/watched_producer.h"

namespace daybook::cluster::internal {

// Keeps an instance in the journal's group for as long as it would be a useful leader. It observes the instance, lets
// LeaderEligibility decide, and joins or leaves.
//
// Thread safety: Start from one thread, then every method from any thread.
class Candidacy {
 public:
  // Everything that it refers to must be usable until Leave.
  struct Options {
    bus::MembershipOptions group;  // its name is the instance's address
    bus::Admin& admin;
    Peers& peers;
    const JournalWatch& journal;
    const WatchedProducer& producer;
    std::function<std::vector<PartitionState>()> partitions;
    std::function<absl::StatusOr<std::unique_ptr<Member>>()> join;
    // Is told why the instance has resigned, and OK when it returns.
    std::function<void(const absl::Status&)> on_resignation;
  };

  explicit Candidacy(Options options);

  // Joins if the members and this instance reach each other within seconds, and otherwise later.
  // Errors as Member::Join.
  absl::Status Start();
  // Leaves the group permanently.
  void Leave();

  // OK, or why it stays out of the group for now; reason INSTANCE_ISOLATED.
  absl::Status isolation() const;
  // As Member::health.
  absl::Status health() const;

 private:
  void Run(const std::stop_token& stop);
  void Observe(absl::Duration elapsed);
  bool NeedsMembers(const PeerStates& peers) const;
  void ListMembers();
  void PublishIsolation();
  // Joins or leaves, as LeaderEligibility has decided.
  absl::Status Apply();
  std::shared_ptr<Member> member() const;

  const Options options_;

  // Used by Start, and then by the thread.
  LeaderEligibility eligibility_;
  std::optional<std::multiset<std::string>> members_;
  absl::Duration listed_at_;
  bool has_warned_of_listing_ = false;

  mutable absl::Mutex mu_;
  std::shared_ptr<Member> member_ ABSL_GUARDED_BY(mu_);
  absl::Status isolation_ ABSL_GUARDED_BY(mu_);
  absl::Status join_error_ ABSL_GUARDED_BY(mu_);
  absl::Mutex leave_mu_;  // held while the thread is joined
  std::jthread thread_;
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_CANDIDACY_H_
