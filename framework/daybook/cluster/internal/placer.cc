#include "daybook/cluster/internal/placer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/clock.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/replica_range.h"
#include "daybook/runtime/internal/noted_processes.h"

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kStepWhileChanging = absl::Milliseconds(25);
constexpr absl::Duration kStepWhileCalm = absl::Milliseconds(500);
// After so many session timeouts, a plan is made without the members that have not reported.
constexpr double kMembersWaitSessions = 0.5;
// Added to the time in which a planner that is dead or cut off leaves the group. Then the group's assignment applies.
constexpr absl::Duration kPlanWait = absl::Seconds(10);
constexpr int kPlanWaitSessions = 4;
// How long a partition waits for one of its holders, so that instances can stop or start one after the other.
constexpr absl::Duration kHolderWait = absl::Seconds(20);

v1::Share DutiesOf(const InstanceOptions& options) {
  v1::Share share;
  share.set_generation(-1);
  share.set_zone(options.zone);
  share.set_copies(static_cast<std::uint32_t>(options.copies));
  for (const std::string& role : options.roles) share.add_roles(role);
  for (const std::string& process : options.retired_processes) share.add_retired(process);
  for (const std::string& process : options.partition.processes) {
    if (!Covers(share, process)) share.add_processes(process);
  }
  return share;
}

void LearnLeaders(const v1::Share& share, LeaderWatch& leaders) {
  PartitionId partition;
  for (const v1::Share::Partition& held : share.partitions()) {
    if (const auto writer = Uuid::FromBytes(held.writer())) {
      const Term term = {WriterEpoch(held.epoch()), *writer, RecordNumber(1), bus::Generation(held.generation()),
                         held.leader()};
      leaders.Learn(partition, term);
    }
    partition = partition.Next();
  }
}

bool NeedsPlan(const Shares& all) {
  const auto is_unfit = [](const v1::Share::Partition& held) { return held.is_damaged() || !held.stalled().empty(); };
  return absl::c_any_of(all, [&](const auto& one) {
    if (absl::c_any_of(one.second.partitions(), is_unfit)) return true;
    return one.second.copies() > 0 || !one.second.stopped().empty() || !MissingDuties(one.second, all).empty();
  });
}

// Returns whether a partition has no leader, or one that lacks a duty.
bool LeavesWorkUndone(const v1::Placement& plan, const Shares& members) {
  std::set<std::string> leaders;
  for (const v1::Placement::Partition& placed : plan.partitions()) leaders.insert(placed.leader());
  return leaders.contains("") || absl::c_any_of(members, [&](const auto& one) {
           return leaders.contains(one.first) && !MissingDuties(one.second, members).empty();
         });
}

// The members' reports lag behind the plan. Planning from them would undo decisions that are in progress.
Shares AsPlanned(Shares members, const v1::Placement& plan) {
  for (const std::string& address : plan.members()) {
    members.at(address).set_is_new(false);
    for (int i = 0; i < plan.partitions_size(); ++i) {
      v1::Share::Partition& held = *members.at(address).mutable_partitions(i);
      held.set_is_wanted(absl::c_linear_search(plan.partitions(i).keepers(), address));
      held.set_is_leader(plan.partitions(i).leader() == address);
    }
  }
  return members;
}

}  // namespace

Placer::Placer(const InstanceOptions& options, Peers& peers, ProgressWatch& progress)
    : options_(options),
      duties_(DutiesOf(options)),
      peers_(peers),
      progress_(progress),
      own_(duties_),
      admission_(options.admission_file),
      share_gate_(options.share_file) {
  peers_.SetShare(duties_);  // a report without a share is refused
}

absl::Status Placer::Start(std::string address, std::vector<HostedPartition*> partitions, LeaderWatch* leaders,
                           Refuse refuse) {
  const absl::MutexLock lock(&mu_);
  address_ = std::move(address);
  partitions_ = std::move(partitions);
  leaders_ = leaders;
  refuse_ = std::move(refuse);
  for (PartitionId id; id.value() < partitions_.size(); id = id.Next()) {
    own_.add_partitions()->set_is_wanted(options_.copies == 0 || options_.folders.has(id));
    DAYBOOK_RETURN_IF_ERROR(partitions_[id.value()]->partition().AtEachTerm(
        [this](runtime::Partition& term) { return PrepareTerm(term); }));
  }
  ObserveReplicas();
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_new, share_gate_.Open(own_));
  own_.set_is_new(is_new);
  Step();
  thread_ = daybook::internal::StartThread("placer", [this](const std::stop_token& stop) { Run(stop); });
  return absl::OkStatus();
}

