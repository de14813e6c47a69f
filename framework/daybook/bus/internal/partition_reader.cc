#include "daybook/bus/internal/partition_reader.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {

absl::StatusOr<PartitionReader> PartitionReader::Open(Bus& bus, const Start& start, Isolation isolation) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Consumer> consumer,
                           bus.NewConsumer({.name = "recovery", .isolation = isolation}));
  DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, consumer->Offsets(start.partition, kReaderTimeout));
  DAYBOOK_RETURN_IF_ERROR(consumer->Assign({&start, 1}, kReaderTimeout));
  return PartitionReader(std::move(consumer), range.end);
}

absl::StatusOr<const Record*> PartitionReader::Peek() {
  const absl::Duration deadline = MonotonicNow() + kReaderTimeout;
  while (index_ == batch_.size()) {
    const PartitionProgress progress = consumer_->Progress().front();
    if (progress.was_at_end || progress.next >= end_) return nullptr;
    if (MonotonicNow() > deadline) {
      return absl::UnavailableError(absl::StrCat("the brokers send no records of ", progress.partition.ToString()));
    }
    DAYBOOK_ASSIGN_OR_RETURN(batch_, consumer_->Poll({}));
    index_ = 0;
  }
  const Record& record = batch_.records()[index_];
  return record.offset < end_ ? &record : nullptr;
}

}  // namespace daybook::bus::internal
