#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_LATE_CHECKS_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_LATE_CHECKS_H_

#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/base/internal/wait.h"
#include "daybook/engine/internal/upgrade/fold_watch.h"
#include "daybook/engine/internal/upgrade/pacer.h"
#include "daybook/engine/internal/upgrade/placement_guard.h"

namespace daybook::app::internal {

// How long a small log's comparison may hold up the start, or the first queries of an external model.
inline constexpr absl::Duration kSmallLogWaitMax = absl::Seconds(10);

// Whether this is a single instance with so few events that they are compared at full speed before anything is served.
// Their number decides, because a throttled machine needs seconds even for a few hundred.
bool HasSmallLog(Engine& engine);

// Finishes the comparison of a program with its data in the background: the placement in logs that the start could not
// reach, and what a new build makes of the events.
//
// Thread safety: Start and Stop from one thread; the other methods from any. The engine outlives it.
class LateChecks {
 public:
  // Create it before any state is loaded. `placement` may be null.
  LateChecks(const ServiceParts& parts, Engine& engine, std::shared_ptr<PlacementGuard> placement);

  // Call it once the read models run, and before Start. It needs no log. An error must end the start.
  absl::Status CheckRowSample();
  // For a new build, it blocks until the comparison has ended, but on a large log for less than two seconds.
  void Start();
  void Stop();

  // Describes what the checks have found, for an operator; "" if nothing.
  std::string report() const;

 private:
  void Run(const std::stop_token& stop);
  void RunExternal(const std::stop_token& stop);
  void RunSampling(const std::stop_token& stop);
  absl::Status Check(const std::stop_token& stop);
  Pacer NewPacer(const std::stop_token& stop) const;

  Engine& engine_;
  const std::shared_ptr<PlacementGuard> placement_;
  std::optional<FoldWatch> folds_;  // unless the data is in memory
  absl::Duration row_sample_took_;
  absl::Duration start_deadline_;  // monotonic
  daybook::internal::Waker has_tried_;
  daybook::internal::Waker has_checked_external_;
  std::jthread thread_;
  std::jthread tag_thread_;  // look-ups must not wait for a paced pass
  std::jthread sample_thread_;
  std::jthread external_thread_;  // a database that is down must not hold up the other checks
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_LATE_CHECKS_H_