// The plan may come from a replica that lagged.
absl::Status Placer::PrepareTerm(runtime::Partition& term) const {
  DAYBOOK_ASSIGN_OR_RETURN(const std::set<std::string> required, runtime::RequiredProcesses(term.store()));
  for (const std::string& process : required) {
    if (Covers(duties_, process)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("this instance lacks the process manager ", process, ". Add it, or name it in --cluster_retired"));
  }
  return RequireProcessesOf(duties_, term);
}

void Placer::Propose(bus::Generation generation, const std::vector<bool>& is_ours) {
  const absl::MutexLock lock(&mu_);
  own_.set_generation(generation.value());
  for (std::size_t i = 0; i < is_ours.size(); ++i)
    own_.mutable_partitions(static_cast<int>(i))->set_is_proposed(is_ours[i]);
  own_.clear_plan();
  planned_for_.clear();
  members_.clear();
  generation_since_ = MonotonicNow();
  Step();
  Wake();
}

void Placer::WatchTodoLists(std::function<std::vector<std::string>()> stopped) {
  const absl::MutexLock lock(&mu_);
  stopped_lists_ = std::move(stopped);
}

void Placer::Run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { Wake(); });
  for (absl::Duration pause; !stop.stop_requested(); waker_.SleepAtMost(pause)) {
    const absl::MutexLock lock(&mu_);
    Step();
    pause = is_changing_ ? kStepWhileChanging : kStepWhileCalm;
  }
}

void Placer::Step() {
  ObserveReplicas();
  if (stopped_lists_) {
    const std::vector<std::string> stopped = stopped_lists_();
    own_.mutable_stopped()->Assign(stopped.begin(), stopped.end());
  }
  PeerStates peers = peers_.states();
  Shares heard = {{address_, own_}};
  for (auto& [address, peer] : peers) {
    if (!peer.report || peer.report->share().partitions_size() != own_.partitions_size()) continue;
    heard.emplace(peer.report->address(), std::move(*peer.report->mutable_share()));
  }
  progress_.Update(heard, peers_.can_lead() ? ProgressWatch::Journal::kUsable : ProgressWatch::Journal::kUnusable,
                   own_);
  TimeShortages(heard);
  TakeShares(heard);
  ReportDisagreement(heard);
  NoteStartedRoles(heard, own_);
  Decide(heard);
  Publish();
  ReportDuties(std::move(heard));
}

void Placer::ObserveReplicas() {
  for (PartitionId id; id.value() < partitions_.size(); id = id.Next()) {
    HostedPartition& hosted = *partitions_[id.value()];
    v1::Share::Partition& held = *own_.mutable_partitions(static_cast<int>(id.value()));
    const std::shared_ptr<store::EventStore> replica = hosted.copy();
    PartitionState state = hosted.state();
    held.set_is_damaged(!state.damage.ok());
    held.set_lacks_room(options_.copies > 0 &&
                        absl::IsResourceExhausted(static_cast<MovableReplica&>(hosted).move_error()));
    if (replica == nullptr) state = {};
    held.set_has_files(replica != nullptr || options_.folders.has(id));
    held.set_is_complete(replica != nullptr && state.health.ok());
    held.set_is_leader(state.is_leader);
    held.set_is_replaying(options_.copies > 0 && replica != nullptr &&
                          static_cast<MovingStore&>(hosted.partition().store()).is_being_replayed());
    held.set_epoch(state.term.epoch.value());
    held.set_writer(held.is_complete() ? std::string(state.term.writer.raw()) : "");
    held.set_generation(state.term.generation.value());
    held.set_leader(state.term.address);
    held.clear_required();
    if (replica == nullptr) continue;
    // PrepareTerm reports an error.
    for (const std::string& process : runtime::RequiredProcesses(*replica).value_or(std::set<std::string>()))
      held.add_required(process);
  }
}

