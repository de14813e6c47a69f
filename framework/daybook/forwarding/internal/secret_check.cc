#include "daybook/forwarding/internal/secret_check.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "daybook/base/internal/rate_limiter.h"
#include "daybook/base/log.h"
#include "daybook/base/reason.h"

namespace daybook::forwarding {
namespace {

absl::Status RefusalOf(PeerSecret::Match match) {
  const char* const cause = match == PeerSecret::Match::kMissing ? "sent no peer secret" : "sent a wrong peer secret";
  return WithReason(absl::UnavailableError(absl::StrCat("One program of the service has refused another, which ", cause,
                                                        ". Give all of them the same --peer_secret_file.")),
                    "PEER_REFUSED");
}

}  // namespace

void SendSecret(const PeerSecret& secret, ::grpc::ClientContext& call) {
  if (!secret.text.empty()) call.AddMetadata(kPeerSecretHeader, secret.text);
}

rpc::internal::CallGuard RequireSecret(PeerSecret secret) {
  auto repeats = std::make_shared<RateLimiter>(RateLimiterOptions{.tokens_per_second = 1.0 / 60, .keys_max = 100});
  return [secret = std::move(secret), repeats](rpc::internal::CallMetadata metadata, std::string_view peer) {
    const PeerSecret::Match match = secret.Compare(metadata(kPeerSecretHeader));
    if (match == PeerSecret::Match::kRight) return absl::OkStatus();
    const bool is_accepted = match == PeerSecret::Match::kMissing && secret.is_optional;
    absl::Status verdict = is_accepted ? absl::OkStatus() : RefusalOf(match);
    const std::string host(peer.substr(0, peer.rfind(':')));
    if (repeats->Take(absl::StrCat(host, " ", is_accepted)) != absl::ZeroDuration()) return verdict;
    if (is_accepted) {
      Log(LogLevel::kWarning, "a peer without the secret is accepted", {{"peer", host}});
    } else {
      Log(LogLevel::kWarning, "a peer is refused", {{"peer", host}, {"error", std::string(verdict.message())}});
    }
    return verdict;
  };
}

}  // namespace daybook::forwarding
