#include "beneficiary/domain/internal/normalise.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/internal/account_rules.h"
#include "beneficiary/domain/typed_text.h"

namespace beneficiary::internal {

namespace {

using types::v1::BankAccount;

template <class M, class Fields>
void NormaliseChanged(const Fields& fields, const M& before, M& now) {
  for (const TextField<M>& field : fields) {
    const std::string& text = (now.*field.get)();
    if (text != (before.*field.get)()) *(now.*field.edit)() = NormaliseText(field.rule.kind, text);
  }
}

// Turns "Sort Code" into "sort_code". An unknown kind stays as it is, so that validation can refuse it.
std::string BankIdentifierType(const std::string& text) {
  const auto letters = [](std::string_view word) {
    std::string out = NormaliseCode(word);
    std::erase(out, '_');
    return out;
  };
  for (const BankCodeKind& known : kBankCodeKinds) {
    if (letters(known.name) == letters(text)) return std::string(known.name);
  }
  return text;
}

std::string BankIdentifier(std::string_view kind, const std::string& typed) {
  const std::string text = CleanIdentifier(typed);
  // Canadian cheques show the branch first, as in "12345-003". Payments use a zero, the institution and the branch.
  if (kind == "transit" && MatchesPattern("^\\d{5}[- ]\\d{3}$", text)) return "0" + text.substr(6) + text.substr(0, 5);
  // A dot between the two halves of a BSB number is not a decimal point.
  if (kind == "bsb" && MatchesPattern("^\\d{3}[.]\\d{3}$", text)) return text.substr(0, 3) + text.substr(4);
  return NormaliseCode(text);
}

// Removes the separators only if the result has the national format. Elsewhere, a dash may have a meaning.
void NormaliseByRule(const FieldData* rule, std::string& text) {
  if (rule == nullptr) return;
  std::string code = NormaliseCode(text);
  if (MatchesPattern(rule->pattern, code)) text = std::move(code);
}

}  // namespace

std::string NormaliseText(TextKind kind, const std::string& text) {
  if (kind == TextKind::kFreeText) return CleanText(text);
  if (kind == TextKind::kCode) return NormaliseCode(text);
  if (kind == TextKind::kIban) return NormaliseIban(text);
  if (kind == TextKind::kNumber) {
    std::string code = NormaliseCode(text);
    if (!code.empty() && code.find_first_not_of("0123456789") == std::string::npos) return code;
  }
  return CleanIdentifier(text);
}

std::string NormaliseAlias(const state::v1::BeneficiaryState& before, const std::string& alias) {
  std::string clean = NormaliseText(kAliasRule.kind, alias);
  if (clean != alias && std::ranges::contains(before.aliases(), alias, &types::v1::Alias::alias)) return alias;
  return clean;
}

void Normalise(const types::v1::Details& before, types::v1::Details& now) {
  NormaliseChanged(kDetailsTextFields, before, now);
}

void Normalise(const types::v1::Address& before, types::v1::Address& now) {
  NormaliseChanged(kAddressFields, before, now);
}

void Normalise(const types::v1::Regulatory& before, types::v1::Regulatory& now) {
  NormaliseChanged(kRegulatoryFields, before, now);
}

void Normalise(const BankAccount& before, types::v1::EntityType type, BankAccount& now) {
  NormaliseChanged(kAccountTextFields, before, now);
  NormaliseChanged(std::array{kSwiftCodeField}, before, now);
  if (now.has_bank()) NormaliseChanged(kBankFields, before.bank(), *now.mutable_bank());
  const bool has_new_kind = now.bank_identifier_type() != before.bank_identifier_type();
  if (has_new_kind) now.set_bank_identifier_type(BankIdentifierType(now.bank_identifier_type()));
  if (now.bank_identifier().empty() && now.account_number().empty()) return;

  const bool has_new_rules =
      has_new_kind || now.currency() != before.currency() || now.bank().country_code() != before.bank().country_code();
  const AccountData* const rules = AccountRulesOf(now, CheckIban(now.iban()), type);
  if (has_new_rules || now.bank_identifier() != before.bank_identifier()) {
    const std::string& kind = now.bank_identifier_type();
    if (FindBankCodeKind(kind) != nullptr) now.set_bank_identifier(BankIdentifier(kind, now.bank_identifier()));
    NormaliseByRule(FindFormat(rules, kBankIdentifierPointer), *now.mutable_bank_identifier());
  }
  if (has_new_rules || now.account_number() != before.account_number()) {
    NormaliseByRule(FindFormat(rules, kAccountNumberPointer), *now.mutable_account_number());
  }
}

}  // namespace beneficiary::internal
