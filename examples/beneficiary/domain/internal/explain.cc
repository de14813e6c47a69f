#include "beneficiary/domain/internal/explain.h"

#include <format>

namespace beneficiary::internal {

namespace {

std::string_view NameOf(const BbanPart& part) {
  switch (part.kind) {
    case 'n':
      return part.count == 1 ? " digit" : " digits";
    case 'a':
      return part.count == 1 ? " letter" : " letters";
    default:
      return part.count == 1 ? " letter or digit" : " letters or digits";
  }
}

// Describes what follows the check digits, as in "4 letters and 14 digits".
std::string DescribeBban(std::string_view rest) {
  std::string out;
  while (!rest.empty()) {
    const BbanPart part = TakeBbanPart(rest);
    if (!out.empty()) out += rest.empty() ? " and " : ", ";
    out.append(std::to_string(part.count)).append(NameOf(part));
  }
  return out;
}

}  // namespace

std::string ExplainCountry(std::string_view code) {
  if (code == "UK") return "The ISO 3166 code of the United Kingdom is GB, not UK.";
  if (code == "EL") return "The ISO 3166 code of Greece is GR, not EL.";
  return "Expected a two-letter ISO 3166 country code, as in ES.";
}

std::string ExplainCurrency(std::string_view code) {
  if (code == "RMB") return "The ISO 4217 code of the renminbi is CNY, not RMB.";
  if (code == "UKP" || code == "STG") return "The ISO 4217 code of the pound sterling is GBP.";
  return "This is not a current ISO 4217 currency code, such as EUR.";
}

Fault ExplainIban(std::string_view iban, IbanFault fault) {
  const std::string_view country = iban.substr(0, 2);
  switch (fault) {
    case IbanFault::kFormat:
      return {"IBAN_FORMAT",
              "Expected two letters, two digits, and up to 30 letters and digits, as in NO9386011117947."};
    case IbanFault::kCountry:
      return {
          "IBAN_COUNTRY_UNKNOWN",
          IsCountryCode(country)
              ? std::format("There are no IBANs of {}: use the account number and the bank's codes instead.", country)
              : "An IBAN begins with a country code. " + ExplainCountry(country)};
    case IbanFault::kLength:
      return {"IBAN_LENGTH", std::format("An IBAN of {} has {} characters, not {}.", country,
                                         IbanLengthOf(BbanOf(country)), iban.size())};
    case IbanFault::kStructure:
      return {"IBAN_FORMAT", std::format("An IBAN of {0} consists of {0}, two check digits and then {1}.", country,
                                         DescribeBban(BbanOf(country)))};
    case IbanFault::kChecksum:
    case IbanFault::kNone:
      break;
  }
  return {"IBAN_CHECKSUM", "The check digits do not match the rest: a character was probably mistyped."};
}

std::optional<Fault> FaultOf(const FieldData& rule, std::string_view value) {
  static constexpr char kMistyped[] = "The last digit does not match the others: one was probably mistyped.";
  if (rule.pattern.empty()) return std::nullopt;
  if (!MatchesPattern(rule.pattern, value)) {
    const bool is_decimal = NumberFormOf(value) != NumberForm::kNone;
    return Fault{rule.code, std::format("Expected {}{}.", rule.form, is_decimal ? ", not a decimal number" : "")};
  }
  if (rule.check == "aba" && !IsAba(value)) return Fault{"ABA_CHECKSUM", kMistyped};
  if (rule.check == "clabe" && !IsClabe(value)) return Fault{"CLABE_CHECKSUM", kMistyped};
  if (rule.check.empty() || !IsUnissued(rule.check, value)) return std::nullopt;
  return Fault{"BANK_CODE_UNISSUED", std::format("No bank has a code that begins like this. Expected {}.", rule.form)};
}

}  // namespace beneficiary::internal
