#include "daybook/topics/internal/cluster/journal_start.h"

#include <algorithm>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "daybook/app/internal/data_directory.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/new_topic.h"
#include "daybook/bus/internal/topic_setup.h"
#include "daybook/cluster/internal/journal_checks.h"
#include "daybook/cluster/internal/journal_import.h"
#include "daybook/cluster/internal/journal_survey.h"
#include "daybook/cluster/internal/journal_topic.h"
#include "daybook/store/internal/data_layout.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::topics::internal {
namespace {

using cluster::internal::JournalSurvey;
using store::internal::StoredLogs;

constexpr absl::Duration kJournalTimeout = absl::Seconds(30);

absl::Status NotItsReplica(const JournalRequest& request, const std::string& finding) {
  return WithReason(absl::FailedPreconditionError(absl::StrCat(request.data_dir, " ", finding)), "REPLICA_MISMATCH");
}

absl::Status RefuseLoss(const JournalRequest& request, const std::string& finding) {
  const StoredLogs stored = StoredLogs::Open(request.data_dir);
  return cluster::internal::JournalLost(
      request.topic, finding,
      stored.damage.ok() ? cluster::internal::DescribeReplica(stored.ends())
                         : absl::StrCat("This instance's replica cannot be read: ", stored.damage.message()));
}

enum class Marker : std::uint8_t { kUnwritten, kWritten };

// A marker that this process may not describe is not listed, and counts as missing.
absl::StatusOr<Marker> ReadMarker(const JournalRequest& request, bus::Bus& bus) {
  const std::string topic = cluster::internal::MarkerTopicOf(request.topic);
  DAYBOOK_ASSIGN_OR_RETURN(const std::vector<std::string> topics, bus.admin().ListTopics(kJournalTimeout));
  if (std::find(topics.begin(), topics.end(), topic) == topics.end()) return Marker::kUnwritten;
  DAYBOOK_ASSIGN_OR_RETURN(const auto reader, bus.NewConsumer({.name = "marker"}));
  const absl::StatusOr<bus::OffsetRange> range = reader->Offsets({topic, bus::BusPartition(0)}, kJournalTimeout);
  if (!range.ok() && !absl::IsNotFound(range.status())) return range.status();
  return range.ok() && range->end > bus::Offset() ? Marker::kWritten : Marker::kUnwritten;
}

bus::TopicSpec WantedTopic(const JournalRequest& request, std::size_t partitions) {
  return cluster::JournalTopic(request.topic, static_cast<std::int32_t>(partitions),
                               static_cast<std::int16_t>(request.replication), request.retention);
}

// For a journal without records. One that is in use only gets a warning, since a refusal would add an outage.
absl::Status CheckNewTopic(const JournalRequest& request, const bus::TopicSpec& topic) {
  DAYBOOK_RETURN_IF_ERROR(cluster::internal::CheckJournalSettings(topic, request.retention));
  int in_sync = 0;
  if (absl::SimpleAtoi(bus::internal::ValueInEffect(topic, "min.insync.replicas"), &in_sync) &&
      in_sync > topic.replication) {
    return absl::FailedPreconditionError(absl::StrCat(topic.topic, " has min.insync.replicas=", in_sync,
                                                      " and a replication factor of only ", topic.replication,
                                                      ". Add replicas to the topic or correct the setting"));
  }
  // If several replicas must all acknowledge each record, fewer of them cost only availability.
  const bool all_acknowledge = in_sync > 1 && in_sync == topic.replication;
  return cluster::internal::CheckJournalReplication(topic, all_acknowledge ? topic.replication : request.replication);
}

// A journal that is missing or empty, as `finding` says, is a new one only if nothing shows that it had records.
absl::Status CheckIsNew(const JournalRequest& request, Marker marker, const std::string& finding) {
  const StoredLogs stored = StoredLogs::Open(request.data_dir);
  DAYBOOK_RETURN_IF_ERROR(stored.damage);
  if (request.purpose == JournalRequest::For::kImport) {
    if (!stored.has_data()) return absl::OkStatus();
    return NotItsReplica(request, "already has data. Keep it, and name a new --data_dir for the import");
  }
  if (stored.journal == request.topic && !stored.has_left_cluster) {
    return cluster::internal::JournalLost(request.topic, finding + ", unless --kafka_brokers is wrong",
                                          cluster::internal::DescribeReplica(stored.ends()));
  }
  if (!stored.journal.empty() && !stored.has_left_cluster) {
    return NotItsReplica(
        request, absl::StrCat("is a replica of the journal ", stored.journal, ", and ", request.topic, " ", finding,
                              ". Correct --cluster. ", cluster::internal::AdviceOnMismatch()));
  }
  if (stored.has_data()) {
    return NotItsReplica(request, absl::StrCat("has the log of a standalone service, and the journal ", request.topic,
                                               " ", finding, ". Start without --cluster, or copy the ",
                                               "log into the journal: --cluster_import=", request.data_dir,
                                               " --data_dir=NEW_DIRECTORY"));
  }
  if (marker == Marker::kWritten) {
    return cluster::internal::JournalLost(
        request.topic,
        absl::StrCat(finding, ", but the topic ", cluster::internal::MarkerTopicOf(request.topic),
                     " shows that a cluster has used it"),
        "This instance has no data. To start an empty service on purpose, give --cluster another name");
  }
  if (!request.needs_init || app::PartitionsIn(request.data_dir) > 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the journal ", request.topic, " ", finding, ", and there is no data in ", request.data_dir,
                   ". Check --cluster, --kafka_brokers and the volume. Only if this cluster is new, run one instance "
                   "once with --init and the same settings"));
}