void Placer::TimeShortages(const Shares& heard) {
  const Timestamp now = Clock::System().Now();
  NoteShortages(heard, ReplicasNeeded(options_), now, own_);
  std::set<std::size_t> overdue;
  for (int i = 0; i < own_.partitions_size(); ++i) {
    const std::int64_t since = own_.partitions(i).short_since_us();
    if (since != 0 && absl::Microseconds(now.micros() - since) >= options_.copies_move_after)
      overdue.insert(static_cast<std::size_t>(i));
  }
  const absl::MutexLock lock(&results_mu_);
  overdue_ = std::move(overdue);
}

void Placer::TakeShares(const Shares& heard) {
  for (const auto& [address, share] : heard) {
    if (leaders_ != nullptr) LearnLeaders(share, *leaders_);
    if (own_.generation() < 0 || share.generation() != own_.generation()) continue;
    v1::Share& known = members_[address];
    if (share.sequence() >= known.sequence()) known = share;  // a request can overtake a response
  }
}

bool Placer::HasHeardAllMembers() const {
  for (int i = 0; i < own_.partitions_size(); ++i) {
    if (absl::c_none_of(members_, [i](const auto& member) { return member.second.partitions(i).is_proposed(); }))
      return false;
  }
  return true;
}

void Placer::Decide(const Shares& heard) {
  const std::vector<bool> nothing(partitions_.size(), false);
  if (own_.generation() < 0) return Lead(nothing);
  const absl::Duration waited = MonotonicNow() - generation_since_;
  const bool has_heard_all = HasHeardAllMembers();
  const bool needs_plan = own_.has_plan() || NeedsPlan(heard);
  if (needs_plan && own_.partitions(0).is_proposed() &&
      (has_heard_all || waited >= kMembersWaitSessions * options_.session_timeout)) {
    MakePlan();
    return FollowPlan(own_.plan());
  }
  for (const auto& [address, member] : members_) {
    const v1::Placement& plan = member.plan();
    if (plan.partitions_size() == own_.partitions_size() && absl::c_linear_search(plan.members(), address_))
      return FollowPlan(plan);
  }
  if (!needs_plan || waited >= kPlanWaitSessions * options_.session_timeout + kPlanWait) return FollowGroup();
  Lead(nothing);
}

Moves Placer::AllowedMoves() const {
  const absl::Duration now = MonotonicNow();
  if (now - generation_since_ >= options_.copies_move_after) return Moves::kAll;
  // An instance that keeps crashing must not postpone this indefinitely.
  if (stalled_since_ && now - *stalled_since_ >= options_.copies_move_after) return Moves::kForDuties;
  return now - generation_since_ >= kHolderWait ? Moves::kForLeaders : Moves::kForNewMembers;
}

void Placer::MakePlan() {
  const Moves moves = AllowedMoves();
  const std::set<std::size_t> to_repair = overdue();
  std::string inputs = absl::StrCat(static_cast<int>(moves), ":", absl::StrJoin(to_repair, ","));
  for (const auto& [address, member] : members_) absl::StrAppend(&inputs, address, member.SerializeAsString());
  if (std::exchange(planned_for_, inputs) != inputs)
    *own_.mutable_plan() = Place(AsPlanned(members_, own_.plan()), moves, to_repair);
}

void Placer::FollowPlan(const v1::Placement& plan) {
  own_.set_is_new(false);
  std::vector<bool> is_led;
  std::vector<WriterEpoch> replaceable;
  for (const v1::Placement::Partition& placed : plan.partitions()) {
    SetNeed(is_led.size(), absl::c_linear_search(placed.keepers(), address_) ? MovableReplica::Need::kNow
                                                                             : MovableReplica::Need::kNone);
    is_led.push_back(placed.leader() == address_);
    replaceable.emplace_back(placed.epoch());
  }
  Lead(is_led);
  stalled_since_ =
      LeavesWorkUndone(plan, members_) ? std::optional(stalled_since_.value_or(MonotonicNow())) : std::nullopt;
  const absl::MutexLock lock(&results_mu_);
  replaceable_ = std::move(replaceable);
}

