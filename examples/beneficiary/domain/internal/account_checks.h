#ifndef BENEFICIARY_DOMAIN_INTERNAL_ACCOUNT_CHECKS_H_
#define BENEFICIARY_DOMAIN_INTERNAL_ACCOUNT_CHECKS_H_

#include "beneficiary/domain/internal/findings.h"
#include "beneficiary/domain/internal/rules.h"
#include "beneficiary/types/v1/types.pb.h"

namespace beneficiary::internal {

// Checks the codes of a normalised account: each by its own kind, against the others, and against what payments in its
// currency to its country require. Returns the row of those requirements, or null if none applies.
const AccountData* CheckAccountCodes(const types::v1::BankAccount& account, types::v1::EntityType type,
                                     const Place& place, Findings& out);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_ACCOUNT_CHECKS_H_
