#ifndef BENEFICIARY_MIGRATION_COMPAT_COMPAT_ORDER_H_
#define BENEFICIARY_MIGRATION_COMPAT_COMPAT_ORDER_H_

#include <cstddef>
#include <string>

#include "beneficiary/state/v1/state.pb.h"

namespace beneficiary::internal {

// Where a beneficiary has its key: at BOS, as soon as BOS has it.
const types::v1::Origin& KeyOf(const state::v1::BeneficiaryState& state);

// Bytes that sort beneficiaries as BOS does: by legacy keys as numbers, then those created here, by time and id. They
// depend on the state alone, not on the order in which events come.
std::string CompatOrder(const state::v1::BeneficiaryState& state);

// How many bytes at the front of an order the counts of compat.v2 tell apart, if it begins with `first`. Rows that are
// equal in all of them are few: 256 neighbouring legacy keys, or what was created within a fifteenth of a second.
std::size_t CountedBytes(char first);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_MIGRATION_COMPAT_COMPAT_ORDER_H_
