#include "daybook/cluster/internal/journal_checks.h"

#include <cstdint>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/reason.h"
#include "daybook/cluster/journal_topic.h"

namespace daybook::cluster::internal {
namespace {

constexpr char kImportSteps[] =
    "stop all instances, and import the replica that is furthest ahead: run the service once with "
    "--cluster_import=ITS_DIRECTORY --cluster=NEW_TOPIC --data_dir=NEW_DIRECTORY. Then start all instances with "
    "--cluster=NEW_TOPIC and new data directories";

bool IsAtLeast(const std::string& value, const std::string& least) {
  std::int64_t number = 0;
  std::int64_t limit = 0;
  return absl::SimpleAtoi(value, &number) && absl::SimpleAtoi(least, &limit) && number >= limit;
}

}  // namespace

std::string MarkerTopicOf(const std::string& journal) { return journal + ".marker"; }

absl::Status CheckJournalSettings(const bus::TopicSpec& topic) {
  std::vector<std::string> differences;
  for (const auto& [name, wanted] : JournalTopic(topic.topic, topic.partitions, topic.replication).config) {
    const auto found = topic.config.find(name);
    const std::string value = found == topic.config.end() ? "(default)" : found->second;
    if (value == wanted || (name == "max.message.bytes" && IsAtLeast(value, wanted))) continue;
    differences.push_back(absl::StrCat(topic.topic, " has ", name, "=", value, ", not ", wanted));
  }
  if (differences.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(absl::StrJoin(differences, "; "),
                                                    ". Correct the topic's settings, or the journal can lose records"));
}

std::string FindExpiry(const bus::TopicPartition& journal, const bus::OffsetRange& range) {
  if (range.begin <= bus::Offset()) return "";
  return absl::StrCat("has lost the first ", range.begin.value(), " of the ", range.end.value(),
                      " records of partition ", journal.partition.value(), " to retention or deletion");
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
      "Keep this data directory: it may have events that exist nowhere else. If other instances run well on this "
      "journal, start this one with a new --data_dir. If the journal was lost, ",
      kImportSteps);
}

}  // namespace daybook::cluster::internal
