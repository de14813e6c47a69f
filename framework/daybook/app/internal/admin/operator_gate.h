#ifndef DAYBOOK_APP_INTERNAL_ADMIN_OPERATOR_GATE_H_
#define DAYBOOK_APP_INTERNAL_ADMIN_OPERATOR_GATE_H_

#include <string>

#include "absl/status/status.h"
#include "daybook/app/edge_settings.h"
#include "daybook/http/router.h"

namespace daybook::app::internal {

// An authenticated caller of the admin address.
struct Operator {
  std::string name;
  absl::Status data_access;  // OK, or ROLE_REQUIRED
};

// Returns null if the admin address requires no roles.
const Operator* OperatorOf(const http::Request& request);

// Makes every page require a role: the action role unless its method is GET, and otherwise any of the three. LocalOnly
// adds the data role. Precondition: `edges` has admin roles and an authentication.
void RequireOperators(const EdgeSettings& edges, http::Router& pages);

// Logs a request that changes something.
void LogAdminAction(const http::Request& request);

}  // namespace daybook::app::internal

#endif  // DAYBOOK_APP_INTERNAL_ADMIN_OPERATOR_GATE_H_
