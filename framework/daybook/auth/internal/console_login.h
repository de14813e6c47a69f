#ifndef DAYBOOK_AUTH_INTERNAL_CONSOLE_LOGIN_H_
#define DAYBOOK_AUTH_INTERNAL_CONSOLE_LOGIN_H_

#include "absl/status/status.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/auth/internal/issuer.h"
#include "daybook/auth/internal/verifier.h"

namespace daybook::auth::internal {

// Returns the error that AddConsoleLogin would give.
absl::Status CheckConsoleSettings(const OidcOptions& options, const app::EdgeSettings& edges);

// Lets operators sign in to the console, with the authorization code flow and PKCE. It adds the admin pages, and sets
// Authentication::identify_session. kInvalidArgument names a wrong setting.
//
// Invariants:
//   1. The browser can read no token. Its encrypted cookie holds the whole session (console_sessions.h).
//   2. Each attempt has its own cookie, which any instance can complete.
absl::Status AddConsoleLogin(const OidcOptions& options, Issuer& issuer, Verifier& verifier, app::EdgeSettings& edges,
                             app::Host& host);

}  // namespace daybook::auth::internal

#endif  // DAYBOOK_AUTH_INTERNAL_CONSOLE_LOGIN_H_
