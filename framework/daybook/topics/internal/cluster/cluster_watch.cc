#include "daybook/topics/internal/cluster/cluster_watch.h"

#include <utility>

#include "absl/time/time.h"
#include "daybook/base/clock.h"

namespace daybook::topics {
namespace {

constexpr absl::Duration kInterval = absl::Milliseconds(500);

}  // namespace

ClusterWatch::ClusterWatch(const cluster::Instance& instance) : instance_(instance) {
  TrackLost();
  task_.emplace(kInterval, [this] { TrackLost(); });
}

ClusterView ClusterWatch::Look() const {
  ClusterView view = {instance_.address(),      instance_.health(),           instance_.Partitions(), {},
                      instance_.topic_health(), instance_.unused_partitions()};
  view.others = instance_.PeerReplicas();
  view.isolated_peers = instance_.IsolatedPeers();
  view.isolation = instance_.isolation();
  view.disagreement = instance_.disagreement();
  view.stalled = instance_.stalled_work();
  view.move_error = instance_.move_error();
  view.zones = instance_.Zones();
  view.shortage = instance_.shortage();
  for (const cluster::PartitionState& known : view.partitions)
    view.currency.Update(instance_.CheckCurrent(known.partition));
  view.wanted_replicas = instance_.wanted_replicas();
  absl::MutexLock lock(&mu_);
  view.lost = lost_;
  return view;
}

void ClusterWatch::TrackLost() {
  std::map<std::string, PeerReplicas> responses = instance_.PeerReplicas();
  absl::MutexLock lock(&mu_);
  const Timestamp now = Clock::System().Now();
  for (const auto& [address, previous] : others_) {
    if (previous.ok()) lost_.emplace(address, now);
  }
  std::erase_if(lost_, [&](const auto& lost) {
    const bool responds = responses.contains(lost.first) && responses.at(lost.first).ok();
    return responds || absl::Microseconds(now.micros() - lost.second.micros()) > absl::Hours(1);
  });
  others_ = std::move(responses);
}

}  // namespace daybook::topics
