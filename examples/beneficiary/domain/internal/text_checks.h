#ifndef BENEFICIARY_DOMAIN_INTERNAL_TEXT_CHECKS_H_
#define BENEFICIARY_DOMAIN_INTERNAL_TEXT_CHECKS_H_

#include <string>

#include "beneficiary/domain/internal/fields.h"
#include "beneficiary/domain/internal/findings.h"
#include "beneficiary/domain/validation.h"

namespace beneficiary::internal {

// Checks the length and the characters of a text. Returns true if it is a code or identifier that normalising may
// change, in which case further checks need the normalised form.
bool CheckText(const TextRule& rule, const std::string& value, const Place& place, Transliterate transliterate,
               Findings& out);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_TEXT_CHECKS_H_
