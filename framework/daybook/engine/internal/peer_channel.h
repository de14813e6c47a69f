#ifndef DAYBOOK_ENGINE_INTERNAL_PEER_CHANNEL_H_
#define DAYBOOK_ENGINE_INTERNAL_PEER_CHANNEL_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/runtime/internal/leader_work.h"

namespace daybook::app {
class Engine;
class Host;
}  // namespace daybook::app

namespace daybook::app::internal {

// Calls between the instances of a cluster. Its app::SharedLog implements this.
// Thread safety: any thread, once the engine is open.
class PeerChannel {
 public:
  // Each call has a thread of its own, and may block.
  using Handler = std::function<absl::StatusOr<std::string>(const std::string& request)>;

  // The subjects.
  static constexpr const char* kErasure = "erasure";
  static constexpr const char* kBackup = "backup";
  static constexpr const char* kProcesses = "processes";

  virtual ~PeerChannel() = default;

  virtual std::string address() const = 0;
  // Returns the addresses of the other running instances. It does not block.
  virtual std::set<std::string> Peers() const = 0;
  // Returns the address of each partition's last known leader, or "". It does not block.
  virtual std::vector<std::string> Leaders() const = 0;
  // kUnimplemented: the peer does not serve the subject.
  virtual absl::StatusOr<std::string> Call(const std::string& address, const std::string& subject,
                                           const std::string& request, absl::Duration timeout,
                                           const std::stop_token& stop) const = 0;
  // A null handler ends the service, and waits for its running calls.
  virtual void Serve(const std::string& subject, Handler handler) = 0;

  // Reports the progress of this work to the cluster, until the result is destroyed. That waits for running calls.
  [[nodiscard]] virtual std::shared_ptr<void> Watch(runtime::internal::LeaderWork work) = 0;
  // Returns OK if this instance has recent evidence that it can read all events of the partition. It does not block.
  // Reason INSTANCE_ISOLATED: it has lost both Kafka and its peers, so callers should use another instance.
  virtual absl::Status CheckCurrent(PartitionId partition) const = 0;
};

// Each peer that was asked is in exactly one of the two maps, under its address.
struct PeerReplies {
  std::map<std::string, std::string> replies;
  std::map<std::string, absl::Status> absent;
};

// Sends each address its request, all in parallel, and waits for the results.
PeerReplies AskAll(const PeerChannel& peers, const std::string& subject,
                   const std::map<std::string, std::string>& requests, absl::Duration timeout,
                   const std::stop_token& stop);

// Calls PeerChannel::Watch, unless the engine is outside a cluster. The reports end before the AtStop callbacks that
// were registered earlier, so call it after registering the one that stops the work.
void WatchUntilStop(runtime::internal::LeaderWork work, Engine& engine, Host& host);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ENGINE_INTERNAL_PEER_CHANNEL_H_
