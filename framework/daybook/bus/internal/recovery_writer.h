#ifndef DAYBOOK_BUS_INTERNAL_RECOVERY_WRITER_H_
#define DAYBOOK_BUS_INTERNAL_RECOVERY_WRITER_H_

#include <cstddef>

#include "absl/status/status.h"
#include "daybook/base/status.h"
#include "daybook/core/strong.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Collects what a recovery appends to the log, and writes it in batches. Thread safety: one thread.
struct RecoveryWriter {
  static constexpr std::size_t kRowsMax = 4096;
  static constexpr std::size_t kBytesMax = std::size_t{8} << 20U;

  absl::Status Flush() {
    if (batch.appends.empty() && batch.outcomes.empty() && batch.inputs.empty()) return absl::OkStatus();
    batch.epoch = epoch;
    DAYBOOK_RETURN_IF_ERROR(log.Append(batch).status());
    batch = store::Batch();
    bytes = 0;
    return absl::OkStatus();
  }

  // Call it only between commands.
  absl::Status FlushIfFull() {
    const bool is_full = batch.outcomes.size() >= kRowsMax || batch.inputs.size() >= kRowsMax || bytes >= kBytesMax;
    return is_full ? Flush() : absl::OkStatus();
  }

  store::EventStore& log;
  WriterEpoch epoch;
  store::Batch batch = {};
  std::size_t bytes = 0;  // of the batch's events
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_RECOVERY_WRITER_H_
