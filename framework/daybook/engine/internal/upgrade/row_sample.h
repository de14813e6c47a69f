#ifndef DAYBOOK_ENGINE_INTERNAL_UPGRADE_ROW_SAMPLE_H_
#define DAYBOOK_ENGINE_INTERNAL_UPGRADE_ROW_SAMPLE_H_

#include <cstddef>
#include <stop_token>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "daybook/app/engine.h"

// Reveals a changed projection before its rows are served. A row can depend on any event, so only a complete replay
// can be compared with the stored rows. A running build therefore records some streams, and what its projections make
// of each. The next build applies the same events, and needs no log for that.
//
// Thread safety: one thread at a time, once the engine's read models have started.
namespace daybook::app::internal {

// Samples the logs again if they have grown. It keeps the streams of the event types that it does not find.
absl::Status RenewRowSample(Engine& engine, const std::stop_token& stop);

// Adds a stream for each event type that the read models have met, and that the sample lacks. `known_types` starts at
// 0, and makes a call cheap until they meet another type.
absl::Status ExtendRowSample(Engine& engine, std::size_t& known_types);

// Rebuilds the embedded read models for which this build produces different rows, and calls `on_rebuild` with each
// name. The sample then describes this build. kFailedPrecondition: the events for a rebuild have expired.
absl::Status CheckRowSample(Engine& engine, absl::FunctionRef<void(const std::string& model)> on_rebuild);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_UPGRADE_ROW_SAMPLE_H_