absl::Status CheckPartitionsFlag(const JournalRequest& request, std::size_t partitions) {
  if ((request.partitions == 1 && !request.needs_one_partition) || request.partitions == partitions)
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("the journal ", request.topic, " has ", partitions, " partitions, and ",
                   request.needs_one_partition ? "--cluster_partitions" : "--partitions", " says ", request.partitions,
                   ": their number cannot be changed"));
}

// The topic's number counts only while the journal is empty: an administrator can raise it at any time.
absl::StatusOr<std::size_t> CountPartitions(const JournalRequest& request, const JournalSurvey& survey,
                                            std::size_t in_topic, std::size_t in_directory) {
  const std::size_t used = survey.used_partitions;
  const std::size_t recorded = survey.recorded_partitions;
  if (recorded != 0 && (used > recorded || recorded > in_topic)) {
    return RefuseLoss(
        request, absl::StrCat("was written with ", recorded, " partitions, but ", used, " of the topic's ", in_topic,
                              " have records, so aggregates may be misplaced or missing"));
  }
  if (in_directory != 0) {
    if (recorded != 0 ? in_directory == recorded : used <= in_directory && in_directory <= in_topic) {
      return in_directory;
    }
    const std::size_t in_journal = recorded != 0 ? recorded : std::clamp(in_directory, used, in_topic);
    return NotItsReplica(request, absl::StrCat("has ", in_directory, " partitions, and the journal ", request.topic,
                                               " has ", in_journal, ". ", cluster::internal::AdviceOnMismatch()));
  }
  if (recorded != 0) return recorded;
  // Release 0.2.0 does not record the number, but it opens every partition within seconds of its first start.
  if (used == 0 || used == in_topic) return in_topic;
  if (request.partitions == used) return used;
  return absl::FailedPreconditionError(
      absl::StrCat("only the first ", used, " of the ", in_topic, " partitions of the topic ", request.topic,
                   " have records, so the others were probably added later. If the cluster was created with ", used,
                   ", start with --partitions=", used,
                   ". Otherwise, first start this release on the directory of another instance"));
}

}  // namespace

