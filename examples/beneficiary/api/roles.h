#ifndef BENEFICIARY_API_ROLES_H_
#define BENEFICIARY_API_ROLES_H_

#include <cstdint>

#include "absl/status/status.h"
#include "beneficiary/domain/beneficiary.h"
#include "daybook/app/caller.h"

// The commands that a client must not send for its own beneficiaries. Thread safety: free functions.
namespace beneficiary::api {

// Where callers' roles come from.
enum class RolesFrom : std::uint8_t {
  kHeader,
  kClients,  // there is no --roles_header, so a caller who may write every client has every role
};

// kPermissionDenied (reason ROLE_REQUIRED): a screening result needs the role `reviewer`, and an erasure `eraser`.
absl::Status CheckRole(const daybook::app::Caller& caller, const Beneficiary::Command& command, RolesFrom roles_from);

}  // namespace beneficiary::api

#endif  // BENEFICIARY_API_ROLES_H_
