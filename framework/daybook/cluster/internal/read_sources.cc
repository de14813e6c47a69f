#include "daybook/cluster/internal/read_sources.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"

namespace daybook::cluster::internal {
namespace {

absl::Status CutOff() {
  return WithReason(absl::UnavailableError("it reaches neither Kafka nor any other instance. Check its network"),
                    "INSTANCE_ISOLATED");
}

}  // namespace

ReadSources::ReadSources(Options options)
    : options_(std::move(options)),
      evidence_(options_.partitions().size()),
      task_(options_.peers.interval(), [this] { Update(); }) {}

std::int64_t ReadSources::ChoosePeer(const PartitionState& known, const PeerStates& peers) const {
  const auto number = static_cast<int>(known.partition.value());
  const std::string& leader = known.term.address;
  std::string chosen;
  std::tuple<bool, bool, bool, std::int64_t> best = {false, false, false, -1};
  for (const auto& [address, peer] : peers) {
    const std::optional<v1::PeerReport>& report = peer.report;
    if (!peer.is_reached() || !report ||
        number >= std::min(report->share().partitions_size(), report->next_offsets_size()))
      continue;
    const v1::Share::Partition& held = report->share().partitions(number);
    const std::tuple rank(address == leader, !held.is_damaged(), !report->is_isolated(), report->next_offsets(number));
    if (!held.is_complete() || rank <= best) continue;
    best = rank;
    chosen = address;
  }
  const auto found = peers.find(leader);
  const bool is_unasked =
      found == peers.end() ? !leader.empty() && leader != options_.address : !found->second.response;
  options_.logs->SetStandIn(known.partition, leader, is_unasked ? "" : chosen);
  return std::get<std::int64_t>(best);
}

void ReadSources::Update() {
  const PeerStates peers = options_.peers.states();
  bool lacks_partition = false;
  for (const PartitionState& known : options_.partitions()) {
    std::int64_t next = known.copy.next.value();
    if (options_.logs != nullptr && known.kind == forwarding::ReplicaState::Kind::kNone) {
      next = ChoosePeer(known, peers);
      lacks_partition = lacks_partition || !options_.logs->CheckReachable(known.partition).ok();
    }
    const JournalWatch::SeenEnd latest = options_.journal.last_end(known.partition);
    const absl::MutexLock lock(&mu_);
    Evidence& evidence = evidence_[known.partition.value()];
    if (next < evidence.awaited.end.value()) continue;  // under load, the latest end may always be ahead
    evidence.current_at = std::max(evidence.current_at, next >= latest.end.value() ? latest.at : evidence.awaited.at);
    evidence.awaited = latest;
  }
  const auto is_heard = [](const auto& peer) { return peer.second.is_reached() || peer.second.report; };
  const bool is_alone =
      options_.peers.has_met_any() && !options_.journal.contact().is_reached && std::ranges::none_of(peers, is_heard);
  const absl::MutexLock lock(&mu_);
  is_alone_ = is_alone;
  lacks_partition_ = lacks_partition;
}

absl::Status ReadSources::CheckCurrent(PartitionId partition) const {
  const absl::ReaderMutexLock lock(&mu_);
  if (MonotonicNow() - evidence_[partition.value()].current_at < options_.evidence_lifetime) return absl::OkStatus();
  if (is_alone_) return CutOff();
  return absl::UnavailableError(
      absl::StrCat("partition ", partition.value(), " has not been seen at the journal's end for over ",
                   absl::FormatDuration(options_.evidence_lifetime), ". Check Kafka, and the partition's holders"));
}

absl::Status ReadSources::isolation() const {
  const absl::ReaderMutexLock lock(&mu_);
  return is_alone_ && lacks_partition_ ? CutOff() : absl::OkStatus();
}

}  // namespace daybook::cluster::internal
