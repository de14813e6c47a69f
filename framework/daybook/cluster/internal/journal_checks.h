#ifndef DAYBOOK_CLUSTER_INTERNAL_JOURNAL_CHECKS_H_
#define DAYBOOK_CLUSTER_INTERNAL_JOURNAL_CHECKS_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/admin.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/core/strong.h"

// The checks and messages that a starting and a running instance share. No message advises deleting data: an instance
// cannot tell whether its replica is the last one.
//
// Thread safety: free functions.
namespace daybook::cluster::internal {

// Part of every advice to give an existing journal a retention.
inline constexpr char kBackUpBeforeRetention[] =
    "Before a journal gets a retention, take a backup and check it with daybook verify, because replicas and backups "
    "are then the only complete copies";

// A topic that gets a record once a cluster has used `journal`. It outlives the journal, so a new instance can tell a
// deleted journal from one that never existed. Without a record it means nothing: an administrator may create it.
std::string MarkerTopicOf(const std::string& journal);

// Precedes an instance's address in a record of the marker topic. A retention deletes the records that open terms, so
// this is where new instances find the others.
inline constexpr std::string_view kMarkerAddressPrefix = "used by ";

// kFailedPrecondition, naming the settings of `topic` with which Kafka rejects or misdates records, or deletes them
// before `retention` has passed.
absl::Status CheckJournalSettings(const bus::TopicSpec& topic, absl::Duration retention = absl::InfiniteDuration());

// kFailedPrecondition, reason REPLICA_EXPIRED. It adds the steps for the case that no replica is recent enough.
absl::Status ReplicaExpired(const std::string& cause_and_step);

// kFailedPrecondition if `topic` has fewer than `replication` replicas, or settings with which the failure of one
// broker can lose committed records.
absl::Status CheckJournalReplication(const bus::TopicSpec& topic, int replication);

// "has lost the first 7 records of partition 2 …"; empty if `range` begins with the first record.
std::string FindExpiry(const bus::TopicPartition& journal, const bus::OffsetRange& range);

// "This instance's replica has 9 events (by partition: 4, none, 5)". nullopt: it lacks that partition.
std::string DescribeReplica(const std::vector<std::optional<Position>>& ends);

// kFailedPrecondition, reason JOURNAL_LOST, with the steps that save the data. `finding` continues "the journal NAME".
absl::Status JournalLost(const std::string& journal, const std::string& finding, const std::string& replica);

// The steps for a replica that does not match its journal, where either of them may be the one to keep.
std::string AdviceOnMismatch();

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_JOURNAL_CHECKS_H_
