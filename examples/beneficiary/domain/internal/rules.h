#ifndef BENEFICIARY_DOMAIN_INTERNAL_RULES_H_
#define BENEFICIARY_DOMAIN_INTERNAL_RULES_H_

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <span>
#include <string_view>

// These tables are generated from data/validation_rules.json.
namespace beneficiary::internal {

struct FieldData {
  std::string_view pointer;  // The index 0 stands for any account, as in "/bank_accounts/0/iban".
  bool required;
  std::string_view unless;   // If the field with this pointer is given, this one is not required.
  std::string_view pattern;  // An empty pattern allows any value.
  std::string_view check;    // This names the kind of code, such as "aba", or is empty.
  std::string_view code;     // This is the violation's code if the pattern does not match.
  std::string_view form;     // This describes the pattern in words, such as "8 digits, as in 31926819".
};

struct AccountData {
  std::string_view bank_countries;  // Spaces separate the codes, and "*" stands for all other countries.
  std::string_view currency;
  std::string_view entity_type;  // This is "business", "personal" or "*".
  std::span<const FieldData> fields;
};

// The metadata endpoint shows this pattern for a check whose fields have none of their own.
struct CheckPattern {
  std::string_view check;
  std::string_view pattern;
};

struct BankCodeKind {
  std::string_view name;
  std::string_view countries;  // Spaces separate the codes.
  const FieldData* format;
};

struct Currency {
  std::string_view code;
  int minor_units;
};

struct CountryBban {
  std::string_view country;
  std::string_view bban;  // Each part is a count followed by a kind, as in "4a14n".
};

struct CountryList {
  std::string_view country;
  std::string_view others;  // Spaces separate the codes.
};

#include "beneficiary/domain/validation_rules.inc"

// Returns whether a space-separated list of two-letter codes contains this one.
constexpr bool HasCode(std::string_view list, std::string_view code) {
  if (code.size() != 2) return false;
  for (std::size_t at = 0; at + 2 <= list.size(); at += 3) {
    if (list.substr(at, 2) == code) return true;
  }
  return false;
}

// A BBAN is what follows the country and the check digits of an IBAN. It consists of parts like this.
struct BbanPart {
  std::size_t count;
  char kind;  // The kind is 'n' for digits, 'a' for letters and 'c' for both.
};

// Consumes the first part of a BBAN format, which must not be empty.
constexpr BbanPart TakeBbanPart(std::string_view& bban) {
  BbanPart part = {0, 'c'};
  std::size_t at = 0;
  while (bban[at] >= '0' && bban[at] <= '9') part.count = part.count * 10 + static_cast<std::size_t>(bban[at++] - '0');
  part.kind = bban[at];
  bban.remove_prefix(at + 1);
  return part;
}

// Returns the BBAN format of a country, or an empty view if it has no IBANs.
constexpr std::string_view BbanOf(std::string_view country) {
  const auto* const found = std::ranges::lower_bound(kIbanBbans, country, {}, &CountryBban::country);
  return found != std::end(kIbanBbans) && found->country == country ? found->bban : std::string_view();
}

constexpr std::size_t IbanLengthOf(std::string_view bban) {
  std::size_t length = 4;
  while (!bban.empty()) length += TakeBbanPart(bban).count;
  return length;
}

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_RULES_H_
