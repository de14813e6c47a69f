#include "daybook/cluster/internal/peers.h"

#include <algorithm>
#include <cstdint>
#include <thread>
#include <utility>

#include "absl/algorithm/container.h"
#include "daybook/base/clock.h"
#include "daybook/base/internal/wait.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"
#include "daybook/base/status.h"

namespace daybook::cluster::internal {
namespace {

// A peer that has not read the journal's first term yet also refuses calls, for a moment.
constexpr std::uint64_t kRefusalsBeforeWarning = 4;

bool IsPeerRefusal(const absl::Status& status) {
  const std::string reason = ReasonOf(status);
  return reason == "PEER_TOO_OLD" || reason == "PEER_REFUSED";
}

}  // namespace

// The state is guarded by Peers::mu_.
struct Peers::Peer {
  PeerState state;
  absl::Duration heard_at = -absl::InfiniteDuration();
  daybook::internal::Waker waker;
  std::jthread thread;  // one for each peer, so that a silent one delays no other
};

Peers::Peers(forwarding::CommandLinks& links, absl::Duration session_timeout, std::function<void(absl::Duration)> pause,
             std::function<void()> on_share)
    : links_(links),
      interval_(std::min(session_timeout / 12, absl::Milliseconds(500))),
      timeout_(std::clamp(session_timeout / 3, absl::Seconds(1), absl::Seconds(2))),
      pause_(std::move(pause)),
      on_share_(std::move(on_share)) {}

Peers::~Peers() { Stop(); }

void Peers::Stop() {
  std::map<std::string, std::unique_ptr<Peer>> stopped;  // joined without the lock
  const absl::MutexLock lock(&mu_);
  is_stopped_ = true;
  stopped.swap(peers_);
  for (const auto& [address, peer] : stopped) peer->thread.request_stop();
}

void Peers::SetReport(v1::PeerReport report) {
  const absl::MutexLock lock(&mu_);
  own_ = std::move(report);
}

void Peers::SetShare(v1::Share share) {
  {
    const absl::MutexLock lock(&mu_);
    share_ = std::move(share);
  }
  PollNow();
}

void Peers::Take(const v1::PeerReport& report, Peer& peer) {
  if (!peer.state.report || peer.state.report->share().sequence() != report.share().sequence()) on_share_();
  has_met_any_ = true;
  peer.state.report = report;
  peer.heard_at = MonotonicNow();
}

Peers::Peer* Peers::FindOrAdd(const std::string& address) {
  if (is_stopped_ || own_.address().empty() || address.empty() || address == own_.address()) return nullptr;
  std::unique_ptr<Peer>& peer = peers_[address];
  if (peer == nullptr) {
    peer = std::make_unique<Peer>();
    peer->thread = daybook::internal::StartThread(
        "peer-poll", [this, address, &added = *peer](const std::stop_token& stop) { Poll(address, added, stop); });
  }
  return peer.get();
}

bool Peers::IsHeard(const Peer& peer) const { return MonotonicNow() - peer.heard_at < timeout_ + interval_; }

void Peers::Watch(const std::set<std::string>& addresses) {
  std::vector<std::unique_ptr<Peer>> gone;  // joined without the lock
  const absl::MutexLock lock(&mu_);
  for (const std::string& address : addresses) FindOrAdd(address);
  for (auto& [address, peer] : peers_) {
    if (addresses.contains(address) || !peer->state.is_unreachable() || IsHeard(*peer)) continue;
    peer->thread.request_stop();
    gone.push_back(std::move(peer));
  }
  std::erase_if(peers_, [](const auto& entry) { return entry.second == nullptr; });
}

void Peers::PollNow() {
  const absl::MutexLock lock(&mu_);
  for (const auto& [address, peer] : peers_) peer->waker.Wake();
}

void Peers::RequestPause(absl::Duration time) {
  {
    const absl::MutexLock lock(&mu_);
    pause_requested_until_ = MonotonicNow() + time;
  }
  pause_(time);
  PollNow();
}

void Peers::Poll(const std::string& address, Peer& peer, const std::stop_token& stop) {
  const std::stop_callback wake(stop, [&peer] { peer.waker.Wake(); });
  std::uint64_t refusals = 0;
  bool is_refused = false;
  while (!stop.stop_requested()) {
    v1::PeerReport theirs;
    auto response = links_.ExchangeReports(address, Report(), timeout_, theirs);
    refusals = ReasonOf(response.status()) == "WRONG_CLUSTER" ? refusals + 1 : 0;
    if (refusals == kRefusalsBeforeWarning) {
      Log(LogLevel::kWarning, "another cluster responds at an instance's address, and refuses this cluster's calls",
          {{"address", address}, {"error", response.status().ToString()}});
    }
    if (!std::exchange(is_refused, IsPeerRefusal(response.status())) && is_refused) {
      Log(LogLevel::kError, "an instance is refused", {{"address", address}, {"error", response.status().ToString()}});
    }
    {
      const absl::MutexLock lock(&mu_);
      peer.state.response = std::move(response);
      if (!theirs.address().empty()) Take(theirs, peer);
    }
    peer.waker.SleepAtMost(interval_);
  }
}

void Peers::Exchange(const v1::PeerReport& theirs, v1::PeerReport& ours) {
  if (theirs.pause_ms() > 0) pause_(absl::Milliseconds(theirs.pause_ms()));
  ours = Report();
  const absl::MutexLock lock(&mu_);
  if (Peer* const peer = FindOrAdd(theirs.address())) Take(theirs, *peer);
}

v1::PeerReport Peers::Report() const {
  const absl::MutexLock lock(&mu_);
  v1::PeerReport report = own_;
  *report.mutable_share() = share_;
  const std::int64_t pause_ms = absl::ToInt64Milliseconds(pause_requested_until_ - MonotonicNow());
  if (pause_ms > 0) report.set_pause_ms(static_cast<std::uint32_t>(pause_ms));
  for (const auto& [address, peer] : peers_) {
    if (peer->state.is_reached()) report.add_reached(address);
    if (peer->state.is_unreachable()) report.add_unreachable(address);
    const std::optional<v1::PeerReport>& theirs = peer->state.report;
    if (!theirs || !IsHeard(*peer)) continue;
    if (absl::c_linear_search(theirs->unreachable(), own_.address())) report.add_unreached_by(address);
  }
  return report;
}

bool Peers::can_lead() const {
  const absl::MutexLock lock(&mu_);
  return own_.can_lead();
}

absl::Status Peers::CheckProtocols() const {
  const absl::MutexLock lock(&mu_);
  absl::Status refusal;
  for (const auto& [address, peer] : peers_) {
    if (peer->state.is_reached()) return absl::OkStatus();
    if (peer->state.response && IsPeerRefusal(peer->state.response->status()))
      refusal.Update(Annotate(peer->state.response->status(), address));
  }
  return refusal;
}

PeerStates Peers::states() const {
  const absl::MutexLock lock(&mu_);
  PeerStates states;
  for (const auto& [address, peer] : peers_) {
    states[address] = {peer->state.response, IsHeard(*peer) ? peer->state.report : std::nullopt};
  }
  return states;
}

}  // namespace daybook::cluster::internal
