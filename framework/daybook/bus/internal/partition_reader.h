#ifndef DAYBOOK_BUS_INTERNAL_PARTITION_READER_H_
#define DAYBOOK_BUS_INTERNAL_PARTITION_READER_H_

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"

namespace daybook::bus::internal {

// How long a recovery waits for the brokers.
inline constexpr absl::Duration kReaderTimeout = absl::Seconds(60);

// Reads partitions up to fixed offsets, or until the brokers report their ends.
//
// Thread safety: one thread at a time. The bus, or the borrowed consumer, outlives it.
class PartitionReader {
 public:
  struct Range {
    Start start;
    Offset end = Offset(std::numeric_limits<std::int64_t>::max());
  };

  // Borrows the consumer. Reads fail with kDeadlineExceeded after the monotonic `deadline`. Errors as Consumer::Assign.
  static absl::StatusOr<PartitionReader> Open(Consumer& consumer, std::vector<Range> ranges, absl::Duration deadline);
  // Reads up to the current end, for as long as it takes. Peek fails with kUnavailable after kReaderTimeout of silence.
  static absl::StatusOr<PartitionReader> Open(Bus& bus, const Start& start, Isolation isolation);

  // The next record, which lives until the next Peek after Pop; null at the end. Errors as Consumer::Poll.
  absl::StatusOr<const Record*> Peek();
  // Precondition: Peek has returned a record.
  void Pop() { ++index_; }

  // An alternative to Peek for callers that keep the records. A batch may be empty, or reach beyond the end.
  absl::StatusOr<RecordBatch> Poll();
  bool HasPolledAll() const;

 private:
  PartitionReader(Consumer& consumer, std::vector<Range> ranges, absl::Duration deadline)
      : consumer_(&consumer), ranges_(std::move(ranges)), deadline_(deadline) {}

  Offset EndOf(std::string_view topic, BusPartition partition) const;

  std::unique_ptr<Consumer> owned_;  // null if the consumer is borrowed
  Consumer* consumer_;
  std::vector<Range> ranges_;
  absl::Duration deadline_;
  RecordBatch batch_;
  std::size_t index_ = 0;
};

// Like ForEachRecord, for these partitions from the given offsets. It skips what was deleted meanwhile.
// kNotFound: a partition does not exist.
absl::Status ForEachRecordFrom(Consumer& consumer, std::vector<Start> starts, absl::Duration timeout,
                               absl::FunctionRef<absl::Status(const Record&)> use);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_PARTITION_READER_H_
