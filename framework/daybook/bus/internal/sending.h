#ifndef DAYBOOK_BUS_INTERNAL_SENDING_H_
#define DAYBOOK_BUS_INTERNAL_SENDING_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/bus/internal/bus.h"
#include "daybook/bus/internal/record.h"

namespace daybook::bus::internal {

// Sends records of which all must arrive.
//
//   DAYBOOK_ASSIGN_OR_RETURN(auto sending, Sending::Start(bus, "replay", {"orders"}));
//   for (…) DAYBOOK_RETURN_IF_ERROR(sending->Send(record, left));
//   DAYBOOK_RETURN_IF_ERROR(sending->Wait(left));
//
// Thread safety: one thread.
class Sending {
 public:
  static absl::StatusOr<std::unique_ptr<Sending>> Start(Bus& bus, std::string name, std::vector<std::string> topics);

  // Waits for room.
  absl::Status Send(const OutgoingRecord& record, absl::Duration timeout);

  // Returns when all are safe on their topics, or with the first error.
  absl::Status Wait(absl::Duration timeout);

 private:
  absl::Mutex mu_;
  absl::Status failed_ ABSL_GUARDED_BY(mu_);
  std::unique_ptr<Producer> producer_;  // last: its end answers what is left
};

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_SENDING_H_
