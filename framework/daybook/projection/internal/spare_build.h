#ifndef DAYBOOK_PROJECTION_INTERNAL_SPARE_BUILD_H_
#define DAYBOOK_PROJECTION_INTERNAL_SPARE_BUILD_H_

#include <memory>
#include <optional>
#include <stop_token>
#include <thread>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/projection/internal/progress_board.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/worker.h"

namespace daybook::projection::internal {

// Runs a second worker of a projection on its spare table. No reader sees it, or waits for it.
//
// Thread safety: Describe from any thread; everything else from one thread.
class SpareBuild {
 public:
  // Starts from the first event. `live` and its sources outlive it.
  SpareBuild(const Worker& live, const ProjectorOptions& options, Worker::Settings settings,
             std::shared_ptr<const ModelTable> table);
  ~SpareBuild() { Stop(); }

  // Returns whether it has caught up, and has reached these places, within the timeout. An error: it has failed, or
  // `stop` was requested.
  absl::StatusOr<bool> Reaches(const LogPlaces& places, absl::Duration timeout, const std::stop_token& stop);
  // Returns an error if it has parked an event that the live table has passed on its way to `places`.
  absl::Status CheckParksNoMore(const LogPlaces& places) const;
  // Returns once nothing more is written.
  void Stop();

  // Fills in its progress.
  void Describe(RebuildStatus& status) const;

 private:
  const Worker& live_;
  const absl::Duration started_at_;  // monotonic
  ProgressBoard board_;
  const std::unique_ptr<Worker> worker_;
  std::vector<std::jthread> threads_;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_SPARE_BUILD_H_
