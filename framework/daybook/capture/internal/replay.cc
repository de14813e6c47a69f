#include "daybook/capture/internal/replay.h"

#include <string>

#include "daybook/base/status.h"
#include "daybook/bus/internal/kept_topic.h"
#include "daybook/bus/internal/send_and_wait.h"

namespace daybook::capture {

absl::Status SendToReplay(bus::Bus& bus, const Source& source, std::vector<bus::OutgoingRecord> records,
                          absl::Duration timeout) {
  const std::string replay = ReplayTopic(source);
  DAYBOOK_RETURN_IF_ERROR(bus::EnsureKeptTopic(bus.admin(), replay, timeout));
  for (bus::OutgoingRecord& record : records) {
    record.topic = replay;
    record.partition = bus::BusPartition(0);
  }
  return bus::SendAndWait(bus, "replay", records, timeout);
}

}  // namespace daybook::capture
