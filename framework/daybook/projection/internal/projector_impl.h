#ifndef DAYBOOK_PROJECTION_INTERNAL_PROJECTOR_IMPL_H_
#define DAYBOOK_PROJECTION_INTERNAL_PROJECTOR_IMPL_H_

#include <atomic>
#include <deque>
#include <memory>
#include <span>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/synchronization/mutex.h"
#include "absl/synchronization/notification.h"
#include "daybook/projection/internal/event_source.h"
#include "daybook/projection/internal/external_model.h"
#include "daybook/projection/internal/progress_board.h"
#include "daybook/projection/internal/rebuilds.h"
#include "daybook/projection/internal/typed_body.h"
#include "daybook/projection/internal/versions.h"
#include "daybook/projection/internal/worker.h"
#include "daybook/projection/projector.h"
#include "daybook/store/key_value.h"

namespace daybook::projection {

// Blocks until the handler that `ask` gets was called.
inline absl::Status Await(absl::FunctionRef<void(ReachedHandler)> ask) {
  // Shared with the handler, which still touches the notification while the waiting thread is already on its way.
  struct Wait {
    absl::Notification done;
    absl::Status status;
  };
  const auto wait = std::make_shared<Wait>();
  ask([wait](absl::Status status) {
    wait->status = std::move(status);
    wait->done.Notify();
  });
  wait->done.WaitForNotification();
  return std::move(wait->status);
}

// What a runner consists of. Thread safety: as the members say.
struct ProjectionRunner::Impl {
  class Mirror;
  struct ExternalEntry {
    std::shared_ptr<internal::ExternalModel> model;
    std::size_t index = 0;  // on the board
    internal::ParkedEvents parked;
  };

  // Sources that are not in `owned` outlive it.
  Impl(std::vector<std::unique_ptr<internal::LogSource>> owned, std::vector<EventSource*> all, store::KeyValue& models,
       ProjectorOptions options)
      : owned_sources(std::move(owned)),
        sources(std::move(all)),
        models(models),
        options(std::move(options)),
        versions(models),
        board(*this->options.clock, this->options.partition, sources.size()) {}

  bool KnownElsewhere(std::string_view type) const {
    // The framework's own types are always known, because a rollout may be adding a process manager or schedule.
    if (type.starts_with("daybook.v1.")) return true;
    for (const auto& worker : workers) {
      if (worker->body().Knows(type)) return true;
    }
    for (const internal::KnowsType& knows : recognised) {
      if (knows(type)) return true;
    }
    return false;
  }

  // Fetches the events of other instances up to these places at once.
  void Expedite(const LogPlaces& places) const;
  // Returns the error of an unreachable partition if a projection has caught up in all reachable ones, but not in that.
  absl::Status OnlyUnreachable(std::span<const internal::ProgressBoard::Row> rows) const;
  // Returns null if there is no such projection.
  const internal::ParkedEvents* ParkedOf(std::string_view name) const;
  const internal::ParkedEvents* ParkedOfServed(std::string_view name) const;
  // Precondition: the read model has several versions.
  void SwitchTo(std::string_view version, absl::Duration timeout, ReachedHandler done);
  // Returns false, and does nothing, if the version is served.
  bool MarkRemoved(std::string_view name);
  void StartWorker(std::size_t number) ABSL_LOCKS_EXCLUDED(stop_mu);
  // Waits for its present batch.
  void StopWorker(std::size_t number) ABSL_LOCKS_EXCLUDED(stop_mu);
  void StartExternals() ABSL_EXCLUSIVE_LOCKS_REQUIRED(stop_mu);

  // Constant after Start.
  const std::vector<std::unique_ptr<internal::LogSource>> owned_sources;
  const std::vector<EventSource*> sources;  // of options.partition and those that follow it
  store::KeyValue& models;
  const ProjectorOptions options;
  std::vector<internal::KnowsType> recognised;
  std::vector<std::unique_ptr<internal::Worker>> workers;
  std::deque<ExternalEntry> externals;  // on the board, they follow the workers
  internal::Worker::Settings settings;
  bool started = false;
  absl::Duration started_at;  // monotonic

  // By worker: it was ready without a partition, and stays ready while it catches up with that one.
  std::deque<std::atomic<bool>> was_ready;

  internal::FirstEvents first_events;
  internal::Versions versions;
  internal::ProgressBoard board;
  absl::Mutex stop_mu;
  std::vector<std::jthread> threads ABSL_GUARDED_BY(stop_mu);  // as the workers' rows, then the externals
  internal::Rebuilds rebuilds{*this};
};

}  // namespace daybook::projection

#endif  // DAYBOOK_PROJECTION_INTERNAL_PROJECTOR_IMPL_H_
