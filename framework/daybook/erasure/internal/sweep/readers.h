#ifndef DAYBOOK_ERASURE_INTERNAL_SWEEP_READERS_H_
#define DAYBOOK_ERASURE_INTERNAL_SWEEP_READERS_H_

#include <vector>

#include "absl/status/status.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/engine/internal/log_readers.h"
#include "daybook/erasure/internal/erasure_list.h"
#include "daybook/erasure/internal/peers/resumed_models.h"

namespace daybook::erasure::internal {

// How far this instance's registered readers of the log had come at one moment.
// Thread safety: one thread at a time, after the host has started.
class Readers {
 public:
  // `resumed` is null without --copies.
  Readers(app::Engine& engine, app::Host& host, const ResumedModels* resumed);

  // Also makes the read models durable, so that none can need the original events again after a crash.
  absl::Status Refresh();
  absl::Status CheckModels(LogPlace place) const;
  // kUnavailable: a reader still needs the original events, or has not removed its own copy.
  absl::Status CheckAll(const ErasureNote& erasure) const;

 private:
  app::Engine& engine_;
  const ResumedModels* const resumed_;
  std::vector<app::internal::LogReader> readers_;
  std::vector<app::internal::LogReader::Progress> progress_;  // by reader; empty where it is unknown
  std::vector<projection::ProjectionStatus> models_;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_SWEEP_READERS_H_
