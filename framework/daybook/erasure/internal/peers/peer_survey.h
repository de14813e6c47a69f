#ifndef DAYBOOK_ERASURE_INTERNAL_PEERS_PEER_SURVEY_H_
#define DAYBOOK_ERASURE_INTERNAL_PEERS_PEER_SURVEY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "daybook/app/engine.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/engine/internal/peer_channel.h"
#include "daybook/erasure/internal/peers/roster.h"
#include "daybook/v1/erasure.pb.h"

namespace daybook::erasure::internal {

// The other instances' replies to one query. Thread safety: a value type.
struct Survey {
  std::map<std::string, v1::ErasureReply> replies;  // by address
  std::vector<RosterEntry> absent;                  // one that has never replied has only an address
  absl::Status obstacle;                            // kUnavailable: an instance is absent, or would erase other fields
};

// Asks all instances of a cluster about erasures, and responds to them. Until one of them has --copies, it only
// keeps the roster, so that an instance that has stopped by then is still remembered.
// Thread safety: Start and Stop from the host's thread; everything else from any thread.
class PeerSurvey {
 public:
  using Respond = std::function<absl::StatusOr<v1::ErasureReply>(const v1::ErasureQuery&)>;

  explicit PeerSurvey(std::uint64_t rules) : rules_(rules) {}

  // The channel is used until Stop.
  absl::Status Start(app::internal::PeerChannel& channel, const app::Engine& engine, Respond respond);
  void Stop();

  bool is_active() const { return roster_.has_partial_instance(); }

  // Blocks for a few seconds if an instance does not respond.
  Survey Ask(v1::ErasureQuery query);

  // Stops waiting for the absent instance at this address. kFailedPrecondition: there is none.
  absl::Status Forget(const std::string& address);

 private:
  using Replies = std::map<std::string, absl::StatusOr<v1::ErasureReply>>;  // by address

  // Parses a reply, and merges its roster.
  absl::StatusOr<v1::ErasureReply> Accept(const std::string& bytes);
  Replies CallAll(const std::string& query, std::set<std::string> addresses);
  // Exchanges rosters when the cluster has changed.
  void Greet();

  const std::uint64_t rules_;
  app::internal::PeerChannel* channel_ = nullptr;
  Roster roster_;
  std::stop_source stop_;
  std::set<std::string> greeted_;  // only the greeter uses these two
  absl::Duration greeted_at_ = -absl::InfiniteDuration();
  std::optional<daybook::internal::PeriodicTask> greeter_;
};

}  // namespace daybook::erasure::internal

#endif  // DAYBOOK_ERASURE_INTERNAL_PEERS_PEER_SURVEY_H_
