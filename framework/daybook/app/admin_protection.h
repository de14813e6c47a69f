#ifndef DAYBOOK_APP_ADMIN_PROTECTION_H_
#define DAYBOOK_APP_ADMIN_PROTECTION_H_

#include "absl/status/status.h"
#include "daybook/app/host.h"
#include "daybook/app/internal/access/admission.h"
#include "daybook/app/internal/edge_settings.h"

// Gives the admin address of a program without an App the same tokens, roles, secret, audit log and TLS as an App has.
//
//   EdgeSettings edges = {.admin_address = "127.0.0.1:9091"};
//   DAYBOOK_RETURN_IF_ERROR(ReadAdminSettings(edges));
//   DAYBOOK_RETURN_IF_ERROR(ProtectAdmin(auth::Oidc(), edges, host));
//   return host.ServeAdmin(edges.admin_address);
//
// Thread safety: as Host.
namespace daybook::app {

// Reads the admin roles, the admin address's TLS files and the peer secret, which the process then sends to other admin
// addresses. A program that calls it has these settings. kInvalidArgument names a wrong one.
absl::Status ReadAdminSettings(EdgeSettings& edges);

// Starts `authentication` if it is enabled, and leaves it in `edges.admission`. Call it before Host::ServeProbes, or
// else set DataWait::admin_tls too. kInvalidArgument: there are roles without authentication, or the reverse.
absl::Status ProtectAdmin(const Authentication& authentication, EdgeSettings& edges, Host& host);

}  // namespace daybook::app

#endif  // DAYBOOK_APP_ADMIN_PROTECTION_H_
