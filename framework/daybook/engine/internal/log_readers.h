#ifndef DAYBOOK_ENGINE_INTERNAL_LOG_READERS_H_
#define DAYBOOK_ENGINE_INTERNAL_LOG_READERS_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/core/internal/log_place.h"
#include "daybook/core/stream_id.h"

namespace daybook::app::internal {

struct ErasingEvent {
  LogPlace place;
  StreamId stream;
  Revision revision;
};

// Something that follows the unfiltered log. An erasure is finished only when every registered reader has passed it.
//
// Add it to EngineCore::readers() before the host has started. If it keeps copies outside the data directory, add those
// to Host::copies(). A DataCopy with `has_passed` counts as a reader by itself.
//
// Thread safety: `progress` is called from any thread, in the order of registration.
struct LogReader {
  // kUnavailable, with the cause for operators: it still needs the original events, or has not removed its own copy.
  using Progress = std::function<absl::Status(const ErasingEvent&)>;

  std::string name;
  // Returns how far it has come at this moment. A reader without this function never finishes.
  std::function<absl::StatusOr<Progress>()> progress;
};

// Registers the engine's read models and process managers. Call it before they start.
void RegisterReaders(Engine& engine);

// kUnavailable: the read model is behind this place.
absl::Status CheckIsPast(const projection::ProjectionStatus& model, LogPlace place);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_LOG_READERS_H_
