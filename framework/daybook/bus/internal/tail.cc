#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/consumer.h"
#include "daybook/bus/internal/partition_reader.h"

namespace daybook::bus {
namespace {

// All records of [next, end), and maybe some after them.
absl::StatusOr<std::vector<RecordBatch>> ReadFrom(Consumer& consumer, const TopicPartition& partition, Offset next,
                                                  Offset end, absl::Duration deadline) {
  const Start start{.partition = partition, .next = next, .last = std::nullopt};
  DAYBOOK_ASSIGN_OR_RETURN(auto reader, internal::PartitionReader::Open(consumer, {{start, end}}, deadline));
  std::vector<RecordBatch> batches;
  do {
    DAYBOOK_ASSIGN_OR_RETURN(RecordBatch batch, reader.Poll());
    if (!batch.empty()) batches.push_back(std::move(batch));
  } while (!reader.HasPolledAll());
  return batches;
}

RecordBatch LastOf(std::vector<RecordBatch> batches, std::size_t count) {
  std::vector<Record> records;
  for (const RecordBatch& batch : batches)
    records.insert(records.end(), batch.records().begin(), batch.records().end());
  if (records.size() > count) records.erase(records.begin(), records.end() - static_cast<std::ptrdiff_t>(count));
  return RecordBatch(std::move(records), std::make_shared<const std::vector<RecordBatch>>(std::move(batches)));
}

}  // namespace

absl::StatusOr<RecordBatch> ReadTail(Bus& bus, const TopicPartition& partition, std::size_t count,
                                     absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer,
                           bus.NewConsumer({.name = "tail", .isolation = Isolation::kReadCommitted}));
  // Markers, aborted records and compaction leave gaps: looks further back until there are enough.
  for (std::int64_t span = static_cast<std::int64_t>(count) + 1;; span *= 8) {
    DAYBOOK_ASSIGN_OR_RETURN(const OffsetRange range, consumer->Offsets(partition, deadline - MonotonicNow()));
    const Offset from(std::max(range.begin.value(), range.end.value() - span));
    DAYBOOK_ASSIGN_OR_RETURN(std::vector<RecordBatch> batches,
                             ReadFrom(*consumer, partition, from, range.end, deadline));
    std::size_t found = 0;
    for (const RecordBatch& batch : batches) found += batch.size();
    if (found >= count || from == range.begin) return LastOf(std::move(batches), count);
  }
}

absl::Status ForEachRecord(Bus& bus, const std::string& topic, absl::Duration timeout,
                           absl::FunctionRef<absl::Status(const Record&)> use) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<Consumer> consumer,
                           bus.NewConsumer({.name = "scan", .isolation = Isolation::kReadUncommitted}));
  DAYBOOK_ASSIGN_OR_RETURN(const std::int32_t count, consumer->PartitionCount(topic, timeout));
  std::vector<Start> starts;
  for (std::int32_t number = 0; number < count; ++number) {
    starts.push_back({.partition = {topic, BusPartition(number)}, .next = Offset(), .last = std::nullopt});
  }
  return internal::ForEachRecordFrom(*consumer, std::move(starts), deadline - MonotonicNow(), use);
}

}  // namespace daybook::bus
