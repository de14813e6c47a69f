#ifndef DAYBOOK_CLUSTER_INTERNAL_PEERS_H_
#define DAYBOOK_CLUSTER_INTERNAL_PEERS_H_

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/forwarding/internal/command_links.h"
#include "daybook/v1/forwarding.pb.h"

namespace daybook::cluster::internal {

// What an instance knows of another one.
struct PeerState {
  std::optional<absl::StatusOr<std::vector<forwarding::ReplicaState>>> response =
      {};                                     // to the last call; nullopt before the first
  std::optional<v1::PeerReport> report = {};  // if a recent one has arrived

  bool is_reached() const { return response && response->ok(); }
  bool is_unreachable() const { return response && !response->ok(); }
};
using PeerStates = std::map<std::string, PeerState>;  // by address

// Polls the other instances over the connections that carry commands. Both the request and the response hold a report,
// so two instances hear of each other as long as one of them can connect.
//
// Thread safety: every method from any thread.
class Peers {
 public:
  // The links must be usable until Stop. `pause` is called when any instance requests one, and `on_share` when a
  // peer's share has changed. Neither may block.
  Peers(forwarding::CommandLinks& links, absl::Duration session_timeout, std::function<void(absl::Duration)> pause,
        std::function<void()> on_share);
  ~Peers();
  Peers(const Peers&) = delete;
  Peers& operator=(const Peers&) = delete;

  // Sets this instance's report, apart from the lists of peers.
  void SetReport(v1::PeerReport report);
  // Sets the report's share, and sends it at once.
  void SetShare(v1::Share share);
  // Polls these addresses. Other peers are polled until they neither respond nor call.
  void Watch(const std::set<std::string>& addresses);
  void PollNow();
  // Asks this instance and its peers to pause their commits. It does not wait for them.
  void RequestPause(absl::Duration time);
  // Responds to a peer's poll.
  void Exchange(const v1::PeerReport& theirs, v1::PeerReport& ours);
  PeerStates states() const;
  // Returns the refusal of a peer that is too old or has another secret, unless another peer responds. So one such
  // instance cannot take the others out of service.
  absl::Status CheckProtocols() const;
  // Returns whether any peer has reported since the start.
  bool has_met_any() const { return has_met_any_; }
  // As in this instance's report.
  bool can_lead() const;
  void Stop();

  // Between two polls of a peer.
  absl::Duration interval() const { return interval_; }

 private:
  struct Peer;

  // Returns null for this instance's own address, before SetReport, and after Stop.
  Peer* FindOrAdd(const std::string& address) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Poll(const std::string& address, Peer& peer, const std::stop_token& stop) ABSL_LOCKS_EXCLUDED(mu_);
  v1::PeerReport Report() const ABSL_LOCKS_EXCLUDED(mu_);
  void Take(const v1::PeerReport& report, Peer& peer) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsHeard(const Peer& peer) const;

  forwarding::CommandLinks& links_;
  const absl::Duration interval_;
  const absl::Duration timeout_;
  const std::function<void(absl::Duration)> pause_;
  const std::function<void()> on_share_;
  std::atomic<bool> has_met_any_ = false;
  mutable absl::Mutex mu_;
  absl::Duration pause_requested_until_ ABSL_GUARDED_BY(mu_);
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
  v1::PeerReport own_ ABSL_GUARDED_BY(mu_);
  v1::Share share_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, std::unique_ptr<Peer>> peers_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::cluster::internal

#endif  // DAYBOOK_CLUSTER_INTERNAL_PEERS_H_
