#include "daybook/topics/internal/cluster/cluster_page.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/base/thread_annotations.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/strings.h"
#include "daybook/console/internal/page.h"

namespace daybook::topics {

namespace json = boost::json;

namespace {

using cluster::PartitionState;
using forwarding::ReplicaState;

// Returns the state of another instance's replica, or null if it reports none.
const ReplicaState* Find(const PeerReplicas& copies, PartitionId partition) {
  return copies.ok() && partition.value() < copies->size() ? &(*copies)[partition.value()] : nullptr;
}

// --- JSON ------------------------------------------------------------------------------------------------------------

json::value JsonOf(const absl::Status& health) {
  return health.ok() ? nullptr : json::value(std::string(health.message()));
}

const char* NameOf(ReplicaState::Kind kind) {
  switch (kind) {
    case ReplicaState::Kind::kKept:
      return "kept";
    case ReplicaState::Kind::kUnneeded:
      return "unneeded";
    case ReplicaState::Kind::kNone:
      break;
  }
  return "none";
}

// The other instances' replicas of a partition, by address.
json::object JsonOf(const std::map<std::string, PeerReplicas>& others, PartitionId partition) {
  json::object copies;
  for (const auto& [address, said] : others) {
    copies[address] = nullptr;
    if (const ReplicaState* const copy = Find(said, partition)) {
      copies[address] = json::object{{"lag", copy->lag}, {"error", JsonOf(copy->health)}, {"copy", NameOf(copy->kind)}};
    }
  }
  return copies;
}

json::object JsonOf(const PartitionState& known, const ClusterReport::Partition& partition, const ClusterView& view) {
  json::object voids;
  for (int reason = 0; reason < cluster::kVoidReasons; ++reason) {
    voids[cluster::VoidName(static_cast<cluster::Void>(reason))] =
        known.copy.void_records[static_cast<std::size_t>(reason)];
  }
  return {{"partition", known.partition.value()},
          {"owner", known.term.address},
          {"here", known.is_leader},
          {"epoch", known.term.epoch.value()},
          {"position", known.position.value()},
          {"next_offset", known.copy.next.value()},
          {"lag", partition.lag},
          {"copy", NameOf(known.kind)},
          {"copies", partition.copies},
          {"other_copies", JsonOf(view.others, known.partition)},
          {"void_records", voids},
          {"state", partition.state},
          {"connected", known.copy.connection.ok()},
          {"error", JsonOf(known.health.ok() ? known.damage : known.health)}};
}

std::string JsonOf(const ClusterView& view, const ClusterReport& report) {
  json::array partitions;
  for (std::size_t i = 0; i < view.partitions.size(); ++i) {
    partitions.push_back(JsonOf(view.partitions[i], report.partitions[i], view));
  }
  json::object lost;
  for (const auto& [address, since] : view.lost) lost[address] = FormatTimestamp(since);
  json::object unreachable;
  for (const auto& [address, copies] : view.others) {
    if (!copies.ok()) unreachable[address] = JsonOf(copies.status());
  }
  json::object zones;
  for (const auto& [address, zone] : view.zones) zones[address] = zone;
  const json::object page = {
      {"address", view.address},    {"well", report.is_well}, {"summary", report.summary}, {"lost", lost},
      {"unreachable", unreachable}, {"zones", zones},         {"partitions", partitions}};
  return ReplaceInvalidUtf8(json::serialize(page)) + "\n";
}

// --- Metrics ---------------------------------------------------------------------------------------------------------

double CountMissingReplicas(const ClusterView& view, const ClusterReport& report) {
  std::size_t missing = 0;
  for (const ClusterReport::Partition& partition : report.partitions)
    missing += view.shortage.needed - std::min(view.shortage.needed, partition.copies);
  return static_cast<double>(missing);
}

double CountStalledPartitions(const ClusterView& view, const ClusterReport& /*report*/) {
  std::set<PartitionId> stalled = view.stalled.without_progress;
  for (const auto& [partition, work] : view.stalled.waiting) stalled.insert(partition);
  return static_cast<double>(stalled.size());
}

// Metrics are read one after the other, and each needs the whole view.
class RecentView {
 public:
  explicit RecentView(ClusterLook look) : look_(std::move(look)) {}

  double Get(const std::function<double(const ClusterView&, const ClusterReport&)>& of) {
    absl::MutexLock lock(&mu_);
    const absl::Duration now = MonotonicNow();
    if (view_.partitions.empty() || now - seen_ > absl::Milliseconds(100)) {
      view_ = look_();
      report_ = ReportOn(view_);
      seen_ = now;
    }
    return of(view_, report_);
  }

