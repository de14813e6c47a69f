#include "beneficiary/domain/internal/account_checks.h"

#include <cstddef>
#include <format>
#include <optional>
#include <string>
#include <string_view>

#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/internal/account_rules.h"
#include "beneficiary/domain/internal/explain.h"
#include "beneficiary/domain/typed_text.h"

namespace beneficiary::internal {

namespace {

using types::v1::BankAccount;

constexpr std::size_t kBbanStart = 4;

// Many banks operate in several countries, so a different country is only a warning.
void WarnOfCountry(const Place& place, std::string_view code, std::string_view value, std::string_view country,
                   std::string_view bank_country, Findings& out) {
  out.Warn(place, code, value,
           std::format("This belongs to {}, but the bank to {}. That is correct for a bank that works in both "
                       "countries; otherwise check both.",
                       country, bank_country));
}

void CheckIbanField(const Place& place, std::string_view iban, IbanFault fault, std::string_view bank_country,
                    Findings& out) {
  if (fault != IbanFault::kNone) {
    const Fault explained = ExplainIban(iban, fault);
    out.Refuse(place, explained.code, iban, explained.detail);
  } else if (!bank_country.empty() && !IbanIsOfCountry(iban, bank_country)) {
    WarnOfCountry(place, "IBAN_COUNTRY", iban, iban.substr(0, 2), bank_country, out);
  }
}

void CheckBic(const Place& place, std::string_view bic, std::string_view bank_country, Findings& out) {
  if (bic.empty()) return;
  if (!IsBic(bic)) {
    out.Refuse(place, "BIC_FORMAT", bic,
               "Expected 8 or 11 letters and digits, of which the 5th and 6th are a country code, as in CAIXESBBXXX.");
  } else if (const std::string_view country = CountryOfBic(bic); !IsCountryCode(country)) {
    out.Refuse(place, "BIC_COUNTRY_UNKNOWN", bic,
               "The 5th and 6th letters of a BIC are a country code. " + ExplainCountry(country));
  } else if (!bank_country.empty() && country != bank_country) {
    WarnOfCountry(place, "BIC_COUNTRY", bic, country, bank_country, out);
  } else if (bic[7] == '0') {
    out.Warn(place, "BIC_FOR_TESTS", bic, "A zero as the 8th character marks a BIC that cannot receive real payments.");
  }
}

// People also put IBANs into the fields for account numbers. Returns whether the number is meant as one.
bool CheckIfIban(const Place& place, std::string_view number, std::string_view bank_country, Findings& out) {
  constexpr std::size_t kLengthMin = 14;  // This is one less than the length of the shortest IBAN.
  if (number.size() < kLengthMin) return false;
  const std::string iban = NormaliseIban(number);
  const IbanFault fault = CheckIban(iban);
  if (fault == IbanFault::kFormat || fault == IbanFault::kCountry) return false;
  if (fault == IbanFault::kNone || fault == IbanFault::kChecksum) {
    CheckIbanField(place, iban, fault, bank_country, out);
  } else {
    out.Warn(place, "UNUSUAL_FORMAT", iban, "This begins like an IBAN. " + ExplainIban(iban, fault).detail);
  }
  return true;
}

// A country's format is certain only for its own currency, so for other currencies a mismatch is a warning.
void CheckNationalFormat(const Place& place, const FieldData* rule, std::string_view value, Findings& out) {
  if (rule == nullptr) return;
  if (const std::optional<Fault> fault = FaultOf(*rule, NormaliseCode(value))) {
    out.Warn(place, "UNUSUAL_FORMAT", value, "This is unusual for a bank in this country. " + fault->detail);
  }
}

// Checks a bank code for which the account's requirements have no format.
void CheckBankCode(const BankAccount& a, std::string_view country, const Place& account, Findings& out) {
  const Place place = account.Field("bank_identifier");
  const std::string& code = a.bank_identifier();
  const std::string& name = a.bank_identifier_type();
  const BankCodeKind* const kind = FindBankCodeKind(name);
  if (kind == nullptr && !name.empty()) {
    out.Refuse(account.Field("bank_identifier_type"), "BANK_IDENTIFIER_TYPE", name,
               "The kind must be aba, sort_code, bsb, transit or ifsc.");
  } else if (code.empty()) {
    return;
  } else if (kind == nullptr) {
    CheckNationalFormat(place, FindNationalFormat(country, kBankIdentifierPointer), code, out);
  } else if (const std::optional<Fault> fault = FaultOf(*kind->format, code)) {
    out.Refuse(place, fault->code, code, fault->detail);
  } else if (!country.empty() && !HasCode(kind->countries, country)) {
    out.Warn(place, "CODES_DISAGREE", code, std::format("Banks in {} do not use the kind {}.", country, name));
  }
}

// Returns whether each group of the number occurs in the IBAN. IBANs pad and reorder the groups of national numbers.
bool OccursInIban(std::string_view number, std::string_view iban) {
  constexpr std::string_view kDigits = "0123456789";
  for (std::size_t at = number.find_first_of(kDigits.substr(1)); at != std::string_view::npos;) {
    const std::size_t end = number.find_first_not_of(kDigits, at);
    if (!iban.substr(kBbanStart).contains(number.substr(at, end - at))) return false;
    at = number.find_first_of(kDigits.substr(1), end);
  }
  return true;
}

// A valid IBAN contains the account number and the bank code. Banks merge and renumber, so a mismatch is a warning.
void CompareWithIban(const BankAccount& a, std::string_view iban, const Place& account, Findings& out) {
  const auto expect = [&](bool agrees, std::string_view field, std::string_view value) {
    if (agrees) return;
    out.Warn(account.Field(field), "CODES_DISAGREE", value,
             "This does not match the IBAN. Check that both belong to the same account.");
  };
  // British and Irish IBANs end with a sort code of 6 digits and an account number of 8.
  const bool has_sort_code = iban.starts_with("GB") || iban.starts_with("IE");
  if (!a.account_number().empty()) {
    const std::string number = NormaliseIban(a.account_number());
    const bool is_iban = CheckIban(number) == IbanFault::kNone;
    expect(is_iban || has_sort_code ? iban.ends_with(number) : OccursInIban(a.account_number(), iban), "account_number",
           number);
  }
  if (!a.bank_identifier().empty() && !IsBic(a.bank_identifier())) {
    const std::string& code = a.bank_identifier();
    expect(has_sort_code ? NormaliseCode(code) == iban.substr(8, 6) : OccursInIban(code, iban), "bank_identifier",
           code);
  }
  if (!IsBic(a.swift_code())) return;
  const std::string_view bank = iban.substr(kBbanStart, 4);
  const bool names_bank = bank[0] >= 'A' && BbanOf(iban.substr(0, 2)).starts_with("4a");
  const bool fits_country = !a.bank().country_code().empty() || IbanIsOfCountry(iban, CountryOfBic(a.swift_code()));
  expect(fits_country && (!names_bank || a.swift_code().starts_with(bank)), "swift_code", a.swift_code());
}

// Returns whether the currency is known.
bool CheckCurrency(const BankAccount& a, const Place& account, Findings& out) {
  const std::string& currency = a.currency();
  const Place place = account.Field("currency");
  if (const std::optional<int> decimals = MinorUnitsOf(currency)) {
    const std::string& limit = a.daily_limit();
    const std::size_t point = limit.find('.');
    if (point != std::string::npos && limit.find_last_not_of('0') > point + static_cast<std::size_t>(*decimals)) {
      out.Warn(account.Field("daily_limit"), "CURRENCY_DECIMALS", limit,
               std::format("Amounts in {} have {} decimals.", currency, *decimals));
    }
    return true;
  }
  if (currency.empty()) {
    out.Refuse(place, "REQUIRED", currency, "An account needs a currency.");
  } else if (MatchesPattern("^[A-Z]{3}$", currency)) {
    out.Refuse(place, "CURRENCY_UNKNOWN", currency, ExplainCurrency(currency));
  } else {
    out.Refuse(place, "CURRENCY_FORMAT", currency, "Expected a three-letter ISO 4217 currency code, as in EUR.");
  }
  return false;
}

void CheckRequirement(const FieldData& rule, const BankAccount& a, const Place& account, Findings& out) {
  const Place place = account.Field(rule.pointer.substr(kAccountPrefix.size()));
  const std::string& value = AccountText(a, rule.pointer);
  if (!value.empty()) {
    if (const std::optional<Fault> fault = FaultOf(rule, value)) out.Refuse(place, fault->code, value, fault->detail);
  } else if (rule.required && (rule.unless.empty() || AccountText(a, rule.unless).empty())) {
    out.Refuse(place, "REQUIRED", value,
               std::format("Payments in this currency to this country need this{}{}.", rule.form.empty() ? "" : ": ",
                           rule.form));
  }
}

}  // namespace

const AccountData* CheckAccountCodes(const BankAccount& a, types::v1::EntityType type, const Place& place,
                                     Findings& out) {
  const std::string& bank_country = a.bank().country_code();
  const IbanFault iban = CheckIban(a.iban());
  const std::string_view country = CountryOf(a, iban);
  if (!a.iban().empty()) CheckIbanField(place.Field("iban"), a.iban(), iban, bank_country, out);
  CheckBic(place.Field("swift_code"), a.swift_code(), bank_country, out);
  CheckBic(place.Field("correspondent/swift_code"), a.correspondent_swift_code(), "", out);
  CheckIfIban(place.Field("correspondent/account_number"), a.correspondent_account(), "", out);

  const bool has_currency = CheckCurrency(a, place, out);
  const AccountData* const rules = has_currency ? AccountRulesOf(a, iban, type) : nullptr;
  if (rules != nullptr) {
    for (const FieldData& rule : rules->fields) {
      if (rule.pointer.starts_with(kAccountPrefix)) CheckRequirement(rule, a, place, out);
    }
  } else if (has_currency) {
    out.Refuse(place.Field("bank/country_code"), "REQUIRED", "",
               "The country of the bank is missing. It decides which details a payment needs.");
  }

  if (FindFormat(rules, kBankIdentifierPointer) == nullptr) CheckBankCode(a, country, place, out);
  if (const std::string& number = a.account_number(); !number.empty()) {
    const Place at = place.Field("account_number");
    if (!CheckIfIban(at, number, bank_country, out) && FindFormat(rules, kAccountNumberPointer) == nullptr) {
      CheckNationalFormat(at, FindNationalFormat(country, kAccountNumberPointer), number, out);
    }
  }
  if (iban == IbanFault::kNone) {
    CompareWithIban(a, a.iban(), place, out);
  } else if (const std::string number = NormaliseIban(a.account_number()); CheckIban(number) == IbanFault::kNone) {
    CompareWithIban(a, number, place, out);
  }
  return rules;
}

}  // namespace beneficiary::internal
