#include "daybook/bus/internal/partition_reader.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"

namespace daybook::bus::internal {

absl::StatusOr<PartitionReader> PartitionReader::Open(Consumer& consumer, std::vector<Range> ranges,
                                                      absl::Duration deadline) {
  std::vector<Start> starts;
  for (const Range& range : ranges) starts.push_back(range.start);
  DAYBOOK_RETURN_IF_ERROR(consumer.Assign(starts, deadline - MonotonicNow()));
  return PartitionReader(consumer, std::move(ranges), deadline);
}

absl::StatusOr<PartitionReader> PartitionReader::Open(Bus& bus, const Start& start, Isolation isolation) {
  DAYBOOK_ASSIGN_OR_RETURN(std::unique_ptr<Consumer> consumer,
                           bus.NewConsumer({.name = "recovery", .isolation = isolation}));
  DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, consumer->Offsets(start.partition, kReaderTimeout));
  DAYBOOK_ASSIGN_OR_RETURN(PartitionReader reader,
                           Open(*consumer, {{start, range.end}}, MonotonicNow() + kReaderTimeout));
  reader.owned_ = std::move(consumer);
  return reader;
}

Offset PartitionReader::EndOf(std::string_view topic, BusPartition partition) const {
  for (const auto& [start, end] : ranges_) {
    if (start.partition.partition == partition && start.partition.topic == topic) return end;
  }
  return Offset();
}

bool PartitionReader::HasPolledAll() const {
  const std::vector<PartitionProgress> all = consumer_->Progress();
  return std::all_of(all.begin(), all.end(), [this](const PartitionProgress& progress) {
    return progress.was_at_end || progress.next >= EndOf(progress.partition.topic, progress.partition.partition);
  });
}

absl::StatusOr<RecordBatch> PartitionReader::Poll() {
  if (MonotonicNow() <= deadline_) return consumer_->Poll({});
  const TopicPartition& first = ranges_.front().start.partition;
  const std::string name = ranges_.size() == 1 ? first.ToString() : first.topic;
  if (owned_ != nullptr) return absl::UnavailableError(absl::StrCat("the brokers send no records of ", name));
  return absl::DeadlineExceededError(absl::StrCat(name, " was not read in time"));
}

absl::StatusOr<const Record*> PartitionReader::Peek() {
  if (owned_ != nullptr) deadline_ = MonotonicNow() + kReaderTimeout;
  while (true) {
    for (; index_ < batch_.size(); ++index_) {
      const Record& record = batch_.records()[index_];
      if (record.offset < EndOf(record.topic, record.partition)) return &record;
    }
    if (HasPolledAll()) return nullptr;
    DAYBOOK_ASSIGN_OR_RETURN(batch_, Poll());
    index_ = 0;
  }
}

absl::Status ForEachRecordFrom(Consumer& consumer, std::vector<Start> starts, absl::Duration timeout,
                               absl::FunctionRef<absl::Status(const Record&)> use) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  std::vector<PartitionReader::Range> ranges;
  for (Start& start : starts) {
    DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, consumer.Offsets(start.partition, deadline - MonotonicNow()));
    // Start at the earliest offset, so that records that expire before the first fetch cause no error.
    start.next = start.next <= range.begin ? Offset() : std::min(start.next, range.end);
    ranges.push_back({start, range.end});
  }
  DAYBOOK_ASSIGN_OR_RETURN(PartitionReader reader, PartitionReader::Open(consumer, std::move(ranges), deadline));
  for (;; reader.Pop()) {
    DAYBOOK_ASSIGN_OR_RETURN(const Record* const record, reader.Peek());
    if (record == nullptr) return absl::OkStatus();
    DAYBOOK_RETURN_IF_ERROR(use(*record));
  }
}

}  // namespace daybook::bus::internal
