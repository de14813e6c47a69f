#include "daybook/cluster/internal/leader_eligibility.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace daybook::cluster::internal {
namespace {

// In session timeouts.
constexpr double kLinkFaultSessions = 1.5;  // a dead peer has left the group by then
constexpr double kLastResortSessions = 2;   // if all links are cut, the lowest address sees the others resign first
constexpr int kProbationSessionsMax = 32;
constexpr int kStableSessions = 20;  // after this time, a new fault does not count as a relapse

// The first of these checks may have begun before the fault.
constexpr std::uint64_t kChecksAsProof = 2;

using BrokenLinks = std::map<std::string, std::set<std::string>>;  // from each address to the other ends

bool AnyPeerCanLead(const PeerStates& peers) {
  return std::ranges::any_of(peers,
                             [](const auto& peer) { return peer.second.report && peer.second.report->can_lead(); });
}

bool IsAnyPeerHeard(const PeerStates& peers) {
  return std::ranges::any_of(peers, [](const auto& peer) { return peer.second.report.has_value(); });
}

bool IsAnyPeerAhead(const PeerStates& peers, int partition, std::int64_t next) {
  return std::ranges::any_of(peers, [&](const auto& peer) {
    const std::optional<v1::PeerReport>& report = peer.second.report;
    return report && partition < report->next_offsets_size() && report->next_offsets(partition) > next;
  });
}

// Returns "" if calls are known to work in both directions.
std::string DescribeLink(const std::string& own, const std::string& other, const PeerStates& peers) {
  const auto found = peers.find(other);
  const PeerState peer = found == peers.end() ? PeerState() : found->second;
  if (!peer.is_reached()) {
    return absl::StrCat("it cannot reach the instance at ", other, " (",
                        peer.response ? peer.response->status().message() : "no response yet",
                        "). Check the network between them, and that both use TLS with the same CA, or neither does");
  }
  if (!peer.report || absl::c_linear_search(peer.report->reached(), own)) return "";
  return absl::StrCat("the instance at ", other, " cannot reach it at ", own,
                      ". That instance's /cluster has the error. Check the network, and --cluster_advertised_address");
}

std::string FindUnconfirmedLink(const std::string& own, const Observation& seen) {
  for (const std::string& member : seen.members.value_or(std::multiset<std::string>())) {
    if (member == own) continue;
    if (std::string fault = DescribeLink(own, member, seen.peers); !fault.empty()) return fault;
  }
  return "";
}

BrokenLinks BrokenLinksAmong(const std::multiset<std::string>& members, const std::string& own,
                             const PeerStates& peers) {
  BrokenLinks links;
  const auto add = [&](const std::string& a, const std::string& b) {
    if (a == b || !members.contains(a) || !members.contains(b)) return;
    links[a].insert(b);
    links[b].insert(a);
  };
  for (const auto& [address, peer] : peers) {
    if (peer.is_unreachable()) add(own, address);
    if (!peer.report) continue;
    for (const std::string& other : peer.report->unreachable()) add(address, other);
    for (const std::string& other : peer.report->unreached_by()) add(address, other);
  }
  return links;
}

// Removes the member with the most broken links, or else the highest address, until the rest are fully connected.
// Returns why this instance is among the removed ones, or "".
std::string FindLinkFault(const std::string& own, const Observation& seen) {
  if (!seen.members) return "";
  BrokenLinks links = BrokenLinksAmong(*seen.members, own, seen.peers);
  const auto rank = [](const auto& entry) { return std::pair(entry.second.size(), entry.first); };
  while (!links[own].empty()) {
    const std::string worst = std::ranges::max_element(links, {}, rank)->first;
    if (worst == own) return DescribeLink(own, *links[own].begin(), seen.peers);
    links.erase(worst);
    for (auto& [address, others] : links) others.erase(worst);
  }
  return "";
}

}  // namespace

LeaderEligibility::LeaderEligibility(std::string address, absl::Duration session_timeout)
    : address_(std::move(address)), session_(session_timeout) {}

void LeaderEligibility::Observe(const Observation& seen, absl::Duration elapsed) {
  ObserveJournal(seen);
  switch (standing_) {
    case Standing::kNew:
      ConsiderJoining(seen);
      break;
    case Standing::kMember:
      ConsiderResigning(seen, elapsed);
      break;
    case Standing::kResigned:
      ConsiderReturning(seen, elapsed);
      break;
  }
  can_lead_ = standing_ == Standing::kMember && journal_fault_.ok() && seen.reaches_brokers;
}

