#include "daybook/cluster/internal/leader_watch.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/record.h"

namespace daybook::cluster {
namespace {

constexpr absl::Duration kLookEvery = absl::Seconds(2);
constexpr absl::Duration kLookTimeout = absl::Seconds(2);
// Between two looks at a partition that is doubted again and again.
constexpr absl::Duration kLookPause = absl::Milliseconds(20);

}  // namespace

absl::StatusOr<std::shared_ptr<LeaderWatch>> LeaderWatch::Start(bus::Bus& bus, std::string journal,
                                                                std::size_t partitions) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<LeaderSearch> search, LeaderSearch::Open(bus));
  return std::shared_ptr<LeaderWatch>(new LeaderWatch(std::move(search), std::move(journal), partitions));
}

LeaderWatch::LeaderWatch(std::unique_ptr<LeaderSearch> search, std::string journal, std::size_t partitions)
    : search_(std::move(search)),
      journal_(std::move(journal)),
      partitions_(partitions),
      thread_(daybook::internal::StartThread("owner-watch", [this](const std::stop_token& stop) { Run(stop); })) {}

void LeaderWatch::Stop() {
  thread_.request_stop();
  if (thread_.joinable()) thread_.join();
}

void LeaderWatch::Watch(PartitionId partition) {
  absl::MutexLock lock(&mu_);
  partitions_[partition.value()].is_wanted = true;
  partitions_[partition.value()].is_doubted = true;
}

void LeaderWatch::Forget(PartitionId partition) {
  absl::MutexLock lock(&mu_);
  partitions_[partition.value()].is_wanted = false;
}

void LeaderWatch::Doubt(PartitionId partition) {
  absl::MutexLock lock(&mu_);
  partitions_[partition.value()].is_doubted = true;
}

void LeaderWatch::Learn(PartitionId partition, const Term& term) {
  absl::MutexLock lock(&mu_);
  Watched& watched = partitions_[partition.value()];
  if (term.epoch < watched.term.epoch) return;
  watched.term = term;
  watched.learnt_at = MonotonicNow();
}

Term LeaderWatch::TermOf(PartitionId partition) const {
  absl::MutexLock lock(&mu_);
  return partitions_[partition.value()].term;
}

absl::Status LeaderWatch::health() const {
  absl::MutexLock lock(&mu_);
  return health_;
}

std::optional<std::size_t> LeaderWatch::TakeDue() {
  // A look can take longer than the time between two looks. So the one that was looked at first comes first.
  const absl::Duration now = MonotonicNow();
  std::optional<std::size_t> due;
  for (std::size_t i = 0; i < partitions_.size(); ++i) {
    const Watched& one = partitions_[i];
    const bool is_urgent = one.is_doubted || one.term.epoch == WriterEpoch();
    if (!one.is_wanted || now - one.looked_at < (is_urgent ? kLookPause : kLookEvery)) continue;
    if (!is_urgent && health_.ok() && now - one.learnt_at < kLookEvery) continue;
    if (!due || one.looked_at < partitions_[*due].looked_at) due = i;
  }
  if (!due) return std::nullopt;
  partitions_[*due].is_doubted = false;
  partitions_[*due].looked_at = now;
  return due;
}

void LeaderWatch::Run(const std::stop_token& stop) {
  const std::stop_callback wake(stop, [this] { absl::MutexLock lock(&mu_); });  // re-evaluates the condition
  const auto has_work = [&] {
    mu_.AssertReaderHeld();
    return stop.stop_requested() ||
           std::ranges::any_of(partitions_, [](const Watched& one) { return one.is_wanted && one.is_doubted; });
  };
  while (!stop.stop_requested()) {
    std::optional<std::size_t> due;
    {
      absl::MutexLock lock(&mu_);
      due = TakeDue();
    }
    if (!due) {
      daybook::internal::WaitForStop(stop, kLookPause);
      absl::MutexLock lock(&mu_);
      mu_.AwaitWithTimeout(absl::Condition(&has_work), kLookEvery / 4);
      continue;
    }
    const bus::BusPartition partition(static_cast<std::int32_t>(*due));
    absl::StatusOr<Term> found = search_->Find({journal_, partition}, kLookTimeout);
    absl::MutexLock lock(&mu_);
    health_ = found.status();
    if (found.ok() && found->epoch > partitions_[*due].term.epoch) partitions_[*due].term = *std::move(found);
  }
}

}  // namespace daybook::cluster
