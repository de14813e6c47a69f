#ifndef BENEFICIARY_DOMAIN_CHECKS_H_
#define BENEFICIARY_DOMAIN_CHECKS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

// These functions check single values against the public rules of each scheme.
//
//   CheckIban("ES9121000418450200051332") == IbanFault::kNone
//
// They take each value as it is, so normalise it first with typed_text.h.
// Thread safety: all functions are pure.
namespace beneficiary {

enum class IbanFault {
  kNone,
  kFormat,     // The value is not two capitals, two digits and up to 30 capitals and digits.
  kCountry,    // The IBAN registry does not list the country.
  kLength,     // The country's IBANs have another length.
  kStructure,  // There is a letter where the country's IBANs have a digit, or the reverse.
  kChecksum,   // The check digits are wrong according to ISO 7064.
};

IbanFault CheckIban(std::string_view text);

// Returns whether a bank in `bank_country` issues this valid IBAN. Banks in Jersey, for example, issue British IBANs.
bool IbanIsOfCountry(std::string_view iban, std::string_view bank_country);

// Returns whether the text has the form of ISO 9362: ^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}([A-Z0-9]{3})?$
bool IsBic(std::string_view text);

// Returns the country code of a well-formed BIC.
std::string_view CountryOfBic(std::string_view bic);

// These verify the length and the check digit of a US routing number and of a Mexican CLABE.
bool IsAba(std::string_view text);
bool IsClabe(std::string_view text);

// Returns whether a well-formed code of this kind, such as "aba", lies in a range that is never assigned to a bank.
bool IsUnissued(std::string_view kind, std::string_view code);

enum class NumberForm {
  kNone,         // The text is not a decimal number. "60.16.13" is an example.
  kFraction,     // The text has one decimal separator, as in "12345.67". Some banks write account numbers like this.
  kSpreadsheet,  // The text has the fraction ".0" or an exponent, as in "1,23E+11". Digits may have been lost.
};

NumberForm NumberFormOf(std::string_view text);

// Returns whether the text is one address with an ASCII local part and a domain that contains a dot.
bool IsEmailAddress(std::string_view text);

// Returns whether the text contains only a-z, A-Z, 0-9, spaces and / - ? : ( ) . , ' +
bool IsSwiftX(std::string_view text);

bool IsPrintableAscii(std::string_view text);

// Returns whether the text contains only A-Z and 0-9, in which case normalising does not change it.
bool IsPlainCode(std::string_view text);

// Returns whether the text is a current ISO 3166-1 alpha-2 code, or XK for Kosovo.
bool IsCountryCode(std::string_view text);

// Returns the number of decimals of a current ISO 4217 currency or a market code such as CNH, and otherwise nullopt.
std::optional<int> MinorUnitsOf(std::string_view currency);

// Every RFC 3339 parser understands the years 1 to 9999. These are their limits, in microseconds since 1970.
inline constexpr std::int64_t kFirstTime = -62'135'596'800'000'000;
inline constexpr std::int64_t kLastTime = 253'402'300'799'999'999;
constexpr bool IsTimeForReaders(std::int64_t micros) { return micros >= kFirstTime && micros <= kLastTime; }

// Returns whether the text is "EBPCLI" followed by six digits.
bool IsClientId(std::string_view text);

// Counts the code points of UTF-8 text, as varchar(n) does.
std::size_t CountCharacters(std::string_view text);

// Returns whether the whole text matches the pattern. Between ^ and $, a pattern may contain literals, \d and character
// classes, each optionally followed by {n} or {n,m}. A pattern with any other syntax matches nothing.
bool MatchesPattern(std::string_view pattern, std::string_view text);

}  // namespace beneficiary

#endif  // BENEFICIARY_DOMAIN_CHECKS_H_
