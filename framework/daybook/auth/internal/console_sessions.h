#ifndef DAYBOOK_AUTH_INTERNAL_CONSOLE_SESSIONS_H_
#define DAYBOOK_AUTH_INTERNAL_CONSOLE_SESSIONS_H_

#include <boost/json/object.hpp>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/auth/internal/console_client.h"
#include "daybook/auth/internal/sealed_cookie.h"

namespace daybook::auth::internal {

inline constexpr absl::Duration kSessionTimeMax = absl::Hours(12);

// The content of an operator's cookie.
struct ConsoleSession {
  std::string id;
  OperatorGrant grant;      // its caller has only admin roles, and expires when the provider must confirm it again
  absl::Time confirmed_at;  // by the provider
  absl::Time ends_at;
};

// Opens, renews and ends the console's sessions. Instances share no memory, so they learn of a sign-out from the
// provider, which then refuses the refresh token.
//
// Thread safety: every method from any thread. The client and the cookie outlive it.
// Invariants:
//   1. A process never accepts a session that it has ended, nor one that was last confirmed before the process began.
//   2. A shared cookie has a refresh token only if the provider can revoke it, and is then confirmed every minute.
//   3. Concurrent requests share one renewal, because a provider may accept each refresh token only once.
class ConsoleSessions {
 public:
  // Receives the cookie's new value, or the error of ConsoleClient::Exchange.
  using Renewed = absl::AnyInvocable<void(const absl::StatusOr<std::string>&)>;

  ConsoleSessions(ConsoleClient& client, const SealedCookie& cookie, const app::EdgeSettings& edges)
      : client_(client), cookie_(cookie), roles_(edges.admin_roles), clock_(*edges.admission.clock) {}
  ~ConsoleSessions() { client_.Stop(); }

  // Returns the cookie's value for a new session. If another tab has signed in meanwhile, it continues that `earlier`
  // session, so that one sign-out ends both.
  std::string Open(OperatorGrant grant, const std::optional<ConsoleSession>& earlier) const;
  // Returns nullopt if the request has no session, or it has ended.
  std::optional<ConsoleSession> Find(app::HeaderValues headers) const;

  // Returns whether the session may be used without a renewal.
  bool IsConfirmed(const ConsoleSession& session) const;
  // Returns whether it will soon need one.
  bool IsRenewalNear(const ConsoleSession& session) const;
  void Renew(const ConsoleSession& session, Renewed done);

  // An error means that other instances may still accept a copy of the cookie.
  void End(const ConsoleSession& session, absl::AnyInvocable<void(absl::Status)> done);

 private:
  using RenewalKey = std::pair<std::string, absl::Time>;  // a session's id and confirmed_at
  struct Renewal {
    std::vector<Renewed> waiting;
    std::optional<absl::StatusOr<std::string>> result;
    absl::Time forget_at = absl::InfiniteFuture();
  };

  absl::Time Now() const { return ToAbslTime(clock_.Now()); }
  std::string Confirm(ConsoleSession session) const;
  boost::json::object ContentOf(const ConsoleSession& session) const;
  absl::StatusOr<std::string> Continue(const ConsoleSession& session, absl::StatusOr<OperatorGrant> grant) const;
  void Finish(const RenewalKey& key, const absl::StatusOr<std::string>& result);

  ConsoleClient& client_;
  const SealedCookie& cookie_;
  const app::AdminRoles roles_;
  const Clock& clock_;
  const absl::Time started_at_ = Now();

  mutable absl::Mutex mu_;
  std::map<std::string, absl::Time> ended_ ABSL_GUARDED_BY(mu_);  // when each id can be forgotten
  std::map<RenewalKey, Renewal> renewals_ ABSL_GUARDED_BY(mu_);
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_CONSOLE_SESSIONS_H_
