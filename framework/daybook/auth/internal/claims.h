#ifndef DAYBOOK_AUTH_INTERNAL_CLAIMS_H_
#define DAYBOOK_AUTH_INTERNAL_CLAIMS_H_

#include <boost/json/object.hpp>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "daybook/app/caller.h"
#include "daybook/auth/oidc.h"

namespace daybook::auth::internal {

// The clients claim of a service without tenants. It is not "", which an unset variable would give by accident.
inline constexpr char kNoTenants[] = "none";

// Returns TOKEN_INVALID. `why` must quote nothing from the token.
absl::Status InvalidToken(const std::string& why);

// Checks the claims of a correctly signed token, and returns its caller. The token may have expired. Fails with
// TOKEN_INVALID.
absl::StatusOr<app::Caller> CallerOfClaims(const boost::json::object& claims, const OidcOptions& options,
                                           absl::Time now);

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_CLAIMS_H_