 private:
  const ClusterLook look_;
  absl::Mutex mu_;
  absl::Duration seen_ ABSL_GUARDED_BY(mu_);
  ClusterView view_ ABSL_GUARDED_BY(mu_);
  ClusterReport report_ ABSL_GUARDED_BY(mu_);
};

}  // namespace

void AddClusterPage(ClusterLook look, http::Router& pages) {
  pages.Add(http::Method::kGet, "/cluster", http::Answering([look = std::move(look)](const http::Request& request) {
              const ClusterView view = look();
              const ClusterReport report = ReportOn(view);
              const bool is_browser = request.Header("Accept").value_or("").find("text/html") != std::string_view::npos;
              http::Response answer = is_browser
                                          ? console::internal::Page()
                                          : http::Response(http::StatusCode::kOk, http::kJson, JsonOf(view, report));
              answer.AddHeader("Vary", "Accept").AddHeader("Cache-Control", "no-store");
              return answer;
            }));
}

void ExposeCluster(ClusterLook look, std::size_t partitions, observe::Metrics& metrics) {
  const auto recent = std::make_shared<RecentView>(std::move(look));
  const auto add = [&](const char* name, const char* help, const observe::Labels& labels, auto of) {
    metrics.AddCallback(name, help, labels, [recent, of] { return recent->Get(of); });
  };
  const auto sum = [&](const char* name, const char* help, auto of) {
    add(name, help, {}, [of](const ClusterView& view, const ClusterReport& report) {
      double all = 0;
      for (std::size_t i = 0; i < view.partitions.size(); ++i) {
        all += static_cast<double>(of(view.partitions[i], report.partitions[i]));
      }
      return all;
    });
  };
  using Partition = ClusterReport::Partition;
  add("cluster_is_well", "1 if /cluster reports a healthy cluster, otherwise 0", {},
      [](const ClusterView&, const ClusterReport& report) { return report.is_well ? 1.0 : 0.0; });
  add("cluster_isolated", "1 if this instance leads nothing because it is cut off from Kafka or its peers, otherwise 0",
      {}, [](const ClusterView& view, const ClusterReport&) { return view.isolation.ok() ? 0.0 : 1.0; });
  add("cluster_journal_at_risk", "1 if the journal's topic has too few replicas or unsafe settings, otherwise 0", {},
      [](const ClusterView& view, const ClusterReport&) { return view.topic_health.ok() ? 0.0 : 1.0; });
  sum("cluster_owned_partitions", "Partitions that this instance leads",
      [](const PartitionState& known, const Partition&) { return known.is_leader ? 1 : 0; });
  sum("cluster_partitions_without_owner", "Partitions without a leader that this instance can reach",
      [](const PartitionState&, const Partition& partition) { return partition.has_leader ? 0 : 1; });
  sum("cluster_stopped_copies", "Partitions whose local replica has stopped",
      [](const PartitionState& known, const Partition&) { return known.health.ok() ? 0 : 1; });
  sum("cluster_damaged_replicas", "Local replicas that are damaged, and wait for their replacement",
      [](const PartitionState& known, const Partition&) { return known.damage.ok() ? 0 : 1; });
  add("cluster_missing_replicas", "Sound replicas that the partitions lack, as this instance sees them", {},
      CountMissingReplicas);
  add("cluster_stalled_partitions", "Partitions whose leader cannot do all its work", {}, CountStalledPartitions);
  sum("cluster_copies_here", "Partitions with a replica on this instance",
      [](const PartitionState& known, const Partition&) { return known.kind == ReplicaState::Kind::kNone ? 0 : 1; });
  sum("cluster_void_records", "Void journal records ignored since the start",
      [](const PartitionState&, const Partition& partition) { return partition.void_records; });
  for (std::size_t i = 0; i < partitions; ++i) {
    const observe::Labels labels = {{"partition", std::to_string(i)}};
    add("cluster_lag_records", "Journal records that the local replica has not applied", labels,
        [i](const ClusterView&, const ClusterReport& report) { return static_cast<double>(report.partitions[i].lag); });
    add("cluster_copies", "Known sound replicas of the partition, including the local one", labels,
        [i](const ClusterView&, const ClusterReport& report) {
          return static_cast<double>(report.partitions[i].copies);
        });
    add("cluster_epoch", "Leader epoch: how many leaders the partition has had", labels,
        [i](const ClusterView& view, const ClusterReport&) {
          return static_cast<double>(view.partitions[i].term.epoch.value());
        });
  }
}

}  // namespace daybook::topics
