#ifndef BENEFICIARY_DOMAIN_VALIDATION_H_
#define BENEFICIARY_DOMAIN_VALIDATION_H_

#include <string>
#include <string_view>
#include <vector>

#include "beneficiary/state/v1/state.pb.h"
#include "beneficiary/types/v1/types.pb.h"
#include "daybook/core/decision.h"

namespace beneficiary {

// A function of this type rewrites a text in the SWIFT X character set.
using Transliterate = std::string (*)(std::string_view text);

// Returns all violations and warnings of a registered beneficiary: first its own, then those of each account.
//
//   for (const daybook::Violation& v : Validate(state)) …   // {"/bank_accounts/0/iban", "IBAN_CHECKSUM", "…"}
//
// The pointers refer to the beneficiary's JSON in the API, and reasons.toml explains the codes. The rules for text are
// in internal/fields.h, and those for countries and currencies are in data/validation_rules.json. A captured value is
// checked in the form in which a command would have stored it. If `transliterate` is given, the warning NOT_SWIFT_X
// shows the text that a payment will carry.
// Thread safety: this is a pure function. It takes microseconds, plus the time of `transliterate`.
std::vector<daybook::Violation> Validate(const state::v1::BeneficiaryState& s, Transliterate transliterate = nullptr);

// Returns the violations of `after` that `before` does not have, without the warnings. Two violations are the same if
// the same value breaks the same rule, even if its account, email address or alias has moved in the list.
std::vector<daybook::Violation> IntroducedViolations(const state::v1::BeneficiaryState& before,
                                                     const state::v1::BeneficiaryState& after);

// The metadata endpoint returns one requirement for each field.
struct Requirement {
  std::string field;  // This JSON pointer uses index 0 for the account, as in "/bank_accounts/0/iban".
  bool required;
  std::string pattern;  // An empty pattern allows any value.
  std::string check;    // This is empty, or one of iban, bic, aba, clabe, sort_code, bsb, transit and ifsc.

  friend bool operator==(const Requirement&, const Requirement&) = default;
};

// Returns what a beneficiary of this type needs for an account in this currency at a bank in this country. It reads the
// same table as Validate. A British account number and sort code are shown as required, although an IBAN also suffices.
std::vector<Requirement> Requirements(std::string_view bank_country, std::string_view currency,
                                      types::v1::EntityType type);

}  // namespace beneficiary

#endif  // BENEFICIARY_DOMAIN_VALIDATION_H_
