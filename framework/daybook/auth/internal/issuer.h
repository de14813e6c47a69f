#ifndef DAYBOOK_AUTH_INTERNAL_ISSUER_H_
#define DAYBOOK_AUTH_INTERNAL_ISSUER_H_

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/synchronization/mutex.h"
#include "absl/time/time.h"
#include "daybook/auth/internal/key_set.h"
#include "daybook/auth/internal/provider_client.h"
#include "daybook/auth/oidc.h"
#include "daybook/base/internal/periodic_task.h"
#include "daybook/base/secret_file.h"

namespace daybook::auth::internal {

// Keeps the issuer's keys and endpoints current.
//
// Thread safety: Start from one thread, and the other methods from any.
// Invariants:
//   1. A failed refresh keeps what is known.
//   2. Refreshes are at least five seconds apart once there are keys, however many are requested. A file is read
//      every second.
class Issuer {
 public:
  struct Endpoints {
    std::string authorization;
    std::string token;
    std::string keys;
  };

  explicit Issuer(const OidcOptions& options) : options_(options), client_(options) {}
  ~Issuer() { client_.Stop(); }

  // Tries the first refresh. It fails only if the settings are wrong, so a service can start before its provider.
  absl::Status Start();

  // Both fail with ISSUER_UNAVAILABLE until they are known. The pointer changes only with the keys.
  absl::StatusOr<std::shared_ptr<const KeySet>> keys() const;
  absl::StatusOr<Endpoints> endpoints() const;
  // Returns the error of the last refresh, for operators.
  absl::Status problem() const;

  void RequestRefresh() { is_refresh_wanted_ = true; }

 private:
  void RefreshIfDue();
  absl::Status Refresh();
  absl::StatusOr<Endpoints> Discover();
  absl::Status Adopt(const std::string& source, const absl::StatusOr<std::string>& text);

  const OidcOptions options_;
  ProviderClient client_;
  daybook::internal::CredentialStatus status_{"--oidc_issuer"};
  std::atomic<bool> is_refresh_wanted_ = false;

  mutable absl::Mutex mu_;
  std::shared_ptr<const KeySet> keys_ ABSL_GUARDED_BY(mu_);
  std::optional<Endpoints> endpoints_ ABSL_GUARDED_BY(mu_);
  absl::Status problem_ ABSL_GUARDED_BY(mu_);

  // Used only by the task.
  std::string keys_text_;
  absl::Duration refreshed_at_;
  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_ISSUER_H_
