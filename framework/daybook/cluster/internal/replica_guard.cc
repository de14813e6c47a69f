#include "daybook/cluster/internal/replica_guard.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/duties.h"

namespace daybook::cluster::internal {
namespace {

constexpr double kScrubBytesPerSecond = 32U << 20U;
// Between two passes over all replicas: at least so many session timeouts, and so many times the pass itself.
constexpr int kScrubPauseSessions = 5;
constexpr int kScrubPauseFactor = 10;
constexpr absl::Duration kVerifyCallTimeout = absl::Seconds(1);
// A verification from before an interruption of this length does not justify a deletion.
constexpr absl::Duration kCountingGapMax = absl::Seconds(10);

const v1::Share::Partition* SoundReplicaAt(const std::string& address, const PeerState& peer, PartitionId partition) {
  const auto number = static_cast<int>(partition.value());
  if (!peer.report || number >= peer.report->share().partitions_size()) return nullptr;
  if (peer.report->address() != address) return nullptr;  // a former name of an instance
  const v1::Share::Partition& held = peer.report->share().partitions(number);
  return IsSound(held) ? &held : nullptr;
}

}  // namespace

ReplicaGuard::ReplicaGuard(const InstanceOptions& options, bus::Bus& bus, forwarding::CommandLinks& links,
                           const Peers& peers, const KnownTerms& terms)
    : options_(options),
      links_(links),
      peers_(peers),
      terms_(terms),
      source_(options, bus,
              {std::bind_front(&ReplicaGuard::FindHolders, this),
               [this](const std::string& address, PartitionId partition) {
                 [[maybe_unused]] const absl::Status pending = AskToVerify(address, partition, absl::ZeroDuration());
               }}) {}

void ReplicaGuard::Start(std::vector<HostedPartition*> partitions) {
  partitions_ = std::move(partitions);
  if (!options_.folders.scrub) return;
  scrubber_ = daybook::internal::StartThread("replica-scrub", [this](const std::stop_token& stop) {
    while (!daybook::internal::WaitForStop(stop, peers_.interval())) {
      for (auto next = NextToScrub(); next && !stop.stop_requested(); next = NextToScrub()) Scrub(*next, stop);
    }
  });
  if (options_.copies > 0) return;  // each MovableReplica replaces its own
  repairer_ = daybook::internal::StartThread("replica-repair", [this](const std::stop_token& stop) { Repair(stop); });
}

void ReplicaGuard::Stop() {
  scrubber_ = {};
  repairer_ = {};
}

// --- The peers' replicas ---------------------------------------------------------------------------------------------

// The leader comes last, because a checkpoint delays its writes.
CopySources ReplicaGuard::FindHolders(PartitionId partition) const {
  v1::LogName log;
  terms_.Name(log);
  std::vector<std::string> holders;
  for (const auto& [address, peer] : peers_.states()) {
    if (const v1::Share::Partition* const held = SoundReplicaAt(address, peer, partition))
      holders.insert(held->is_leader() ? holders.end() : holders.begin(), address);
  }
  return {holders, {log.terms().begin(), log.terms().end()}};
}

absl::Status ReplicaGuard::AskToVerify(const std::string& address, PartitionId partition,
                                       absl::Duration age_max) const {
  v1::VerifyRequest request;
  request.set_partition(partition.value());
  request.set_age_ms_max(absl::ToInt64Milliseconds(age_max));
  return links_.Ask(address, kSubject, request.SerializeAsString(), kVerifyCallTimeout, {}).status();
}

std::size_t ReplicaGuard::CountVerifiedElsewhere(PartitionId partition) {
  std::vector<std::string> keepers;
  for (const auto& [address, peer] : peers_.states()) {
    const v1::Share::Partition* const held = SoundReplicaAt(address, peer, partition);
    if (held != nullptr && peer.report && !peer.report->is_isolated() &&
        (held->is_wanted() || peer.report->share().copies() == 0))
      keepers.push_back(address);
  }
  if (keepers.size() < options_.copies) return 0;
  absl::Duration since;
  {
    const absl::Duration now = MonotonicNow();
    const absl::MutexLock lock(&mu_);
    Checks& checks = checks_[partition];
    if (now - std::exchange(checks.counted_at, now) > kCountingGapMax) checks.counting_since = now;
    since = checks.counting_since;
  }
  return static_cast<std::size_t>(absl::c_count_if(keepers, [&](const std::string& address) {
    return AskToVerify(address, partition, MonotonicNow() - since).ok();
  }));
}

// --- The local replicas ----------------------------------------------------------------------------------------------

absl::StatusOr<std::string> ReplicaGuard::Respond(const std::string& body) {
  v1::VerifyRequest request;
  if (!request.ParseFromString(body) || request.partition() >= partitions_.size()) {
    return absl::InvalidArgumentError("the request names no partition");
  }
  HostedPartition& hosted = *partitions_[request.partition()];
  const std::shared_ptr<store::EventStore> replica = hosted.copy();
  const PartitionState state = hosted.state();
  DAYBOOK_RETURN_IF_ERROR(state.health);
  DAYBOOK_RETURN_IF_ERROR(state.damage);
  if (options_.folders.scrub) {
    const absl::MutexLock lock(&mu_);
    Checks& checks = checks_[state.partition];
    if (checks.replica.owner_before(replica) || replica.owner_before(checks.replica))
      checks.passed_from = -absl::InfiniteDuration();
    const absl::Duration wanted_from =
        MonotonicNow() - absl::Milliseconds(std::max<std::int64_t>(request.age_ms_max(), 0));
    checks.wanted_from = std::max(checks.wanted_from, wanted_from);
    if (checks.passed_from < wanted_from) return absl::UnavailableError("it is verifying its replica");
  }
  if (state.kind != forwarding::ReplicaState::Kind::kKept) return absl::NotFoundError("it keeps no replica");
  return "";
}

std::optional<PartitionId> ReplicaGuard::NextToScrub() {
  std::optional<PartitionId> next;
  for (PartitionId id; id.value() < partitions_.size(); id = id.Next()) {
    if (partitions_[id.value()]->copy() == nullptr) continue;
    const absl::MutexLock lock(&mu_);
    const Checks& checks = checks_[id];
    if (checks.wanted_from > checks.passed_from) return id;
    if (checks.due <= (next ? checks_[*next].due : MonotonicNow())) next = id;
  }
  return next;
}

void ReplicaGuard::Scrub(PartitionId partition, const std::stop_token& stop) {
  HostedPartition& hosted = *partitions_[partition.value()];
  const std::shared_ptr<store::EventStore> replica = hosted.copy();
  if (replica == nullptr) return;
  const absl::Duration begun = MonotonicNow();
  absl::Duration paced;
  absl::Status result = hosted.state().damage;
  if (result.ok()) {
    result = options_.folders.scrub(*replica, [&](std::uint64_t bytes) {
      const absl::Duration pause = absl::Seconds(static_cast<double>(bytes) / kScrubBytesPerSecond);
      paced += pause;
      return !daybook::internal::WaitForStop(stop, pause) && hosted.copy() == replica;
    });
  }
  if (!result.ok() && !absl::IsCancelled(result)) {
    Log(LogLevel::kError,
        absl::IsDataLoss(result) ? "a replica is damaged, and must be replaced" : "a replica cannot be verified",
        {{"partition", static_cast<std::int64_t>(partition.value())}, {"error", result.ToString()}});
  }
  const absl::MutexLock lock(&mu_);
  Checks& checks = checks_[partition];
  checks.length = paced;
  absl::Duration pass;
  for (const auto& [id, each] : checks_) pass += each.length;
  checks.due = MonotonicNow() + std::max(kScrubPauseSessions * options_.session_timeout, kScrubPauseFactor * pass);
  checks.replica = replica;
  checks.passed_from = result.ok() ? begun : -absl::InfiniteDuration();
  if (!result.ok()) checks.wanted_from = -absl::InfiniteDuration();
}

void ReplicaGuard::Repair(const std::stop_token& stop) {
  std::set<PartitionId> received;
  while (!daybook::internal::WaitForStop(stop, 2 * peers_.interval())) {
    absl::Status failed;
    for (const HostedPartition* const hosted : partitions_) {
      const PartitionState state = hosted->state();
      if (state.damage.ok() || received.contains(state.partition) || ReasonOf(state.health) == "JOURNAL_LOST") continue;
      // Files must not arrive in the folder of an open store, so the next start fetches a replica that has vanished.
      const absl::Status fetched =
          !options_.folders.has(state.partition)
              ? absl::OkStatus()
              : source_.Fetch(state.partition, state.position, [&stop] { return stop.stop_requested(); });
      if (fetched.ok()) received.insert(state.partition);
      failed.Update(Annotate(fetched, absl::StrCat("partition ", state.partition.value())));
    }
    has_replacement_ = !received.empty();
    const absl::MutexLock lock(&mu_);
    repair_error_ = failed;
  }
}

absl::Status ReplicaGuard::repair_error() const {
  const absl::MutexLock lock(&mu_);
  return repair_error_;
}

// Among damaged instances, the one with the highest address waits for the others.
bool ReplicaGuard::needs_restart(const std::string& own_address) const {
  const auto stays = [&](const auto& peer) {
    const std::optional<v1::PeerReport>& report = peer.second.report;
    return report && report->can_lead() &&
           (peer.first > own_address ||
            std::ranges::none_of(report->share().partitions(), &v1::Share::Partition::is_damaged));
  };
  return has_replacement_ && (!peers_.has_met_any() || absl::c_any_of(peers_.states(), stays));
}

}  // namespace daybook::cluster::internal
