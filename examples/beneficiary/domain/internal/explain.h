#ifndef BENEFICIARY_DOMAIN_INTERNAL_EXPLAIN_H_
#define BENEFICIARY_DOMAIN_INTERNAL_EXPLAIN_H_

#include <optional>
#include <string>
#include <string_view>

#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/internal/rules.h"

// These functions tell people what is wrong with a value, and what it should look like.
namespace beneficiary::internal {

struct Fault {
  std::string_view code;
  std::string detail;
};

// These explain a value that is known to be invalid.
std::string ExplainCountry(std::string_view code);
std::string ExplainCurrency(std::string_view code);
Fault ExplainIban(std::string_view iban, IbanFault fault);

// Returns how a value breaks the rule's format, check digit or range, or nullopt if it does not.
std::optional<Fault> FaultOf(const FieldData& rule, std::string_view value);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_EXPLAIN_H_
