#include "beneficiary/domain/internal/account_rules.h"

#include <algorithm>
#include <iterator>

#include "beneficiary/domain/internal/fields.h"

namespace beneficiary::internal {

namespace {

std::string_view NameOf(types::v1::EntityType type) {
  switch (type) {
    case types::v1::ENTITY_TYPE_BUSINESS:
      return "business";
    case types::v1::ENTITY_TYPE_PERSONAL:
      return "personal";
    default:
      return "";
  }
}

bool NeedsIban(const AccountData& rules) {
  return std::any_of(rules.fields.begin(), rules.fields.end(),
                     [](const FieldData& field) { return field.check == "iban" && field.required; });
}

}  // namespace

const AccountData& AccountRules(std::string_view country, std::string_view currency, types::v1::EntityType type) {
  for (const AccountData& row : kAccountRules) {
    const bool fits = HasCode(row.bank_countries, country) && row.currency == currency &&
                      (row.entity_type == "*" || row.entity_type == NameOf(type));
    if (fits) return row;
  }
  return *(std::end(kAccountRules) - 1);
}

std::string_view CountryOf(const types::v1::BankAccount& account, IbanFault iban) {
  if (!account.bank().country_code().empty()) return account.bank().country_code();
  if (iban == IbanFault::kNone) return std::string_view(account.iban()).substr(0, 2);
  return IsBic(account.swift_code()) ? CountryOfBic(account.swift_code()) : std::string_view();
}

const AccountData* AccountRulesOf(const types::v1::BankAccount& account, IbanFault iban, types::v1::EntityType type) {
  if (iban == IbanFault::kNone) {
    const AccountData& rules = AccountRules(std::string_view(account.iban()).substr(0, 2), account.currency(), type);
    if (NeedsIban(rules)) return &rules;
  }
  const std::string_view country = CountryOf(account, iban);
  return country.empty() ? nullptr : &AccountRules(country, account.currency(), type);
}

const FieldData* FindFormat(const AccountData* rules, std::string_view pointer) {
  if (rules == nullptr) return nullptr;
  const auto found = std::ranges::find(rules->fields, pointer, &FieldData::pointer);
  return found == rules->fields.end() || found->pattern.empty() ? nullptr : &*found;
}

const FieldData* FindNationalFormat(std::string_view country, std::string_view pointer) {
  for (const AccountData& row : kAccountRules) {
    const FieldData* const format = FindFormat(&row, pointer);
    if (format != nullptr && HasCode(row.bank_countries, country)) return format;
  }
  return nullptr;
}

const BankCodeKind* FindBankCodeKind(std::string_view name) {
  const auto* const found = std::ranges::find(kBankCodeKinds, name, &BankCodeKind::name);
  return found == std::end(kBankCodeKinds) ? nullptr : found;
}

const std::string& AccountText(const types::v1::BankAccount& account, std::string_view pointer) {
  static const std::string kNone;
  const std::string_view name = pointer.substr(kAccountPrefix.size());
  if (name == kSwiftCodeField.name) return account.swift_code();
  for (const AccountField& field : kAccountTextFields) {
    if (field.name == name) return (account.*field.get)();
  }
  return kNone;
}

}  // namespace beneficiary::internal
