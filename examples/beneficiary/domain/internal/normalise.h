#ifndef BENEFICIARY_DOMAIN_INTERNAL_NORMALISE_H_
#define BENEFICIARY_DOMAIN_INTERNAL_NORMALISE_H_

#include <string>

#include "beneficiary/domain/internal/fields.h"
#include "beneficiary/state/v1/state.pb.h"
#include "beneficiary/types/v1/types.pb.h"

// These functions bring the values of a command into the form that is stored, so "60-16-13" becomes "601613".
// A value that is stored already is left alone. A caller that sends back what it has read therefore changes nothing,
// even if the value came from BOS in another form.
namespace beneficiary::internal {

std::string NormaliseText(TextKind kind, const std::string& text);
std::string NormaliseAlias(const state::v1::BeneficiaryState& before, const std::string& alias);

void Normalise(const types::v1::Details& before, types::v1::Details& now);
void Normalise(const types::v1::Address& before, types::v1::Address& now);
void Normalise(const types::v1::Regulatory& before, types::v1::Regulatory& now);

// The account number and the bank code are also normalised if the account's country, currency or kind of code changes.
void Normalise(const types::v1::BankAccount& before, types::v1::EntityType type, types::v1::BankAccount& now);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_NORMALISE_H_
