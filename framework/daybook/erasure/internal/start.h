#ifndef DAYBOOK_ERASURE_INTERNAL_START_H_
#define DAYBOOK_ERASURE_INTERNAL_START_H_

#include <functional>
#include <memory>
#include <set>
#include <stop_token>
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

// Calls between the instances of a cluster. Its app::SharedLog implements this.
// Thread safety: any thread, once the engine is open.
class PeerChannel {
 public:
  // Each call has a thread of its own, and may block.
  using Handler = std::function<absl::StatusOr<std::string>(const std::string& request)>;

  // The subjects.
  static constexpr const char* kErasure = "erasure";
  static constexpr const char* kBackup = "backup";

  virtual ~PeerChannel() = default;

  virtual std::string address() const = 0;
  // Returns the addresses of the other running instances. It does not block.
  virtual std::set<std::string> Peers() const = 0;
  // kUnimplemented: the peer runs an earlier release.
  virtual absl::StatusOr<std::string> Call(const std::string& address, const std::string& subject,
                                           const std::string& request, absl::Duration timeout,
                                           const std::stop_token& stop) const = 0;
  // A null handler ends the service, and waits for its running calls.
  virtual void Serve(const std::string& subject, Handler handler) = 0;
};

// Makes the next instance without --copies that opens this log sweep all its erasures again. Call it for a log that
// joins the stores of another instance, of which its notes say nothing.
absl::Status DistrustSweeps(store::EventStore& log);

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
