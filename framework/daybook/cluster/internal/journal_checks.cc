#include "daybook/cluster/internal/journal_checks.h"

#include <cstdint>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/reason.h"
#include "daybook/bus/internal/retention.h"
#include "daybook/bus/internal/topic_setup.h"
#include "daybook/cluster/internal/journal_topic.h"

namespace daybook::cluster::internal {
namespace {

constexpr char kImportSteps[] =
    "stop all instances, and import the replica that is furthest ahead: run the service once with "
    "--cluster_import=ITS_DIRECTORY --cluster=NEW_TOPIC --data_dir=NEW_DIRECTORY. Then start all instances with "
    "--cluster=NEW_TOPIC and new data directories";

constexpr char kInSync[] = "min.insync.replicas";
constexpr char kUncleanElection[] = "unclean.leader.election.enable";

}  // namespace

std::string MarkerTopicOf(const std::string& journal) { return journal + ".marker"; }

absl::Status CheckJournalSettings(const bus::TopicSpec& topic, absl::Duration retention) {
  std::map<std::string, std::string> wanted =
      JournalTopic(topic.topic, topic.partitions, topic.replication, retention).config;
  for (const char* const name : {kInSync, kUncleanElection, "segment.ms"}) wanted.erase(name);
  std::vector<std::string> differences;
  bus::internal::AppendDifferences(wanted, topic, differences);
  if (differences.empty()) return absl::OkStatus();
  std::string text =
      absl::StrCat(absl::StrJoin(differences, "; "), ". Correct the topic's settings, or the journal can lose records");
  if (bus::internal::HasShortRetention(wanted, topic)) {
    absl::StrAppend(&text, ". If its retention is intended, set --cluster_retention to it. Otherwise run: ",
                    bus::internal::AlterCommand(topic.topic, bus::internal::RetentionConfig(retention)));
  }
  return absl::FailedPreconditionError(text);
}

absl::Status ReplicaExpired(const std::string& cause_and_step) {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        cause_and_step, ". If every replica and backup is too old, keep them all, ", kImportSteps)),
                    "REPLICA_EXPIRED");
}

absl::Status CheckJournalReplication(const bus::TopicSpec& topic, int replication) {
  std::map<std::string, std::string> wanted = JournalTopic(topic.topic, topic.partitions, topic.replication).config;
  std::erase_if(wanted, [](const auto& one) { return one.first != kInSync && one.first != kUncleanElection; });
  std::vector<std::string> differences;
  bus::internal::AppendDifferences(wanted, topic, differences);
  if (topic.replication < replication) {
    differences.push_back(absl::StrCat(topic.topic, " has a replication factor of ", topic.replication,
                                       ", and --cluster_replication is ", replication));
  }
  if (differences.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      absl::StrJoin(differences, "; "),
      ". The failure of a broker can lose or stop writes. Add replicas to the topic or correct its settings"));
}

std::string FindExpiry(const bus::TopicPartition& journal, const bus::OffsetRange& range) {
  if (range.begin <= bus::Offset()) return "";
  return absl::StrCat(
      "has lost the first ", range.begin.value(), " of the ", range.end.value(), " records of partition ",
      journal.partition.value(),
      " to retention or deletion (if that is intended, start with --cluster_retention instead of recovering)");
}

std::string DescribeReplica(const std::vector<std::optional<Position>>& ends) {
  if (ends.empty()) return "This instance has no data";
  std::uint64_t events = 0;
  std::vector<std::string> each;
  for (const std::optional<Position>& end : ends) {
    events += end.value_or(Position()).value();
    each.push_back(end ? absl::StrCat(end->value()) : "none");
  }
  return absl::StrCat("This instance's replica has ", events, " events (by partition: ", absl::StrJoin(each, ", "),
                      ")");
}

absl::Status JournalLost(const std::string& journal, const std::string& finding, const std::string& replica) {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(
                        "the journal ", journal, " ", finding, ". ", replica,
                        ". Keep all data directories: they may be the only copies. To recover, ", kImportSteps)),
                    "JOURNAL_LOST");
}

std::string AdviceOnMismatch() {
  return absl::StrCat(
      "Keep this data directory: it may have events that exist nowhere else. If other instances are healthy on this "
      "journal, start this one with a new --data_dir. If the journal was lost, ",
      kImportSteps);
}

}  // namespace daybook::cluster::internal
