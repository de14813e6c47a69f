#ifndef BENEFICIARY_DOMAIN_INTERNAL_ACCOUNT_RULES_H_
#define BENEFICIARY_DOMAIN_INTERNAL_ACCOUNT_RULES_H_

#include <string>
#include <string_view>

#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/internal/rules.h"
#include "beneficiary/types/v1/types.pb.h"

// These functions look up the rules that apply to an account. A parameter `iban` is CheckIban's result for its IBAN.
namespace beneficiary::internal {

inline constexpr std::string_view kAccountPrefix = "/bank_accounts/0/";
inline constexpr std::string_view kAccountNumberPointer = "/bank_accounts/0/account_number";
inline constexpr std::string_view kBankIdentifierPointer = "/bank_accounts/0/bank_identifier";

// Returns the row for payments in `currency` to a bank in `country`, or else the default row.
const AccountData& AccountRules(std::string_view country, std::string_view currency, types::v1::EntityType type);

// Returns the bank's country. It falls back to the IBAN's country, then to the BIC's, and finally to "".
std::string_view CountryOf(const types::v1::BankAccount& account, IbanFault iban);

// Returns an account's row, or null if it has no country. Where payments require an IBAN, the IBAN's country decides.
const AccountData* AccountRulesOf(const types::v1::BankAccount& account, IbanFault iban, types::v1::EntityType type);

// These return the rule that gives a field a format, in one row or in any row of a country. They return null if there
// is no such rule.
const FieldData* FindFormat(const AccountData* rules, std::string_view pointer);
const FieldData* FindNationalFormat(std::string_view country, std::string_view pointer);

// Returns the kind of bank code with this name, or null.
const BankCodeKind* FindBankCodeKind(std::string_view name);

// Returns the field of an account that a pointer such as "/bank_accounts/0/iban" names.
const std::string& AccountText(const types::v1::BankAccount& account, std::string_view pointer);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_ACCOUNT_RULES_H_
