#include "daybook/process/internal/runner/overdue.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "daybook/codec/internal/envelope.h"
#include "daybook/codec/message_codec.h"
#include "daybook/process/internal/todo.h"

namespace daybook::process::internal {

absl::Duration Overdue(const projection::ReadModel& todo_list, Timestamp now) {
  std::int64_t oldest_us = now.micros();
  if (const auto rows = todo_list.ScanPrefix(kDeadlines); rows->Next().value_or(false)) {
    oldest_us = std::min(oldest_us, ReadDeadlineKey(rows->key()).due_us);
  }
  for (PartitionId next;;) {  // reads the first event of each partition
    const auto rows = todo_list.Scan(InputFrom({next, Position()}), store::PrefixEnd(kInputs));
    if (!rows->Next().value_or(false)) return absl::Microseconds(now.micros() - oldest_us);
    next = PartitionId(ReadPlace(rows->key()).partition.value() + 1);
    v1::TodoInput row;
    if (!codec::ParseStrictly(rows->value(), row).ok()) continue;
    const auto metadata = codec::DecodeEnvelope(row.input().envelope());
    if (metadata.ok()) oldest_us = std::min(oldest_us, metadata->recorded_at.micros());
  }
}

}  // namespace daybook::process::internal
