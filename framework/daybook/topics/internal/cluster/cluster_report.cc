#include "daybook/topics/internal/cluster/cluster_report.h"

#include <algorithm>
#include <cstddef>
#include <functional>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/internal/cause.h"
#include "daybook/base/reason.h"

namespace daybook::topics {
namespace {

using cluster::PartitionState;
using forwarding::ReplicaState;
using Partition = ClusterReport::Partition;

// Under load, a replica is always a few records behind. With so many, readers notice.
constexpr std::uint64_t kLagMax = 1000;

bool HasLeader(const PartitionState& known, const ClusterView& view) {
  if (known.is_leader) return true;
  if (view.stalled.leaderless.contains(known.partition)) return false;
  // With this instance's address, it is a term from before its restart.
  if (known.term.epoch == WriterEpoch() || known.term.address == view.address) return false;
  const auto leader = view.others.find(known.term.address);
  if (leader == view.others.end()) return !known.term.address.empty();
  if (!leader->second.ok()) return false;
  // An instance with an empty disk can respond at the leader's address.
  const std::size_t number = known.partition.value();
  return number >= leader->second->size() || (*leader->second)[number].kind != ReplicaState::Kind::kNone;
}

std::size_t CountSoundReplicas(const PartitionState& known, const ClusterView& view) {
  const auto counts = [](const ReplicaState& copy) {
    return copy.health.ok() && copy.kind != ReplicaState::Kind::kNone;
  };
  std::size_t copies = known.damage.ok() && counts({0, known.health, known.kind}) ? 1 : 0;
  for (const auto& [address, all] : view.others) {
    if (all.ok() && known.partition.value() < all->size() && counts((*all)[known.partition.value()])) ++copies;
  }
  return copies;
}

std::string StateOf(const PartitionState& known, const Partition& partition, const cluster::StalledWork& stalled) {
  if (!known.damage.ok()) return "The local replica is damaged.";
  if (!known.health.ok()) return "The local replica has stopped.";
  if (!known.copy.connection.ok()) return "The local replica cannot reach Kafka.";
  if (!partition.has_leader && partition.copies == 0) return "No running instance has a sound replica.";
  if (known.term.epoch == WriterEpoch()) return "It has had no leader yet.";
  if (stalled.leaderless.contains(known.partition)) return "No running instance has its process managers.";
  if (!partition.has_leader) return "Its leader does not respond.";
  if (stalled.waiting.contains(known.partition) || stalled.without_progress.contains(known.partition))
    return "Its leader cannot do all its work.";
  if (known.kind == ReplicaState::Kind::kNone) {
    return known.copy.next == bus::Offset() ? "There is no local replica." : "A local replica is being created.";
  }
  if (known.kind == ReplicaState::Kind::kUnneeded) return "The local replica will be removed.";
  if (partition.lag > kLagMax) return "The local replica is catching up.";
  return known.is_leader ? "This instance is its leader." : "The local replica is up to date.";
}

Partition Describe(const PartitionState& known, const ClusterView& view) {
  Partition partition;
  partition.lag = known.copy.lag();
  for (const std::uint64_t count : known.copy.void_records) partition.void_records += count;
  partition.has_leader = HasLeader(known, view);
  partition.copies = CountSoundReplicas(known, view);
  partition.state = StateOf(known, partition, view.stalled);
  return partition;
}

// "1 partition", "3 partitions".
std::string Partitions(std::size_t count) { return absl::StrCat(count, count == 1 ? " partition" : " partitions"); }

// Leaves out the store's advice, which is for a service that has no other replica.
std::string DescribeDamage(const PartitionState& known, const ClusterView& view) {
  using daybook::internal::MessageWithoutAdvice;
  const std::string finding =
      absl::StrCat("The replica of partition ", known.partition.value(),
                   " is damaged here: ", MessageWithoutAdvice(known.damage), ". Check the disk. ");
  if (!view.move_error.ok())
    return absl::StrCat(finding, "There is no replacement yet for ", MessageWithoutAdvice(view.move_error), ".");
  return absl::StrCat(finding, "It is being replaced",
                      view.wanted_replicas == 0 ? ", which ends with a restart." : ".");
}

// What is wrong with this instance itself, and what to do. "" if nothing is.
std::string FindTroubleHere(const ClusterView& view) {
  const std::string reason = ReasonOf(view.health);
  if (reason == "TOPICS_NOT_COMPARED") return absl::StrCat("On this instance, ", view.health.message(), ".");
  if (reason == "JOURNAL_LOST" || reason == "TOPIC_AHEAD_OF_LOG" || reason == "TOPIC_OF_ANOTHER_LOG") {
    return absl::StrCat("This instance refuses all writes, because ", view.health.message(), ".");
  }
  for (const PartitionState& known : view.partitions) {
    if (!known.damage.ok()) return DescribeDamage(known, view);
  }
  const auto stopped = std::count_if(view.partitions.begin(), view.partitions.end(),
                                     [](const PartitionState& known) { return !known.health.ok(); });
  if (stopped > 0) {
    return absl::StrCat("The replicas of ", Partitions(static_cast<std::size_t>(stopped)),
                        " have stopped here, so this instance leads no partition. Its partitions fail over to "
                        "instances with healthy replicas. The first error: ",
                        view.health.message());
  }
  constexpr char kRefused[] = "Kafka refuses this instance, which keeps trying and needs no restart. The reason: ";
  if (absl::IsPermissionDenied(view.health) || absl::IsInvalidArgument(view.health)) {
    return absl::StrCat(kRefused, view.health.message());
  }
  if (!view.health.ok()) {
    return absl::StrCat("This instance leads no partition, and the others continue. Restart it. The reason: ",
                        view.health.message());
  }
  if (!view.isolation.ok()) {
    return absl::StrCat("This instance is isolated: ", view.isolation.message(),
                        ". The others lead its partitions, and it returns by itself when the cause ends.");
  }
  for (const PartitionState& known : view.partitions) {
    if (known.copy.connection.ok()) continue;
    if (absl::IsPermissionDenied(known.copy.connection)) return absl::StrCat(kRefused, known.copy.connection.message());
    return absl::StrCat(
        "This instance cannot reach Kafka. Its commands wait. Check the brokers, and --kafka_brokers. The reason: ",
        known.copy.connection.message());
  }
  if (!view.move_error.ok()) {
    return absl::StrCat("This instance cannot create or delete its replica of ", view.move_error.message(), ".");
  }
  if (!view.topic_health.ok()) return absl::StrCat("The journal is at risk: ", view.topic_health.message(), ".");
  return "";
}

// The same for the other instances.
std::string FindTroubleElsewhere(const ClusterView& view) {
  for (const auto& [address, copies] : view.others) {
    if (!copies.ok()) continue;
    for (const ReplicaState& copy : *copies) {
      if (copy.health.ok()) continue;
      return absl::StrCat("The instance at ", address,
                          " has a stopped replica, or a damaged one. Its /cluster has the next step. The error: ",
                          copy.health.message());
    }
  }
  for (const auto& [address, copies] : view.others) {
    if (!copies.ok()) continue;
    if (std::all_of(copies->begin(), copies->end(), [](const ReplicaState& copy) { return copy.lag <= kLagMax; }))
      continue;
    return absl::StrCat("The instance at ", address,
                        " is behind, so it serves stale reads. Wait until it has caught up. If its lag grows, that "
                        "machine is too slow.");
  }
  return "";
}

// Returns one sentence about the first instance that does not respond, after a space; "" if all do.
std::string DescribeFailedCall(const ClusterView& view) {
  for (const auto& [address, copies] : view.others) {
    if (!copies.ok()) return absl::StrCat(" Calls to ", address, " fail: ", copies.status().message());
  }
  return "";
}

std::string FindTrouble(const ClusterView& view, const std::vector<Partition>& partitions) {
  if (std::string trouble = FindTroubleHere(view); !trouble.empty()) return trouble;
  const auto count = [&](const std::function<bool(const Partition&)>& is_so) {
    return static_cast<std::size_t>(std::count_if(partitions.begin(), partitions.end(), is_so));
  };
  const std::size_t orphans = count([](const Partition& partition) { return !partition.has_leader; });
  if (orphans > view.stalled.leaderless.size()) {
    return absl::StrCat(
        Partitions(orphans), orphans == 1 ? " has" : " have",
        " no reachable leader, so commands wait. Failover starts after --cluster_session_timeout. If it does not, "
        "start the instances that are not running, and check that they reach each other's --cluster_address.",
        DescribeFailedCall(view));
  }
  const std::size_t late = count([](const Partition& partition) { return partition.lag > kLagMax; });
  if (late > 0) {
    return absl::StrCat("The replicas of ", Partitions(late),
                        " are behind, so this instance serves stale reads. Wait until they have caught up. If the lag "
                        "grows, this machine is too slow.");
  }
  if (std::string trouble = FindTroubleElsewhere(view); !trouble.empty()) return trouble;
  return view.currency.ok()
             ? ""
             : absl::StrCat("This instance may serve stale reads, because ", view.currency.message(), ".");
}

// "Partition 3 has", "Partitions 3, 4 have".
std::string PartitionsHave(const std::vector<std::size_t>& numbers) {
  return absl::StrCat(numbers.size() == 1 ? "Partition " : "Partitions ", absl::StrJoin(numbers, ", "),
                      numbers.size() == 1 ? " has" : " have");
}

// Names the partitions without a replica, or else those that have had too few for longer than a restart takes.
std::string DescribeShortage(const ClusterView& view, const std::vector<Partition>& partitions) {
  if (!view.health.ok() || !view.isolation.ok()) return "";  // it does not see the others
  std::vector<std::size_t> lost;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    if (partitions[i].copies == 0 &&
        (!partitions[i].has_leader || view.shortage.overdue.contains(i) || !view.partitions[i].damage.ok()))
      lost.push_back(i);
  }
  if (!lost.empty()) {
    return absl::StrCat(
        PartitionsHave(lost),
        " no sound replica on any reachable instance. Keep all data directories, and start the holders. If they are "
        "lost and the journal has expired, start an instance on a restored backup.");
  }
  const std::set<std::size_t>& overdue = view.shortage.overdue;
  if (overdue.empty()) return "";
  return absl::StrCat(PartitionsHave({overdue.begin(), overdue.end()}), " had fewer than ", view.shortage.needed,
                      " sound replicas for longer than --copies_move_after. Unless copies are in progress, add an "
                      "instance or disk space.");
}

}  // namespace

