#ifndef DAYBOOK_AUTH_INTERNAL_VERIFIER_H_
#define DAYBOOK_AUTH_INTERNAL_VERIFIER_H_

#include <atomic>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"
#include "daybook/auth/internal/issuer.h"
#include "daybook/auth/internal/token_cache.h"
#include "daybook/base/clock.h"

namespace daybook::auth::internal {

// Turns bearer tokens into callers. Thread safety: every method from any thread. The issuer and the clock outlive it.
class Verifier {
 public:
  Verifier(OidcOptions options, Issuer& issuer, const Clock& clock)
      : options_(std::move(options)), issuer_(issuer), clock_(clock) {}

  // Fails with TOKEN_INVALID, TOKEN_EXPIRED or ISSUER_UNAVAILABLE.
  absl::StatusOr<app::Caller> Verify(std::string_view token);
  // Verifies the token in the header Authorization. Also fails with TOKEN_REQUIRED.
  absl::StatusOr<app::Caller> Identify(app::HeaderValues headers);

 private:
  static constexpr std::size_t kCacheBytesMax = 64 << 20;

  absl::StatusOr<app::Caller> VerifyUncached(const std::string& token, const KeySet& keys);

  const OidcOptions options_;
  Issuer& issuer_;
  const Clock& clock_;
  TokenCache cache_{kCacheBytesMax};
  std::atomic<bool> has_warned_ = false;
};

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_VERIFIER_H_
