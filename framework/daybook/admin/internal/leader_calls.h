#ifndef DAYBOOK_ADMIN_INTERNAL_LEADER_CALLS_H_
#define DAYBOOK_ADMIN_INTERNAL_LEADER_CALLS_H_

#include <boost/json/object.hpp>
#include <functional>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/engine.h"
#include "daybook/engine/internal/peer_channel.h"

namespace daybook::app::internal {

// Executes an admin request about processes on the leaders of a cluster, each for the partitions that it leads. Leaders
// trust their peers, so check the operator's rights first.
//
// Thread safety: every method from any thread. The channel and the engine outlive it.
class LeaderCalls {
 public:
  using Partitions = std::set<PartitionId>;
  // Returns this instance's part of a response. `query` is still encoded.
  using Serve = std::function<absl::StatusOr<boost::json::object>(const std::string& route, const std::string& query,
                                                                  const Partitions& partitions)>;

  struct Request {
    std::string route;  // instances of different releases exchange it
    std::string query;
    absl::Duration timeout;
    std::optional<PartitionId> only = std::nullopt;
  };

  LeaderCalls(PeerChannel& peers, Engine& engine, Serve serve);
  ~LeaderCalls();

  // Returns the part of each leader, or the first error. kUnavailable (reason PARTITION_UNAVAILABLE), with the
  // partition's number: its leader is unknown, does not respond, or cannot serve the request.
  absl::StatusOr<std::vector<boost::json::object>> Call(const Request& request);

  // Cancels all current and future calls. Call it before the engine stops.
  void Stop();

 private:
  absl::StatusOr<std::string> Respond(const std::string& message);
  absl::Status CheckLeads(const Partitions& partitions) const;

  PeerChannel& peers_;
  Engine& engine_;
  const Serve serve_;
  std::stop_source stop_;
  absl::Mutex calls_mu_;  // shared by the calls that use the channel
};

}  // namespace daybook::app::internal

#endif  // DAYBOOK_ADMIN_INTERNAL_LEADER_CALLS_H_