ClusterReport ReportOn(const ClusterView& view) {
  ClusterReport report;
  for (const PartitionState& known : view.partitions) report.partitions.push_back(Describe(known, view));
  report.summary = FindTrouble(view, report.partitions);
  for (const std::string& more : {DescribeShortage(view, report.partitions), view.stalled.description}) {
    if (more.empty()) continue;
    if (!report.summary.empty()) report.summary += report.summary.ends_with('.') ? " " : ". ";
    report.summary += more;
  }
  report.is_well = report.summary.empty();
  if (report.is_well)
    report.summary = "The cluster is healthy. Every partition has a leader, and the replicas are up to date.";
  const auto lacks_replicas = [&](const Partition& partition) { return partition.copies < view.wanted_replicas; };
  if (report.is_well && std::ranges::any_of(report.partitions, lacks_replicas)) {  // every restart causes this
    report.summary = absl::StrCat("Every partition has a leader, but some have fewer than ", view.wanted_replicas,
                                  " replicas. Start the missing instances, or wait for --copies_move_after.");
  }
  if (report.is_well && !view.isolated_peers.empty()) {  // that instance raises the alert
    report.summary = absl::StrCat("Every partition has a leader, but the instance at ", view.isolated_peers.front(),
                                  " is isolated. Its /cluster names the cause.", DescribeFailedCall(view));
  }
  if (report.is_well && view.unused_partitions > 0) {
    absl::StrAppend(&report.summary, " The journal does not use the ", Partitions(view.unused_partitions),
                    " added to its topic.");
  }
  if (!view.disagreement.empty()) absl::StrAppend(&report.summary, " ", view.disagreement);
  return report;
}

}  // namespace daybook::topics
