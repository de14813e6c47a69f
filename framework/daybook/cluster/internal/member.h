#ifndef DAYBOOK_CLUSTER_INTERNAL_MEMBER_H_
#define DAYBOOK_CLUSTER_INTERNAL_MEMBER_H_

#include <functional>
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
#include "daybook/bus/internal/membership.h"
#include "daybook/cluster/internal/hosted_partition.h"

namespace daybook::cluster {

// An instance in the group that shares out the partitions of a journal. It reports for which partitions the group
// proposes this instance.
//
//   const bus::MembershipOptions options = {.group = "payees", .topics = {"payees.journal"}};
//   DAYBOOK_ASSIGN_OR_RETURN(auto member, Member::Join(options, bus, partitions, assign));
//   …
//   member->Leave();       // first, so that others take over
//   for (auto& replica : replicas) replica->Stop(grace);
//
// An instance with a stopped replica leaves the group, since it could not serve what it is given. One that the
// brokers refuse keeps trying to join.
//
// Thread safety: every method from any thread.
class Member {
 public:
  // Is told the group's generation and this instance's partitions, which may be none. Generation -1 = no member.
  using Proposed = std::function<void(bus::Generation generation, const std::vector<bool>& is_ours)>;

  // `partitions` has all of the journal in order. They and the bus outlive it. Waits a few seconds for the brokers'
  // first response. Errors as Bus::Join; kInvalidArgument: the brokers refuse an option, such as the session timeout.
  static absl::StatusOr<std::unique_ptr<Member>> Join(const bus::MembershipOptions& options, bus::Bus& bus,
                                                      std::vector<HostedPartition*> partitions, Proposed proposed);
  ~Member() { Leave(); }

  // Partitions go to other instances at once. This one continues until they begin.
  void Leave();

  // OK, or why this instance is not in the group.
  absl::Status health() const;

 private:
  Member(std::unique_ptr<bus::Membership> membership, std::vector<HostedPartition*> partitions, Proposed proposed,
         const absl::StatusOr<std::optional<bus::OwnershipChange>>& first);

  void Run(const std::stop_token& stop, absl::StatusOr<std::optional<bus::OwnershipChange>> change);
  // Why this instance has to leave.
  absl::Status Check() const;
  void Tell(const bus::OwnershipChange& change);
  void TellNone(bus::Generation generation);
  void NoteRefusal(const absl::Status& refusal);

  const std::unique_ptr<bus::Membership> membership_;  // driven by the thread
  const std::vector<HostedPartition*> partitions_;
  const Proposed proposed_;
  bus::Generation told_ = bus::Generation(-1);  // used by the thread
  mutable absl::Mutex mu_;
  absl::Status left_ ABSL_GUARDED_BY(mu_);
  absl::Mutex leave_mu_;  // held by the one who joins
  std::jthread thread_;
};

}  // namespace daybook::cluster

#endif  // DAYBOOK_CLUSTER_INTERNAL_MEMBER_H_
