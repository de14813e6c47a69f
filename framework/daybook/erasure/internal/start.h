#ifndef DAYBOOK_ERASURE_INTERNAL_START_H_
#define DAYBOOK_ERASURE_INTERNAL_START_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/app/host.h"
#include "daybook/bus/internal/publisher_role.h"
#include "daybook/erasure/sweep.h"

// Adds the sweep to a program. Call StartCompaction before Host::ServeAdmin. Thread safety: as app::Host.
namespace daybook::erasure::internal {

// Makes the next instance without --copies that opens this log sweep all its erasures again. Call it for a log that
// joins the stores of another instance, of which its notes say nothing.
absl::Status DistrustSweeps(store::EventStore& log);

// Parses a value of --erasure_sweep. "never" is infinite, and "" is the default.
absl::StatusOr<absl::Duration> ParseSweepInterval(const std::string& text);
// Reads --erasure_sweep. A program that calls it has this setting.
absl::StatusOr<absl::Duration> ReadSweepInterval();
// Reads --erasure_sweep, --erasure_register and --drop_erasure_register.
absl::StatusOr<SweepOptions> ReadSweepOptions();

// For a program without a log: each sweep removes deleted and overwritten rows from the files of the host's stores.
void StartCompaction(absl::Duration interval, app::Host& host);

// For the publisher of a partition. Returns null if the engine hides nothing. The arguments outlive the result.
std::unique_ptr<bus::internal::EventFilter> NewPublisherFilter(
    app::Engine& engine, const std::vector<app::internal::AggregatePart>& aggregates, PartitionId partition);

std::unique_ptr<app::Extension> NewSweepExtension(std::function<absl::StatusOr<SweepOptions>()> read_options);

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_START_H_