void Placer::FollowGroup() {
  own_.set_is_new(false);
  stalled_since_.reset();
  std::vector<bool> is_led;
  for (const v1::Share::Partition& held : own_.partitions()) is_led.push_back(held.is_proposed());
  const auto first = static_cast<std::size_t>(absl::c_find(is_led, true) - is_led.begin());
  const auto count = static_cast<std::size_t>(absl::c_count(is_led, true));
  if (options_.copies > 0 && count > 0) {
    using enum MovableReplica::Need;
    const PartitionRange kept = ReplicaRangeFor({first, first + count}, is_led.size(), options_.copies);
    for (std::uint32_t i = 0; i < is_led.size(); ++i)
      SetNeed(i, is_led[i] ? kNow : kept.Has(PartitionId(i)) ? kSoon : kNone);
  }
  Lead(is_led);
}

void Placer::SetNeed(std::size_t partition, MovableReplica::Need need) {
  v1::Share::Partition& held = *own_.mutable_partitions(static_cast<int>(partition));
  held.set_is_wanted(need == MovableReplica::Need::kNow || (need == MovableReplica::Need::kSoon && held.has_files()));
  if (options_.copies > 0) static_cast<MovableReplica*>(partitions_[partition])->SetNeed(need);
}

void Placer::Lead(const std::vector<bool>& is_led) {
  {
    const absl::MutexLock lock(&results_mu_);
    replaceable_.clear();
  }
  is_changing_ = false;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    const v1::Share::Partition& held = own_.partitions(static_cast<int>(i));
    if ((held.is_wanted() && !held.is_complete() && own_.generation() >= 0) || (is_led[i] && !held.is_leader()))
      is_changing_ = true;
    if (is_led[i]) {
      partitions_[i]->Assign(bus::Generation(own_.generation()));
    } else {
      partitions_[i]->Unassign();
    }
  }
}

void Placer::Publish() {
  if (own_.SerializeAsString() == published_) return;
  own_.set_sequence(own_.sequence() + 1);
  published_ = own_.SerializeAsString();
  peers_.SetShare(own_);
}

void Placer::ReportDisagreement(const Shares& heard) {
  const std::string found = DescribeDisagreement(heard);
  const absl::MutexLock lock(&results_mu_);
  if (std::exchange(disagreement_, found) == found) return;
  if (found.empty()) return Log(LogLevel::kInfo, "the instances of the cluster agree again");
  Log(LogLevel::kWarning, "the instances of the cluster disagree", {{"finding", found}});
}

void Placer::ReportDuties(Shares heard) {
  const Heard extent = HasHeardAllMembers() ? Heard::kAll : Heard::kSome;
  const absl::Status has_share = share_gate_.Check(own_, heard, extent);
  heard.insert(members_.begin(), members_.end());  // a silent member may still lead
  const absl::Status admitted = admission_.Check(own_, heard, extent);
  const StalledWork stalled = FindStalledWork(own_, heard, extent);
  for (PartitionId id; id.value() < partitions_.size(); id = id.Next())
    refuse_(id, stalled.leaderless.contains(id) ? stalled.leaderless.at(id) : absl::OkStatus());

  const absl::MutexLock lock(&results_mu_);
  admitted_ = admitted;
  has_share_ = has_share;
  if (std::exchange(stalled_, stalled).description == stalled.description) return;
  if (stalled.description.empty()) return Log(LogLevel::kInfo, "no work of the cluster is known to wait any longer");
  Log(stalled.leaderless.empty() ? LogLevel::kWarning : LogLevel::kError, "work of the cluster has stalled",
      {{"finding", stalled.description}});
}

bool Placer::MayReplace(PartitionId partition, const Term& term) const {
  const absl::MutexLock lock(&results_mu_);
  return !replaceable_.empty() && term.epoch <= replaceable_[partition.value()];
}

std::string Placer::disagreement() const {
  const absl::MutexLock lock(&results_mu_);
  return disagreement_;
}

absl::Status Placer::admission() const {
  const absl::MutexLock lock(&results_mu_);
  return admitted_;
}

absl::Status Placer::share_readiness() const {
  const absl::MutexLock lock(&results_mu_);
  return has_share_;
}

std::set<std::size_t> Placer::overdue() const {
  const absl::MutexLock lock(&results_mu_);
  return overdue_;
}

StalledWork Placer::stalled_work() const {
  const absl::MutexLock lock(&results_mu_);
  return stalled_;
}

}  // namespace daybook::cluster::internal
