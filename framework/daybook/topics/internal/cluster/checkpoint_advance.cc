#include "daybook/topics/internal/cluster/checkpoint_advance.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/follower.h"
#include "daybook/cluster/internal/journal_place.h"
#include "daybook/store/rocks/internal/directory_check.h"

namespace daybook::topics::internal {
namespace {

constexpr absl::Duration kBackupReadSlice = absl::Milliseconds(100);

// Returns the first offset that each replica lacks.
absl::StatusOr<std::map<PartitionId, bus::Offset>> NextOffsetsIn(const ReplicaFoldersOptions& directory) {
  const auto stored = store::internal::StoredLogs::Open(directory.data_dir);
  if (stored.logs.size() != directory.partitions) return absl::NotFoundError("the checkpoint was removed");
  std::map<PartitionId, bus::Offset> offsets;
  for (const auto& log : stored.logs) {
    if (stored.is_partial && absl::IsNotFound(log.status)) continue;
    DAYBOOK_RETURN_IF_ERROR(log.status);
    DAYBOOK_ASSIGN_OR_RETURN(const auto input, log.reader->FindInputPosition(cluster::kJournalInput));
    bus::Offset& next = offsets[log.reader->partition()];
    if (!input.has_value()) continue;
    DAYBOOK_ASSIGN_OR_RETURN(const cluster::JournalPlace place, cluster::DecodePlace(*input));
    next = place.last.offset.Next();
  }
  return offsets;
}

absl::Status AdvanceReplica(const BackupSource& copy, PartitionId partition, bus::Offset end, bus::Bus& bus,
                            const std::stop_token& stop) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto replica, OpenReplicaStore(copy.replicas, partition));
  cluster::FollowerOptions options;
  options.journal = {copy.journal, bus::BusPartition(static_cast<std::int32_t>(partition.value()))};
  options.broker_timeout = kBackupBrokerTimeout;
  options.end = end;
  DAYBOOK_ASSIGN_OR_RETURN(const auto follower, cluster::Follower::Open(options, bus, *replica));
  bus::Offset next = follower->stats().next;
  absl::Duration advanced_at = MonotonicNow();
  while (next < end && MonotonicNow() - advanced_at < kBackupBrokerTimeout) {
    if (stop.stop_requested()) return absl::CancelledError("the instance is stopping");
    DAYBOOK_RETURN_IF_ERROR(follower->ReadOn(kBackupReadSlice));
    const bus::Offset before = std::exchange(next, follower->stats().next);
    if (next > before) advanced_at = MonotonicNow();
  }
  if (next == end) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("the copy of ", options.journal.ToString(), " stays at offset ",
                                             next.value(), " instead of ", end.value(), ": check the brokers"));
}

}  // namespace

absl::Status AdvanceCheckpoint(const BackupSource& copy, const std::vector<bus::Offset>& ends, bus::Bus& bus,
                               const std::stop_token& stop) {
  if (ends.size() != copy.replicas.partitions) return absl::InvalidArgumentError("each partition needs an offset");
  DAYBOOK_ASSIGN_OR_RETURN(const auto offsets, NextOffsetsIn(copy.replicas));
  for (const auto& [partition, next] : offsets) {
    const bus::Offset end = ends[partition.value()];
    if (next != end) DAYBOOK_RETURN_IF_ERROR(AdvanceReplica(copy, partition, end, bus, stop));
  }
  return absl::OkStatus();
}

}  // namespace daybook::topics::internal
