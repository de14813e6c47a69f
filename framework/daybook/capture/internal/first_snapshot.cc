#include "daybook/capture/internal/first_snapshot.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace daybook::capture {

absl::Status FirstSnapshot::Check(const LiveGatewayStatus& status) {
  absl::MutexLock lock(&mu_);
  if (complete_) return absl::OkStatus();
  std::uint64_t settled = 0;
  std::uint64_t open = 0;
  for (const LiveGatewayStatus::Instance& one : status.instances) {
    if (one.snapshot.stage == cdc::SnapshotCheck::Stage::kReading) {
      settled_at_.reset();
      return absl::UnavailableError(absl::StrCat("the connector of ", status.database->Called(one.source.instance),
                                                 " is still taking a full snapshot, so a part of the data is missing"));
    }
    settled += one.counters.published + one.counters.observed + one.counters.suppressed;
    open += one.counters.outbox + one.counters.dirty;
  }
  if (!settled_at_) settled_at_ = settled + open;
  if (open > 0 && settled < *settled_at_) {
    return absl::UnavailableError("the full snapshot was not published to its end yet");
  }
  // While nothing was ever read, the connector may still be about to begin.
  complete_ = std::any_of(status.partitions.begin(), status.partitions.end(),
                          [](const bus::PartitionProgress& progress) { return progress.next > bus::Offset(); });
  return absl::OkStatus();
}

}  // namespace daybook::capture
