#include "daybook/cluster/internal/watched_producer.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"

namespace daybook::cluster::internal {
namespace {

// Longer than a replica's pause between two attempts to begin a term.
constexpr absl::Duration kRefusalCounts = absl::Seconds(12);
constexpr absl::Duration kCommitPauseMax = absl::Seconds(2);

bus::BusPartition PartitionOf(const bus::Producer::ToSend& one) {
  return one.record.partition.value_or(bus::BusPartition());
}

}  // namespace

void WatchedProducer::Pause(absl::Duration time) {
  const absl::MutexLock lock(&mu_);
  paused_until_ = std::max(paused_until_, MonotonicNow() + std::min(time, kCommitPauseMax));
}

// A pause that is requested meanwhile delays only the next commit, so no series of them can stop a leader.
void WatchedProducer::WaitWhilePaused() const {
  absl::ReleasableMutexLock lock(&mu_);
  const absl::Duration left = paused_until_ - MonotonicNow();
  lock.Release();
  if (left > absl::ZeroDuration()) daybook::internal::Sleep(left);
}

std::size_t WatchedProducer::SendTogether(std::span<ToSend> records, absl::Status& error) {
  WaitWhilePaused();
  // Shared, because the caller gets the handlers back if their records are not taken.
  const auto handlers = std::make_shared<std::vector<bus::DeliveryHandler>>(records.size());
  for (std::size_t i = 0; i < records.size(); ++i) {
    const bus::BusPartition partition = PartitionOf(records[i]);
    NoteSent(partition);
    (*handlers)[i] = std::move(records[i].done);
    records[i].done = [this, handlers, i, partition](absl::StatusOr<bus::Delivery> delivery) {
      NoteResult(partition, delivery.status());
      (*handlers)[i](std::move(delivery));
    };
  }
  const std::size_t taken = inner_->SendTogether(records, error);
  for (std::size_t i = taken; i < records.size(); ++i) {
    NoteResult(PartitionOf(records[i]), error);
    records[i].done = std::move((*handlers)[i]);
  }
  return taken;
}

void WatchedProducer::NoteSent(bus::BusPartition partition) {
  const absl::MutexLock lock(&mu_);
  Deliveries& deliveries = partitions_[partition];
  if (deliveries.in_flight++ == 0) deliveries.progress_at = MonotonicNow();
}

void WatchedProducer::NoteResult(bus::BusPartition partition, const absl::Status& result) {
  const absl::MutexLock lock(&mu_);
  Deliveries& deliveries = partitions_[partition];
  --deliveries.in_flight;
  deliveries.progress_at = MonotonicNow();
  deliveries.last = result;
}

absl::Status WatchedProducer::CheckDeliveries(absl::Duration patience) const {
  const absl::MutexLock lock(&mu_);
  for (const auto& [partition, deliveries] : partitions_) {
    const absl::Duration silence = MonotonicNow() - deliveries.progress_at;
    const bool is_refused = !deliveries.last.ok() && silence < kRefusalCounts;
    const bool is_stalled = deliveries.in_flight > 0 && silence > patience;
    if (!is_refused && !is_stalled) continue;
    return absl::UnavailableError(
        absl::StrCat("it cannot commit to partition ", partition.value(), " of the journal (",
                     is_refused ? deliveries.last.message() : "the brokers do not acknowledge its records", ")"));
  }
  return absl::OkStatus();
}

}  // namespace daybook::cluster::internal
