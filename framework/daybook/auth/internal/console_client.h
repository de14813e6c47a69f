#ifndef DAYBOOK_AUTH_INTERNAL_CONSOLE_CLIENT_H_
#define DAYBOOK_AUTH_INTERNAL_CONSOLE_CLIENT_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/auth/internal/issuer.h"
#include "daybook/auth/internal/provider_client.h"
#include "daybook/auth/internal/verifier.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/secret_file.h"

namespace daybook::auth::internal {

using FormFields = std::map<std::string, std::string>;

// What the provider has granted to an operator.
struct OperatorGrant {
  app::Caller caller;
  std::string display_name;   // may be empty
  std::string refresh_token;  // may be empty
};

// The console's OAuth client. Thread safety: every method from any thread. The issuer and the verifier outlive it.
class ConsoleClient {
 public:
  // `secret` is null for a public client.
  ConsoleClient(const OidcOptions& options, Issuer& issuer, Verifier& verifier, const Clock& clock,
                std::unique_ptr<RenewedSecret> secret);

  // Adds the client's id and the configured parameters to `query`. A prompt in `query` adds to a configured one.
  absl::StatusOr<std::string> AuthorizationUrl(FormFields query) const;

  // Exchanges a code or a refresh token. kUnavailable: the provider has not decided. Other errors are refusals.
  // Neither may work twice, so if the new token has an unknown key, `done` waits for the next fetch of the keys.
  void Exchange(FormFields form, absl::AnyInvocable<void(absl::StatusOr<OperatorGrant>)> done);

  bool CanRevoke() const;
  // Revokes a refresh token (RFC 7009).
  void Revoke(const std::string& token, absl::AnyInvocable<void(absl::Status)> done);

  // Cancels all requests. Only one thread may call it.
  void Stop();

 private:
  struct Exchanged {
    boost::json::object tokens;
    absl::Duration deadline;  // on the monotonic clock
    absl::AnyInvocable<void(absl::StatusOr<OperatorGrant>)> done;
  };

  void FinishOrWait(Exchanged exchanged);
  std::vector<Exchanged> TakeWaiting();
  void Post(std::string Issuer::Endpoints::* endpoint, FormFields form, http::Client::Callback done);
  absl::StatusOr<OperatorGrant> GrantOf(const boost::json::object& tokens);

  const OidcOptions options_;
  Issuer& issuer_;
  Verifier& verifier_;
  Verifier id_verifier_;
  const std::unique_ptr<RenewedSecret> secret_;
  absl::Mutex mu_;
  std::vector<Exchanged> waiting_ ABSL_GUARDED_BY(mu_);  // for keys
  std::optional<daybook::internal::PeriodicTask> retries_;
  ProviderClient client_;  // last, because its callbacks use the other members
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_CONSOLE_CLIENT_H_
