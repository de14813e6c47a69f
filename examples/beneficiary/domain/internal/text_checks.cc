#include "beneficiary/domain/internal/text_checks.h"

#include <format>
#include <optional>
#include <utility>

#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/internal/normalise.h"
#include "beneficiary/domain/typed_text.h"

namespace beneficiary::internal {

namespace {

void CheckNumberForm(const std::string& value, const Place& place, Findings& out) {
  const NumberForm form = NumberFormOf(value);
  if (form == NumberForm::kSpreadsheet) {
    out.Refuse(place, "SPREADSHEET_NUMBER", value,
               "A spreadsheet seems to have turned this into a decimal number, which can lose leading zeros and other "
               "digits. Enter the original value as text.");
  } else if (form == NumberForm::kFraction) {
    out.Warn(place, "DECIMAL_POINT", value,
             "This looks like a decimal number. Check that a spreadsheet has not changed the original value.");
  }
}

}  // namespace

bool CheckText(const TextRule& rule, const std::string& value, const Place& place, Transliterate transliterate,
               Findings& out) {
  const bool is_identifier = rule.kind != TextKind::kFreeText && rule.kind != TextKind::kEmail;
  // Most values are short and plain. A plain code can still be a number with an exponent, such as 4E4.
  const bool is_plain = is_identifier  ? IsPlainCode(value) && (value.size() < 2 || value[1] != 'E' || value[0] > '9')
                        : rule.swift_x ? IsSwiftX(value)
                                       : IsPrintableAscii(value);
  if (is_plain && value.size() <= rule.length_max) return rule.kind == TextKind::kIban && value.starts_with("IBAN");

  const std::string normal = NormaliseText(rule.kind, value);
  if (CountCharacters(normal) > rule.length_max) {
    out.Refuse(place, "VALUE_TOO_LONG", normal, std::format("At most {} characters fit here.", rule.length_max));
  }
  if (const auto control = FindControlCharacter(normal); control && (is_identifier || rule.swift_x)) {
    out.Refuse(place, "CONTROL_CHARACTER", normal,
               "This text must be one line without control characters. Remove " + DescribeCharacter(*control) + ".");
    return is_identifier;
  }
  if (const auto unusual = is_identifier ? FindUnusualInIdentifier(value) : FindUnusualInText(value)) {
    out.Warn(place, "UNUSUAL_CHARACTER", value,
             "This contains " + DescribeCharacter(*unusual) + ", which is invisible or unexpected here.");
  }
  if (is_identifier) CheckNumberForm(normal, place, out);
  if (rule.swift_x && !IsSwiftX(normal)) {
    std::string detail = "SWIFT payments allow only letters a-z and A-Z, digits, blanks and / - ? : ( ) . , ' +";
    if (transliterate != nullptr) detail.append(" and will show this as: ").append(transliterate(value));
    out.Warn(place, "NOT_SWIFT_X", value, std::move(detail));
  }
  return is_identifier;
}

}  // namespace beneficiary::internal