void LeaderEligibility::ObserveJournal(const Observation& seen) {
  journal_fault_ = seen.journal;
  is_stuck_ = false;
  const auto before = std::exchange(behind_at_, {});
  for (std::size_t i = 0; i < seen.next_offsets.size(); ++i) {
    const std::int64_t next = seen.next_offsets[i];
    if (next < 0 || !IsAnyPeerAhead(seen.peers, static_cast<int>(i), next)) continue;
    behind_at_[i] = next;
    if (!before.contains(i) || before.at(i) != next) continue;
    is_stuck_ = true;
    journal_fault_.Update(absl::UnavailableError(absl::StrCat("it cannot read partition ", i, " of the journal")));
  }
  if (journal_fault_.ok()) return checks_at_fault_.clear();
  for (const auto& [address, peer] : seen.peers) {
    if (!peer.report) continue;
    std::uint64_t& checks = checks_at_fault_.emplace(address, peer.report->journal_checks()).first->second;
    checks = std::min<std::uint64_t>(checks, peer.report->journal_checks());  // a restarted peer counts from 0
  }
}

bool LeaderEligibility::HasSuccessor(const PeerStates& peers) const {
  return std::ranges::any_of(peers, [this](const auto& peer) {
    const std::optional<v1::PeerReport>& report = peer.second.report;
    return report && report->can_lead() && report->journal_checks() >= checks_at_fault_.at(peer.first) + kChecksAsProof;
  });
}

std::string LeaderEligibility::DescribeJournalFault() const {
  return absl::StrCat(journal_fault_.message(),
                      ", while other instances can. Check its connection and rights at every broker");
}

std::string LeaderEligibility::FindTwin(const Observation& seen) const {
  const std::size_t own_entries = standing_ == Standing::kMember ? 1 : 0;
  if (!seen.members || seen.members->count(address_) <= own_entries) return "";
  return absl::StrCat("the group already has a member at ", address_,
                      ". After a crash, that ends within the session timeout. Otherwise give each instance its own "
                      "--cluster_advertised_address");
}

void LeaderEligibility::ConsiderJoining(const Observation& seen) {
  cause_ = FindTwin(seen);
  if (cause_.empty()) cause_ = FindUnconfirmedLink(address_, seen);
  if (cause_.empty()) Become(Standing::kMember, "");
}

void LeaderEligibility::ConsiderResigning(const Observation& seen, absl::Duration elapsed) {
  member_for_ += elapsed;
  const bool is_worse_off = !journal_fault_.ok() && AnyPeerCanLead(seen.peers);
  journal_fault_for_ = is_worse_off ? journal_fault_for_ + elapsed : absl::ZeroDuration();
  if (is_worse_off && journal_fault_for_ >= session_ && HasSuccessor(seen.peers)) {
    return Become(Standing::kResigned, DescribeJournalFault());
  }
  std::string link_fault = FindLinkFault(address_, seen);
  if (link_fault.empty()) link_fault = FindTwin(seen);
  link_fault_for_ = link_fault.empty() ? absl::ZeroDuration() : link_fault_for_ + elapsed;
  const bool is_lowest = seen.members && seen.members->find(address_) == seen.members->begin();
  if (link_fault_for_ > session_ * (is_lowest ? kLastResortSessions : kLinkFaultSessions)) {
    Become(Standing::kResigned, std::move(link_fault));
  }
}

void LeaderEligibility::ConsiderReturning(const Observation& seen, absl::Duration elapsed) {
  if (seen.members && seen.members->empty()) return Become(Standing::kMember, "");  // any leader is better than none
  std::string cause = FindUnconfirmedLink(address_, seen);
  if (cause.empty()) cause = FindTwin(seen);
  if (!journal_fault_.ok() && (is_stuck_ || AnyPeerCanLead(seen.peers))) cause = DescribeJournalFault();
  if (!seen.reaches_brokers && !IsAnyPeerHeard(seen.peers)) cause = cause_;  // nothing shows that it has changed
  sound_for_ = cause.empty() ? sound_for_ + elapsed : absl::ZeroDuration();
  if (!cause.empty()) cause_ = std::move(cause);
  if (sound_for_ >= probation_) Become(Standing::kMember, "");
}

void LeaderEligibility::Become(Standing standing, std::string cause) {
  if (standing == Standing::kResigned) {
    const bool is_relapse = member_for_ < session_ * kStableSessions;
    probation_ = is_relapse ? std::clamp(2 * probation_, session_, session_ * kProbationSessionsMax) : session_;
  }
  standing_ = standing;
  cause_ = std::move(cause);
  journal_fault_for_ = link_fault_for_ = sound_for_ = member_for_ = absl::ZeroDuration();
}

}  // namespace daybook::cluster::internal
