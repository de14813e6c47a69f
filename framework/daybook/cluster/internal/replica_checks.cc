#include "daybook/cluster/internal/replica_checks.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <thread>
#include <utility>

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"

namespace daybook::cluster::internal {
namespace {

constexpr absl::Duration kReplicaCheckInterval = absl::Milliseconds(250);
constexpr absl::Duration kReplicaCatchUpTimeout = absl::Seconds(5);

}  // namespace

ReplicaChecks::ReplicaChecks(ReplicaCheck check, std::function<void(const absl::Status&)> on_conflict)
    : check_(std::move(check)), on_conflict_(std::move(on_conflict)) {}

void ReplicaChecks::Start(std::vector<HostedPartition*> partitions) {
  if (!check_) return;
  partitions_ = std::move(partitions);
  CheckAll();
  task_.emplace(kReplicaCheckInterval, [this] { CheckAll(); });
}

void ReplicaChecks::Stop() {
  is_over_ = true;
  task_.reset();
}

bool ReplicaChecks::HasPassed(PartitionId partition) const {
  const absl::MutexLock lock(&mu_);
  return !check_ || std::find(passed_.begin(), passed_.end(), partition) != passed_.end();
}

absl::Status ReplicaChecks::health() const {
  const absl::MutexLock lock(&mu_);
  return health_;
}

absl::Status ReplicaChecks::CatchUp(HostedPartition& partition) const {
  const absl::Duration deadline = MonotonicNow() + kReplicaCatchUpTimeout;
  for (const std::uint64_t asked = partition.RequestBarrier(); !partition.HasReachedBarrier(asked);) {
    if (is_over_ || MonotonicNow() > deadline) break;
    daybook::internal::Sleep(absl::Milliseconds(5));  // a barrier can only be polled
  }
  // Without a replica, every barrier counts as passed.
  const bool is_current = !is_over_ && MonotonicNow() <= deadline && partition.copy() != nullptr;
  return is_current ? absl::OkStatus() : absl::UnavailableError("the replica is behind the journal");
}

void ReplicaChecks::CheckAll() {
  std::vector<std::optional<absl::Status>> results(partitions_.size());
  {
    std::vector<std::jthread> checks;  // in parallel, because each one waits for the brokers
    for (PartitionId id; id.value() < partitions_.size() && !is_over_; id = id.Next()) {
      HostedPartition* const partition = partitions_[id.value()];
      const std::shared_ptr<store::EventStore> replica = HasPassed(id) ? nullptr : partition->copy();
      if (replica == nullptr) continue;
      checks.push_back(daybook::internal::StartThread("replica-check", [this, id, partition, replica, &results] {
        results[id.value()] = check_(id, *replica, [this, partition] { return CatchUp(*partition); });
      }));
    }
  }
  absl::Status failed;
  std::vector<PartitionId> passed;
  for (PartitionId id; id.value() < results.size(); id = id.Next()) {
    const std::optional<absl::Status>& result = results[id.value()];
    if (!result) continue;
    if (absl::IsFailedPrecondition(*result)) {
      is_over_ = true;
      on_conflict_(*result);
      return;
    }
    failed.Update(*result);
    if (result->ok()) passed.push_back(id);
  }
  const absl::MutexLock lock(&mu_);
  passed_.insert(passed_.end(), passed.begin(), passed.end());
  if (health_.ok() && !failed.ok()) {
    Log(LogLevel::kWarning, "this instance cannot lead some partitions yet", {{"error", failed.ToString()}});
  }
  health_ = failed;
}

}  // namespace daybook::cluster::internal