absl::StatusOr<JournalPlan> PlanJournal(const JournalRequest& request, bus::Bus& bus) {
  // Before the journal is read: in a new cluster, the marker is written after the first record.
  DAYBOOK_ASSIGN_OR_RETURN(const Marker marker, ReadMarker(request, bus));
  const std::size_t wanted = request.partitions > 1 ? request.partitions : request.default_partitions;
  const std::size_t in_directory = request.data_dir.empty() ? 0 : app::PartitionsIn(request.data_dir);
  const absl::StatusOr<bus::TopicSpec> topic = bus.admin().DescribeTopic(request.topic, kJournalTimeout);
  if (absl::IsNotFound(topic.status())) {
    DAYBOOK_RETURN_IF_ERROR(CheckIsNew(request, marker, "does not exist"));
    if (in_directory == 0 || in_directory == wanted) return JournalPlan{wanted, true};
    if (in_directory > 1 && request.partitions == 1 && !request.needs_one_partition) {
      return JournalPlan{in_directory, true};
    }
    return NotItsReplica(request, absl::StrCat("was created with ", in_directory, " partitions, not ", wanted,
                                               ". Name a new --data_dir"));
  }
  // A directory with partitions may be the replica of a lost journal, which an empty topic would not replace.
  if (!topic.ok() && in_directory != 0) return topic.status();
  DAYBOOK_RETURN_IF_ERROR(bus::internal::WithHowToCreate(topic.status(), WantedTopic(request, wanted)));
  const auto in_topic = static_cast<std::size_t>(topic->partitions);
  const absl::StatusOr<JournalSurvey> survey =
      cluster::internal::SurveyJournal(bus, request.topic, in_topic, request.retention, kJournalTimeout);
  if (!survey.ok()) return Annotate(survey.status(), absl::StrCat("journal ", request.topic));
  if (!survey->loss.empty()) return RefuseLoss(request, survey->loss);
  if (survey->used_partitions == 0) DAYBOOK_RETURN_IF_ERROR(CheckIsNew(request, marker, "has no records"));
  DAYBOOK_ASSIGN_OR_RETURN(const std::size_t partitions, CountPartitions(request, *survey, in_topic, in_directory));
  DAYBOOK_RETURN_IF_ERROR(CheckPartitionsFlag(request, partitions));
  DAYBOOK_RETURN_IF_ERROR(survey->used_partitions == 0
                              ? CheckNewTopic(request, *topic)
                              : cluster::internal::CheckJournalSettings(*topic, request.retention));
  return JournalPlan{partitions, false, survey->ranges};
}

absl::Status CreateJournal(const JournalRequest& request, const JournalPlan& plan, bus::Bus& bus) {
  if (!plan.creates_topic) return absl::OkStatus();
  bus::TopicSpec wanted = WantedTopic(request, plan.partitions);
  absl::Status created = bus.admin().CreateTopic(wanted, kJournalTimeout);
  if (absl::IsInvalidArgument(created)) {  // some brokers forbid this setting on a topic; their own is checked below
    wanted.config.erase("unclean.leader.election.enable");
    created = bus.admin().CreateTopic(wanted, kJournalTimeout);
  }
  if (!created.ok() && !absl::IsAlreadyExists(created)) return bus::internal::WithHowToCreate(created, wanted);
  DAYBOOK_ASSIGN_OR_RETURN(const bus::TopicSpec found,
                           bus::DescribeNewTopic(bus.admin(), request.topic, kJournalTimeout));
  if (found.partitions == wanted.partitions) {
    DAYBOOK_RETURN_IF_ERROR(CheckNewTopic(request, found));
    // This waits for the leader of every partition. A broker that does not know the topic yet would end the start.
    return cluster::internal::SurveyJournal(bus, request.topic, plan.partitions, request.retention, kJournalTimeout)
        .status();
  }
  return absl::FailedPreconditionError(absl::StrCat("another process has just created the topic ", request.topic,
                                                    " with ", found.partitions, " partitions, not ", wanted.partitions,
                                                    ": give all instances the same --partitions"));
}

absl::Status InitJournal(const JournalRequest& request, bus::Bus& bus) {
  DAYBOOK_RETURN_IF_ERROR(store::internal::CheckCopyIsFinished(request.data_dir));
  DAYBOOK_ASSIGN_OR_RETURN(const JournalPlan plan, PlanJournal(request, bus));
  if (std::ranges::any_of(plan.ranges, [](const bus::OffsetRange& range) { return range.end > bus::Offset(); })) {
    return absl::FailedPreconditionError("the journal " + request.topic +
                                         " already has records. Start the instances without --init");
  }
  DAYBOOK_RETURN_IF_ERROR(CreateJournal(request, plan, bus));
  DAYBOOK_RETURN_IF_ERROR(cluster::BeginEmptyJournal(request.topic, plan.partitions, bus));
  Log(LogLevel::kInfo, "the journal has an empty log: start the instances",
      {{"journal", request.topic}, {"partitions", static_cast<std::int64_t>(plan.partitions)}});
  return absl::OkStatus();
}

}  // namespace daybook::topics::internal
