#ifndef DAYBOOK_BUS_INTERNAL_DIRECT_CAPTURE_H_
#define DAYBOOK_BUS_INTERNAL_DIRECT_CAPTURE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/bus/internal/command_record.h"
#include "daybook/bus/internal/record.h"
#include "daybook/core/timestamp.h"
#include "daybook/runtime/partition.h"
#include "daybook/store/event_store.h"

namespace daybook::bus::internal {

// Until when a log has captured a database without command topics. The commands that a gateway sent before that time
// hold older rows, and have other ids than those that the log has executed.
//
// Thread safety: a value type.
struct DirectCapture {
  Timestamp until;  // 0 = never
  std::string actor;

  // Takes the log of partition 0. kDataLoss: the stored value is damaged.
  static absl::StatusOr<DirectCapture> Read(store::EventStore& log);
  // Advances the stored time to that of the last event, without waiting. Call it regularly while capturing.
  static absl::Status Advance(const std::vector<runtime::Partition*>& partitions, const std::string& actor);

  // kFailedPrecondition (reason STALE_COMMANDS): the command could overwrite newer data.
  absl::Status Check(const BusCommand& command, const Record& record) const;
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_DIRECT_CAPTURE_H_
