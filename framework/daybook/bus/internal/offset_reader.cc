#include "daybook/bus/internal/offset_reader.h"

#include "absl/cleanup/cleanup.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {

absl::StatusOr<OffsetRange> OffsetReader::Read(const TopicPartition& partition, absl::Duration timeout) {
  {
    const absl::MutexLock lock(&mu_);
    if (!mu_.AwaitWithTimeout(absl::Condition(&is_free_), timeout)) {
      return absl::UnavailableError("the brokers did not report the offsets of " + partition.ToString() + " in time");
    }
    is_free_ = false;
  }
  const absl::Cleanup release = [this] {
    const absl::MutexLock lock(&mu_);
    is_free_ = true;
  };
  if (consumer_ == nullptr) {
    DAYBOOK_ASSIGN_OR_RETURN(consumer_, bus_.NewConsumer({.name = "watch", .isolation = Isolation::kReadUncommitted}));
    created_at_ = MonotonicNow();
  }
  absl::StatusOr<OffsetRange> range = consumer_->Offsets(partition, timeout);
  // A client's cached metadata may lack a topic that was just created.
  constexpr absl::Duration kReplaceAfter = absl::Seconds(5);
  if (absl::IsNotFound(range.status()) && MonotonicNow() - created_at_ > kReplaceAfter) consumer_.reset();
  return range;
}

}  // namespace daybook::bus::internal
