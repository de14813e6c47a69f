#include "beneficiary/api/roles.h"

#include <variant>

#include "daybook/base/reason.h"

namespace beneficiary::api {

absl::Status CheckRole(const daybook::app::Caller& caller, const Beneficiary::Command& command, RolesFrom roles_from) {
  if (!std::holds_alternative<commands::v1::RecordScreeningResult>(command)) return absl::OkStatus();
  if (caller.roles.Contains("reviewer")) return absl::OkStatus();
  if (roles_from == RolesFrom::kClients && caller.writable.IsAll()) return absl::OkStatus();
  const char* const message =
      roles_from == RolesFrom::kHeader
          ? "This request needs the role reviewer, which the caller lacks."
          : "This request needs the role reviewer, but the service has no --roles_header. Until "
            "it has, only a caller who may write every client can send it.";
  return daybook::WithReason(absl::PermissionDeniedError(message), "ROLE_REQUIRED");
}

}  // namespace beneficiary::api
