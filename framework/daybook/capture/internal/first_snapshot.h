#ifndef DAYBOOK_CAPTURE_INTERNAL_FIRST_SNAPSHOT_H_
#define DAYBOOK_CAPTURE_INTERNAL_FIRST_SNAPSHOT_H_

#include <cstdint>
#include <optional>

#include "absl/base/thread_annotations.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "daybook/capture/internal/live_gateway.h"

namespace daybook::capture {

// Notices that a connector is still taking a full snapshot when the gateway starts. The gateway can then be at the end
// of every topic and have a part of the data only.
//
//   health.AddCheck("gateway", [&] { return first_snapshot.Check(live.status()); });
//
// Thread safety: every method from any thread.
// Invariant: once Check was OK it stays so. Later snapshots only repeat what the gateway knows.
class FirstSnapshot {
 public:
  // kUnavailable until the snapshot is read to its end and published. Call it when the gateway itself is ready.
  absl::Status Check(const LiveGatewayStatus& status);

 private:
  absl::Mutex mu_;
  bool complete_ ABSL_GUARDED_BY(mu_) = false;
  // How many changes will be settled when everything is that was there at the snapshot's end.
  std::optional<std::uint64_t> settled_at_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::capture

#endif  // DAYBOOK_CAPTURE_INTERNAL_FIRST_SNAPSHOT_H_
