#include "daybook/cluster/internal/replica_source.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"
#include "daybook/forwarding/internal/folder_copy.h"

namespace daybook::cluster::internal {
namespace {

constexpr std::uint64_t kReserveBytes = std::uint64_t{256} << 20;  // for the replicas that are in use
constexpr int kDistrustSessions = 5;
constexpr absl::Duration kWhileBusy = absl::Milliseconds(50);
constexpr absl::Duration kRangeTimeout = absl::Seconds(5);

}  // namespace

bool IsDamage(const absl::Status& error) { return absl::IsDataLoss(error) || ReasonOf(error) == "REPLICA_DAMAGED"; }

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

absl::Status ReplicaSource::Fetch(PartitionId partition, std::optional<Position> damaged_end,
                                  const std::function<bool()>& is_over) {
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
  if (!damaged_end) return absl::OkStatus();
  return options_.folders.receive(
      partition, [&](const std::string& folder) { return Replay(partition, *damaged_end, folder, is_over); });
}

absl::Status ReplicaSource::Replay(PartitionId partition, Position known_end, const std::string& folder,
                                   const std::function<bool()>& is_over) {
  DAYBOOK_ASSIGN_OR_RETURN(const auto store, options_.folders.open_in(partition, folder));
  FollowerOptions options;
  options.journal = {options_.journal, bus::BusPartition(static_cast<std::int32_t>(partition.value()))};
  options.broker_timeout = kRangeTimeout;
  options.journal_expires = options_.retention != absl::InfiniteDuration();
  DAYBOOK_ASSIGN_OR_RETURN(const auto follower, Follower::Open(options, bus_, *store));
  DAYBOOK_RETURN_IF_ERROR(follower->CatchUp(
      [&] { return is_over() ? absl::CancelledError("the replica is no longer needed") : CheckRoomLeft(partition); }));
  if (store->DurableWatermark() >= known_end) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the journal has fewer events than the damaged replica. Keep this data directory");
}

absl::Status ReplicaSource::CopyFromAny(PartitionId partition, const std::function<bool()>& is_over) {
  if (!options_.folders.receive) return absl::NotFoundError("this instance has no data directory");
  const CopySources holders = holders_.find(partition);
  absl::Status result = absl::NotFoundError("no running instance has a sound replica");
  if (holders.addresses.empty()) return result;
  if (is_copying_.exchange(true)) return absl::AbortedError("another partition is being copied");
  for (const std::string& address : holders.addresses) {
    const absl::Status copied =
        Annotate(CopyFrom({address, options_.journal, options_.tls, holders.terms, partition, options_.secret},
                          partition, is_over),
                 address);
    if (copied.ok() || absl::IsNotFound(result)) result = copied;
    if (copied.ok() || is_over()) break;
  }
  is_copying_ = false;
  return result;
}

absl::Status ReplicaSource::CopyFrom(const forwarding::FolderCopyOptions& request, PartitionId partition,
                                     const std::function<bool()>& is_over) {
  const std::string& address = request.address;
  Attempts& attempts = AttemptsAt(partition);
  if (MonotonicNow() < attempts.distrusted_until[address]) return absl::NotFoundError("its copy was damaged");
  std::uint64_t written = 0;
  const auto on_progress = [&](std::uint64_t received, std::uint64_t total) {
    if (is_over()) return absl::CancelledError("the replica is no longer needed");
    attempts.bytes_needed = total;
    return CheckRoom(total - std::min(total, std::exchange(written, received)));
  };
  const absl::Status received = options_.folders.receive(
      partition, [&](const std::string& folder) { return CopyFiles(request, folder, on_progress).status(); });
  if (absl::IsDataLoss(received)) {
    Log(LogLevel::kError, "a copy of a partition is damaged, and was discarded",
        {{"address", address}, {"error", received.ToString()}});
    attempts.distrusted_until[address] = MonotonicNow() + kDistrustSessions * options_.session_timeout;
    if (holders_.on_damage) holders_.on_damage(address, partition);
  }
  DAYBOOK_RETURN_IF_ERROR(received);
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
