#include "daybook/process/internal/runner/missing_logs.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/reason.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::process::internal {

void MissingLogs::Look() {
  constexpr absl::Duration kCheckInterval = absl::Milliseconds(100);
  if (const absl::Duration now = MonotonicNow(); now >= next_check_) {
    next_check_ = now + kCheckInterval;
    for (std::size_t i = 0; i < logs_.size(); ++i) {
      if (!barriers_.contains(i) && !store::CheckReachable(logs_[i]->store()).ok())
        barriers_[i] = logs_[i]->RequestBarrier();
    }
  }
  std::erase_if(barriers_, [this](const auto& entry) {
    runtime::Partition& log = *logs_[entry.first];
    return !store::IsRemote(log.store()) ||
           (log.HasReachedBarrier(entry.second) && store::CheckReachable(log.store()).ok());
  });
  partitions_.clear();
  for (const auto& [log, barrier] : barriers_) partitions_.insert(logs_[log]->options().partition);
}

absl::Status MissingLogs::Check(PartitionId partition) const {
  if (!Has(partition)) return absl::OkStatus();
  return WithReason(absl::UnavailableError(absl::StrCat("it waits for partition ", partition.value(),
                                                        ", which is unavailable: see /cluster")),
                    "PARTITION_UNAVAILABLE");
}

LogPlaces MissingLogs::RemoveFrom(LogPlaces places) const {
  std::erase_if(places, [this](const LogPlace& place) { return Has(place.partition); });
  return places;
}

}  // namespace daybook::process::internal
