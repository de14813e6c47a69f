#ifndef BENEFICIARY_MIGRATION_COMPAT_BOS_BODIES_H_
#define BENEFICIARY_MIGRATION_COMPAT_BOS_BODIES_H_

#include <string>
#include <string_view>
#include <vector>

#include "beneficiary/commands/v1/commands.pb.h"
#include "daybook/core/decision.h"

namespace beneficiary::compat {

// The command in a request to BOS's API, or everything that is wrong with that request's body.
template <class Command>
struct Body {
  Command command;
  std::string canonical;  // RFC 8785 text of the document, for the fingerprint; "" if there was none
  std::vector<daybook::Violation> malformed;
};

// The bodies of BOS's own API for beneficiaries. Findings point into what was sent.
Body<commands::v1::RegisterBeneficiary> ReadRegisterAtBos(std::string_view text);
Body<commands::v1::AmendBeneficiary> ReadAmendAtBos(std::string_view text);

// A DELETE has no body, or {}.
Body<commands::v1::RemoveBeneficiary> ReadRemoveAtBos(std::string_view text);

}  // namespace beneficiary::compat

#endif  // BENEFICIARY_MIGRATION_COMPAT_BOS_BODIES_H_
