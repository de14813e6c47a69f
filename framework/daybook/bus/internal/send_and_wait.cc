#include "daybook/bus/internal/send_and_wait.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/sending.h"

namespace daybook::bus {

absl::Status SendAndWait(Bus& bus, const std::string& name, std::span<const OutgoingRecord> records,
                         absl::Duration timeout) {
  const absl::Duration deadline = MonotonicNow() + timeout;
  std::vector<std::string> topics;
  for (const OutgoingRecord& record : records) {
    if (std::find(topics.begin(), topics.end(), record.topic) == topics.end()) topics.emplace_back(record.topic);
  }
  DAYBOOK_ASSIGN_OR_RETURN(const std::unique_ptr<internal::Sending> sending,
                           internal::Sending::Start(bus, name, std::move(topics)));
  for (const OutgoingRecord& record : records) {
    DAYBOOK_RETURN_IF_ERROR(sending->Send(record, deadline - MonotonicNow()));
  }
  return sending->Wait(deadline - MonotonicNow());
}

}  // namespace daybook::bus
