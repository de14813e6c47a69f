#include "daybook/cluster/internal/replica_source.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/status.h"
#include "daybook/cluster/internal/copied_files.h"
#include "daybook/forwarding/folder_copy.h"

namespace daybook::cluster::internal {
namespace {

constexpr std::uint64_t kReserveBytes = std::uint64_t{256} << 20;  // for the replicas that are in use
constexpr int kCopyFailuresMax = 3;
constexpr absl::Duration kWhileBusy = absl::Milliseconds(50);
constexpr absl::Duration kRangeTimeout = absl::Seconds(5);

}  // namespace

ReplicaSource::Attempts& ReplicaSource::AttemptsAt(PartitionId partition) {
  const absl::MutexLock lock(&mu_);
  return attempts_[partition];
}

std::uint64_t ReplicaSource::FreeBytes() const {
  return options_.folders.free_bytes ? options_.folders.free_bytes() : std::numeric_limits<std::uint64_t>::max();
}

absl::Status ReplicaSource::CheckRoom(std::uint64_t bytes) const {
  if (FreeBytes() >= bytes + kReserveBytes) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("a new replica needs at least ", (bytes + kReserveBytes) >> 20,
                   " MiB of free space in --data_dir. Enlarge the disk, or add an instance"));
}

absl::Status ReplicaSource::CheckRoomLeft(PartitionId partition) {
  if (CheckRoom(0).ok()) return absl::OkStatus();
  Attempts& attempts = AttemptsAt(partition);
  attempts.bytes_needed = attempts.bytes_free;
  return CheckRoom(attempts.bytes_needed);
}

absl::Status ReplicaSource::Fetch(PartitionId partition, const std::function<bool()>& is_over) {
  Attempts& attempts = AttemptsAt(partition);
  DAYBOOK_RETURN_IF_ERROR(CheckRoom(attempts.bytes_needed));
  attempts.bytes_free = FreeBytes();
  absl::Status copied = CopyFromAny(partition, is_over);
  for (; absl::IsAborted(copied) && !is_over(); copied = CopyFromAny(partition, is_over))
    daybook::internal::Sleep(kWhileBusy);
  if (copied.ok()) attempts.failures = 0;
  if (copied.ok() || is_over()) return copied;
  DAYBOOK_RETURN_IF_ERROR(CheckRoom(attempts.bytes_needed));
  if (!absl::IsNotFound(copied) && ++attempts.failures < kCopyFailuresMax) return copied;
  DAYBOOK_RETURN_IF_ERROR(CheckCanReplay(partition, copied));
  attempts.failures = 0;
  Log(LogLevel::kInfo, "a partition replica is built from the journal",
      {{"partition", static_cast<std::int64_t>(partition.value())}, {"reason", std::string(copied.message())}});
  return absl::OkStatus();
}

// The leader comes last, because a checkpoint delays its writes.
std::vector<std::string> ReplicaSource::HoldersOf(PartitionId partition) const {
  const auto number = static_cast<int>(partition.value());
  std::vector<std::string> holders;
  for (const auto& [address, peer] : peers_.states()) {
    if (!peer.report || number >= peer.report->share().partitions_size()) continue;
    const v1::Share::Partition& held = peer.report->share().partitions(number);
    if (held.is_complete()) holders.insert(held.is_leader() ? holders.end() : holders.begin(), address);
  }
  return holders;
}

absl::Status ReplicaSource::CopyFromAny(PartitionId partition, const std::function<bool()>& is_over) {
  if (!options_.folders.receive) return absl::NotFoundError("this instance has no data directory");
  const std::vector<std::string> holders = HoldersOf(partition);
  absl::Status result = absl::NotFoundError("no running instance offers its files");
  if (holders.empty()) return result;
  if (is_copying_.exchange(true)) return absl::AbortedError("another partition is being copied");
  for (const std::string& address : holders) {
    const absl::Status copied = Annotate(CopyFrom(address, partition, is_over), address);
    if (copied.ok() || absl::IsNotFound(result)) result = copied;
    if (copied.ok() || is_over()) break;
  }
  is_copying_ = false;
  return result;
}

absl::Status ReplicaSource::CopyFrom(const std::string& address, PartitionId partition,
                                     const std::function<bool()>& is_over) {
  v1::LogName log;
  terms_.Name(log);
  const forwarding::FolderCopyOptions request = {
      address, options_.journal, options_.tls, {log.terms().begin(), log.terms().end()}, partition};
  Attempts& attempts = AttemptsAt(partition);
  DAYBOOK_RETURN_IF_ERROR(options_.folders.receive(partition, [&](const std::string& folder) {
    CopiedFiles files(folder);
    DAYBOOK_RETURN_IF_ERROR(forwarding::CopyFolder(request, [&](const forwarding::FolderPiece& piece) {
      if (is_over()) return absl::CancelledError("the replica is no longer needed");
      attempts.bytes_needed = piece.folder_bytes;
      DAYBOOK_RETURN_IF_ERROR(CheckRoom(piece.folder_bytes - std::min(piece.folder_bytes, files.bytes())));
      return files.Take(piece);
    }));
    return files.End();
  }));
  Log(LogLevel::kInfo, "this instance has copied the files of a partition",
      {{"partition", static_cast<std::int64_t>(partition.value())},
       {"address", address},
       {"bytes", static_cast<std::int64_t>(attempts.bytes_needed)}});
  return absl::OkStatus();
}

absl::Status ReplicaSource::CheckCanReplay(PartitionId partition, const absl::Status& copied) {
  if (options_.retention == absl::InfiniteDuration()) return absl::OkStatus();
  Attempts& attempts = AttemptsAt(partition);
  if (!attempts.has_expired) {
    const bus::TopicPartition journal = {options_.journal,
                                         bus::BusPartition(static_cast<std::int32_t>(partition.value()))};
    DAYBOOK_ASSIGN_OR_RETURN(const auto consumer, bus_.NewConsumer({.name = "journal-check"}));
    DAYBOOK_ASSIGN_OR_RETURN(const bus::OffsetRange range, consumer->Offsets(journal, kRangeTimeout));
    attempts.has_expired = range.begin > bus::Offset();
  }
  if (!attempts.has_expired) return absl::OkStatus();
  return absl::UnavailableError(
      absl::StrCat("its first records have expired from the journal, and it cannot be copied (", copied.message(),
                   "). Start an instance that has a recent replica, or one on a restored backup that is younger than "
                   "the retention"));
}

}  // namespace daybook::cluster::internal
