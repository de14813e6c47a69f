#include "beneficiary/api/roles.h"

#include <string>
#include <variant>

#include "absl/strings/str_cat.h"
#include "daybook/base/reason.h"

namespace beneficiary::api {

absl::Status CheckRole(const daybook::app::Caller& caller, const Beneficiary::Command& command, RolesFrom roles_from) {
  const char* role = nullptr;
  if (std::holds_alternative<commands::v1::RecordScreeningResult>(command)) role = "reviewer";
  if (std::holds_alternative<commands::v1::UndoHere>(command)) role = "eraser";
  if (role == nullptr || caller.roles.Contains(role)) return absl::OkStatus();
  if (roles_from == RolesFrom::kClients && caller.writable.IsAll()) return absl::OkStatus();
  const std::string message =
      absl::StrCat("This request needs the role ", role,
                   roles_from == RolesFrom::kHeader ? ", which the caller lacks."
                                                    : ", but the service has no --roles_header. Until it has, only a "
                                                      "caller who may write every client can send it.");
  return daybook::WithReason(absl::PermissionDeniedError(message), "ROLE_REQUIRED");
}

}  // namespace beneficiary::api
