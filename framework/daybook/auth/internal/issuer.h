#ifndef DAYBOOK_AUTH_INTERNAL_ISSUER_H_
#define DAYBOOK_AUTH_INTERNAL_ISSUER_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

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
//   1. A failed refresh keeps what is known, but an empty key set withdraws the keys.
//   2. Refreshes are at least five seconds apart once there are keys, however many are requested. A file is read
//      every second.
class Issuer {
 public:
  struct Endpoints {
    std::string authorization;
    std::string token;
    std::string keys;
    std::string revocation;
  };

  // `name` is that of an extra issuer.
  explicit Issuer(const OidcOptions& options, const std::string& name = "")
      : options_(options),
        is_extra_(!name.empty()),
        client_(options),
        status_(is_extra_ ? "issuer " + name : "--oidc_issuer") {}
  ~Issuer() { client_.Stop(); }

  // Tries the first refresh. It fails only if the settings are wrong, so a service can start before its provider.
  absl::Status Start();
  // Instead of Start: returns its errors about the key and CA files, without contacting the provider.
  absl::Status CheckFiles();

  // Both fail with ISSUER_UNAVAILABLE while they are unknown. The pointer changes only with the keys.
  absl::StatusOr<std::shared_ptr<const KeySet>> keys() const;
  absl::StatusOr<Endpoints> endpoints() const;
  // Returns the error of the last refresh, for operators.
  absl::Status problem() const;

  void RequestRefresh() { is_refresh_wanted_ = true; }
  // Succeeds if `searched`, which lacks this key, is confirmed by a fetch that began after the first such call. Until
  // then the key may be a new one, and it fails with ISSUER_UNAVAILABLE.
  absl::Status ConfirmMissing(std::string_view key_id, const KeySet& searched);

 private:
  void RefreshIfDue();
  absl::Status Refresh();
  absl::StatusOr<Endpoints> Discover();
  absl::Status RefreshFromProvider();
  absl::Status FetchKeys(const std::string& source);
  absl::Status Adopt(const std::string& source, const std::string& text);

  const OidcOptions options_;
  const bool is_extra_;
  ProviderClient client_;
  daybook::internal::CredentialStatus status_;
  std::atomic<bool> is_refresh_wanted_ = false;

  mutable absl::Mutex mu_;
  std::shared_ptr<const KeySet> keys_ ABSL_GUARDED_BY(mu_);
  std::optional<Endpoints> endpoints_ ABSL_GUARDED_BY(mu_);
  absl::Status problem_ ABSL_GUARDED_BY(mu_);
  // Fetches are numbered from 1. The map has the hash of each missing key's id, with the last fetch begun before it.
  std::uint64_t last_begun_ ABSL_GUARDED_BY(mu_) = 0;
  std::uint64_t last_succeeded_ ABSL_GUARDED_BY(mu_) = 0;
  std::map<std::uint64_t, std::uint64_t> missing_since_ ABSL_GUARDED_BY(mu_);

  // Used only by the task.
  std::string keys_text_;
  absl::Duration refreshed_at_;
  std::optional<daybook::internal::PeriodicTask> task_;
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_ISSUER_H_
