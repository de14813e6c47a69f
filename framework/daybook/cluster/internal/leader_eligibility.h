#ifndef DAYBOOK_CLUSTER_INTERNAL_LEADER_ELIGIBILITY_H_
#define DAYBOOK_CLUSTER_INTERNAL_LEADER_ELIGIBILITY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/cluster/internal/peers.h"

namespace daybook::cluster::internal {

// What an instance sees at one moment.
struct Observation {
  PeerStates peers;
  // The addresses in the journal's group. They tell a peer that is cut off from one that has died. nullopt: unknown.
  std::optional<std::multiset<std::string>> members;
  bool reaches_brokers = true;             // of all partitions
  absl::Status journal;                    // OK, or why it cannot commit or connect
  std::vector<std::int64_t> next_offsets;  // as in v1::PeerReport
};

// Decides whether an instance should be in the group that shares out the partitions. It reads no clock and does no I/O.
// A wrong decision costs availability only, because the journal fences leaders.
//
// Thread safety: one thread at a time.
// Invariants:
//   1. It resigns only in favour of a peer that is better off, so a fault that affects all instances leaves a leader.
//   2. It returns only after the cause has been gone for a while, and waits longer after each relapse.
class LeaderEligibility {
 public:
  enum class Standing : std::uint8_t { kNew, kMember, kResigned };

  LeaderEligibility(std::string address, absl::Duration session_timeout);

  // `elapsed` is the time since the previous observation.
  void Observe(const Observation& seen, absl::Duration elapsed);

  Standing standing() const { return standing_; }
  // Why it is not a member, and what an operator should check. Empty for a member.
  const std::string& cause() const { return cause_; }
  // Whether peers may resign in favour of this instance.
  bool can_lead() const { return can_lead_; }

 private:
  void ObserveJournal(const Observation& seen);
  void ConsiderJoining(const Observation& seen);
  void ConsiderResigning(const Observation& seen, absl::Duration elapsed);
  void ConsiderReturning(const Observation& seen, absl::Duration elapsed);
  // Whether a peer has provably reached the brokers since this instance's fault began.
  bool HasSuccessor(const PeerStates& peers) const;
  std::string FindTwin(const Observation& seen) const;
  std::string DescribeJournalFault() const;
  void Become(Standing standing, std::string cause);

  const std::string address_;
  const absl::Duration session_;
  Standing standing_ = Standing::kNew;
  std::string cause_;
  bool can_lead_ = false;

  absl::Status journal_fault_;
  bool is_stuck_ = false;                                 // a replica does not advance, although a peer is ahead
  std::map<std::size_t, std::int64_t> behind_at_;         // by partition: its offset, if a peer was ahead last time
  std::map<std::string, std::uint64_t> checks_at_fault_;  // by peer: its journal_checks when the fault began

  // How long each condition has held without interruption.
  absl::Duration journal_fault_for_;
  absl::Duration link_fault_for_;
  absl::Duration sound_for_;
  absl::Duration member_for_;
  absl::Duration probation_;  // how long it must be sound before it returns
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_LEADER_ELIGIBILITY_H_
