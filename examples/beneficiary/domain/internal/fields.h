#ifndef BENEFICIARY_DOMAIN_INTERNAL_FIELDS_H_
#define BENEFICIARY_DOMAIN_INTERNAL_FIELDS_H_

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "beneficiary/types/v1/types.pb.h"

// These tables list the text fields of the domain's messages. Normalising, validating, comparing and merging all loop
// over them, so a new text field needs one new line here.
namespace beneficiary::internal {

// The kind of a field decides how its values are normalised and which characters are expected in them.
enum class TextKind {
  kFreeText,    // The value keeps its spelling, in any script.
  kEmail,       // The value is cleaned as an identifier, but its domain may be in any script.
  kIdentifier,  // The value keeps its case and its separators, which may have a meaning.
  kNumber,      // The value is an identifier that loses its separators if only digits remain.
  kCode,        // The value is converted to upper case and loses its separators.
  kIban,        // The value is a code that may follow the word IBAN.
};

struct TextRule {
  TextKind kind;
  std::size_t length_max;  // The limit counts characters, as the column in BOS does.
  bool swift_x = false;    // Payments carry the text, in the SWIFT X character set.
};

constexpr TextRule SwiftText(std::size_t length_max) { return {TextKind::kFreeText, length_max, true}; }

template <class M>
struct TextField {
  std::string_view name;
  const std::string& (M::*get)() const;
  std::string* (M::*edit)();
  TextRule rule;
  std::string_view pointer = name;  // This JSON pointer is relative to the address, account or other parent.
};

#define BENEFICIARY_ACCESSORS(Message, field) &types::v1::Message::field, &types::v1::Message::mutable_##field
#define BENEFICIARY_FIELD(Message, field) #field, BENEFICIARY_ACCESSORS(Message, field)

using AddressField = TextField<types::v1::Address>;
inline constexpr auto kAddressFields = std::to_array<AddressField>({
    {BENEFICIARY_FIELD(Address, address_line_1), SwiftText(140)},
    {BENEFICIARY_FIELD(Address, street_name), SwiftText(70)},
    {BENEFICIARY_FIELD(Address, building_number), SwiftText(16)},
    {BENEFICIARY_FIELD(Address, floor), SwiftText(16)},
    {BENEFICIARY_FIELD(Address, apartment_office_number), SwiftText(16)},
    {BENEFICIARY_FIELD(Address, city), SwiftText(70)},
    {BENEFICIARY_FIELD(Address, state_region), SwiftText(70)},
    {BENEFICIARY_FIELD(Address, post_code), SwiftText(16)},
    {BENEFICIARY_FIELD(Address, country_code), {TextKind::kCode, 2}},
});

using RegulatoryField = TextField<types::v1::Regulatory>;
inline constexpr auto kRegulatoryFields = std::to_array<RegulatoryField>({
    {BENEFICIARY_FIELD(Regulatory, inn), {TextKind::kNumber, 12}},
    {BENEFICIARY_FIELD(Regulatory, kpp), {TextKind::kNumber, 9}},
    {BENEFICIARY_FIELD(Regulatory, kio), {TextKind::kNumber, 5}},
    {BENEFICIARY_FIELD(Regulatory, kbk), {TextKind::kNumber, 20}},
    {BENEFICIARY_FIELD(Regulatory, vo), {TextKind::kNumber, 8}},
    {BENEFICIARY_FIELD(Regulatory, russian_central_bank_account), {TextKind::kNumber, 34}},
});

using DetailsField = TextField<types::v1::Details>;
inline constexpr auto kDetailsTextFields = std::to_array<DetailsField>({
    {BENEFICIARY_FIELD(Details, name), SwiftText(140)},
    {BENEFICIARY_FIELD(Details, reference_information), {TextKind::kFreeText, 140}},
    {BENEFICIARY_FIELD(Details, reason_for_trade), {TextKind::kFreeText, 64}},
    {BENEFICIARY_FIELD(Details, purpose_code), {TextKind::kIdentifier, 16}},
});

using AccountField = TextField<types::v1::BankAccount>;
inline constexpr auto kAccountTextFields = std::to_array<AccountField>({
    {BENEFICIARY_FIELD(BankAccount, account_holder), SwiftText(140)},
    {BENEFICIARY_FIELD(BankAccount, currency), {TextKind::kCode, 3}},
    {BENEFICIARY_FIELD(BankAccount, iban), {TextKind::kIban, 34}},
    {BENEFICIARY_FIELD(BankAccount, account_number), {TextKind::kIdentifier, 34}},
    {BENEFICIARY_FIELD(BankAccount, bank_identifier), {TextKind::kIdentifier, 32}},
    {BENEFICIARY_FIELD(BankAccount, bank_identifier_type), {TextKind::kIdentifier, 16}},
    {BENEFICIARY_FIELD(BankAccount, correspondent_swift_code), {TextKind::kCode, 11}, "correspondent/swift_code"},
    {BENEFICIARY_FIELD(BankAccount, correspondent_account),
     {TextKind::kIdentifier, 34},
     "correspondent/account_number"},
    {BENEFICIARY_FIELD(BankAccount, daily_limit), {TextKind::kFreeText, 26}},
});

// The BIC is listed separately because, like the bank, it is stored in a row that accounts share in BOS.
inline constexpr AccountField kSwiftCodeField = {BENEFICIARY_FIELD(BankAccount, swift_code), {TextKind::kCode, 11}};

using BankField = TextField<types::v1::Bank>;
inline constexpr auto kBankFields = std::to_array<BankField>({
    {"bank.name", BENEFICIARY_ACCESSORS(Bank, name), SwiftText(140), "bank/name"},
    {"bank.country_code", BENEFICIARY_ACCESSORS(Bank, country_code), {TextKind::kCode, 2}, "bank/country_code"},
    {"bank.address_line_1", BENEFICIARY_ACCESSORS(Bank, address_line_1), SwiftText(140), "bank/address_line_1"},
});

#undef BENEFICIARY_FIELD
#undef BENEFICIARY_ACCESSORS

inline constexpr TextRule kAliasRule = {TextKind::kFreeText, 70};
inline constexpr TextRule kEmailRule = {TextKind::kEmail, 254};

// These return the names of the fields that differ, in the order of the tables.
std::vector<std::string> ChangedFields(const types::v1::Details& a, const types::v1::Details& b);
std::vector<std::string> ChangedFields(const types::v1::Address& a, const types::v1::Address& b);
std::vector<std::string> ChangedFields(const types::v1::Regulatory& a, const types::v1::Regulatory& b);
std::vector<std::string> ChangedFields(const types::v1::BankAccount& a, const types::v1::BankAccount& b);

}  // namespace beneficiary::internal

#endif  // BENEFICIARY_DOMAIN_INTERNAL_FIELDS_H_
