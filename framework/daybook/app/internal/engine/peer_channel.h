#ifndef DAYBOOK_APP_INTERNAL_ENGINE_PEER_CHANNEL_H_
#define DAYBOOK_APP_INTERNAL_ENGINE_PEER_CHANNEL_H_

#include <functional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"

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
  // kUnimplemented: the peer runs an earlier release.
  virtual absl::StatusOr<std::string> Call(const std::string& address, const std::string& subject,
                                           const std::string& request, absl::Duration timeout,
                                           const std::stop_token& stop) const = 0;
  // A null handler ends the service, and waits for its running calls.
  virtual void Serve(const std::string& subject, Handler handler) = 0;
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ENGINE_PEER_CHANNEL_H_
