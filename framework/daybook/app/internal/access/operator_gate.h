#ifndef DAYBOOK_APP_INTERNAL_ACCESS_OPERATOR_GATE_H_
#define DAYBOOK_APP_INTERNAL_ACCESS_OPERATOR_GATE_H_

#include "absl/status/status.h"
#include "daybook/app/internal/edge_settings.h"
#include "daybook/base/internal/peer_secret.h"
#include "daybook/base/log.h"
#include "daybook/http/router.h"

// Decides who may use the admin address, and writes the audit log. Thread safety: free functions.
//
// Invariants:
//   1. Every action is logged. Reads of data or of the backup feed, and refusals, are logged once a minute for each
//      caller and route, and refusals of unknown callers once a minute for each reason.
//   2. Those reads and refusals name the route's template, because a path or a query can hold personal data.
//   3. With admin roles, no log level hides a line.
//   4. Every page of every program passes GuardAdminPages. Only the probes and metrics are served beside it.
namespace daybook::app::internal {

// What a route does. Its method and path decide that, and LocalOnly marks the routes that show data.
enum class AdminLevel { kView, kData, kCheckpoint, kBackupFeed, kAction };

// Returns OK, or a refusal that names what the caller lacks.
absl::Status CheckLevel(const Caller& caller, const AdminRoles& roles, AdminLevel level);

// Returns the request's authenticated operator, or null if it has neither a required role nor the peer secret.
const Caller* OperatorOf(const http::Request& request);

// Checks and logs a request. Without admin roles, data stays on this machine, and other sites may not act.
absl::Status AuthorizeAdmin(const http::Request& request, AdminLevel level);

// How other machines can authenticate at the admin address.
struct AdminAccess {
  PeerSecret secret = {};
  bool has_roles = false;  // then RequireOperators has been applied to the pages
};

// Gives requests with the peer secret every right. Without roles, it refuses all others that come from another
// machine, except on pages that skip authentication. Call it last.
void GuardAdminPages(const AdminAccess& access, http::Router& pages);

// Makes every page require its level. Precondition: `edges` has admin roles and an authentication.
void RequireOperators(const EdgeSettings& edges, http::Router& pages);

// Starts the authentication in `edges`, if any, and applies the admin roles and TLS. `edges` must last until
// Host::ServeAdmin. kInvalidArgument names a wrong setting.
absl::Status StartAuthentication(EdgeSettings& edges, Host& host);

// Returns a level that is not filtered out. An operator could otherwise hide by raising the log level first.
LogLevel AuditLogLevel();

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ACCESS_OPERATOR_GATE_H_
