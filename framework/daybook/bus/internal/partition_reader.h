#ifndef DAYBOOK_BUS_INTERNAL_PARTITION_READER_H_
#define DAYBOOK_BUS_INTERNAL_PARTITION_READER_H_

#include <cstddef>
#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/bus/bus.h"

namespace daybook::bus::internal {

// How long a PartitionReader waits for the brokers.
inline constexpr absl::Duration kReaderTimeout = absl::Seconds(60);

// Reads a topic's partition record by record, up to the end that it had at the start.
//
// Thread safety: one thread at a time. The bus outlives it.
class PartitionReader {
 public:
  // Errors as Consumer::Offsets and Consumer::Assign.
  static absl::StatusOr<PartitionReader> Open(Bus& bus, const Start& start, Isolation isolation);

  // The next record, which lives until the next Peek after Pop; null at the end. Errors as Consumer::Poll, and
  // kUnavailable.
  absl::StatusOr<const Record*> Peek();
  // Precondition: Peek has returned a record.
  void Pop() { ++index_; }

 private:
  PartitionReader(std::unique_ptr<Consumer> consumer, Offset end) : consumer_(std::move(consumer)), end_(end) {}

  std::unique_ptr<Consumer> consumer_;
  Offset end_;
  RecordBatch batch_;
  std::size_t index_ = 0;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_PARTITION_READER_H_
