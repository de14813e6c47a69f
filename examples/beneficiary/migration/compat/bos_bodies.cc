#include "beneficiary/migration/compat/bos_bodies.h"

#include <boost/json.hpp>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "daybook/app/internal/json/canonical_json.h"
#include "daybook/app/internal/json/json_fields.h"
#include "daybook/app/internal/json/json_text.h"
#include "daybook/base/strings.h"

namespace beneficiary::compat {

namespace app = daybook::app;
namespace json = boost::json;
namespace types = ::beneficiary::types::v1;
using daybook::Violation;

namespace {

// Parses, and hands an object to `read`; anything else is a finding.
template <class Command, class Read>
Body<Command> ReadObject(std::string_view text, Read read) {
  Body<Command> body;
  std::optional<json::value> document = app::ParseJson(text, body.malformed);
  if (!document) return body;
  app::Fields fields(*document, "", body.malformed);
  read(fields, body);
  fields.RejectOthers();
  body.canonical = app::CanonicalJson(*document);
  return body;
}

std::optional<types::EntityType> ReadType(app::Fields& fields, std::string_view name) {
  const std::optional<std::string> word = fields.Text(name);
  if (!word) return std::nullopt;
  if (*word == "business") return types::ENTITY_TYPE_BUSINESS;
  if (*word == "personal") return types::ENTITY_TYPE_PERSONAL;
  fields.Malformed(name, "UNKNOWN_VALUE", "Expected \"business\" or \"personal\".");
  return std::nullopt;
}

void ReadAddress(const json::value& value, std::string pointer, std::vector<Violation>& malformed,
                 types::Address& address) {
  app::Fields fields(value, std::move(pointer), malformed);
  address.set_address_line_1(fields.Text("address_line_1").value_or(""));
  address.set_street_name(fields.Text("street_name").value_or(""));
  address.set_building_number(fields.Text("building_number").value_or(""));
  address.set_floor(fields.Text("floor").value_or(""));
  address.set_apartment_office_number(fields.Text("apartment_office_number").value_or(""));
  address.set_city(fields.Text("city").value_or(""));
  address.set_state_region(fields.Text("state_region").value_or(""));
  address.set_post_code(fields.Text("post_code").value_or(""));
  address.set_country_code(fields.Text("country_code").value_or(""));
  fields.RejectOthers();
}

void ReadRegulatory(const json::value& value, std::string pointer, std::vector<Violation>& malformed,
                    types::Regulatory& regulatory) {
  app::Fields fields(value, std::move(pointer), malformed);
  regulatory.set_inn(fields.Text("inn").value_or(""));
  regulatory.set_kpp(fields.Text("kpp").value_or(""));
  regulatory.set_kio(fields.Text("kio").value_or(""));
  regulatory.set_kbk(fields.Text("kbk").value_or(""));
  regulatory.set_vo(fields.Text("vo").value_or(""));
  regulatory.set_russian_central_bank_account(fields.Text("russian_central_bank_account").value_or(""));
  fields.RejectOthers();
}

// Sets a field of a patch if the document names it.
#define BENEFICIARY_PATCH_TEXT(fields, patch, name)                                  \
  do {                                                                               \
    if (auto text = (fields).PatchText(#name)) (patch).set_##name(*std::move(text)); \
  } while (false)

void ReadAddressPatch(const json::value& value, std::string pointer, std::vector<Violation>& malformed,
                      commands::v1::AddressPatch& patch) {
  app::Fields fields(value, std::move(pointer), malformed);
  BENEFICIARY_PATCH_TEXT(fields, patch, address_line_1);
  BENEFICIARY_PATCH_TEXT(fields, patch, street_name);
  BENEFICIARY_PATCH_TEXT(fields, patch, building_number);
  BENEFICIARY_PATCH_TEXT(fields, patch, floor);
  BENEFICIARY_PATCH_TEXT(fields, patch, apartment_office_number);
  BENEFICIARY_PATCH_TEXT(fields, patch, city);
  BENEFICIARY_PATCH_TEXT(fields, patch, state_region);
  BENEFICIARY_PATCH_TEXT(fields, patch, post_code);
  BENEFICIARY_PATCH_TEXT(fields, patch, country_code);
  fields.RejectOthers();
}

void ReadRegulatoryPatch(const json::value& value, std::string pointer, std::vector<Violation>& malformed,
                         commands::v1::RegulatoryPatch& patch) {
  app::Fields fields(value, std::move(pointer), malformed);
  BENEFICIARY_PATCH_TEXT(fields, patch, inn);
  BENEFICIARY_PATCH_TEXT(fields, patch, kpp);
  BENEFICIARY_PATCH_TEXT(fields, patch, kio);
  BENEFICIARY_PATCH_TEXT(fields, patch, kbk);
  BENEFICIARY_PATCH_TEXT(fields, patch, vo);
  BENEFICIARY_PATCH_TEXT(fields, patch, russian_central_bank_account);
  fields.RejectOthers();
}

// An account as BOS is told of it. Its banks have keys that nobody else knows, so that a bank is described instead.
void ReadAccountAtBos(app::Fields& fields, std::vector<Violation>& malformed, types::BankAccount& account) {
  account.set_account_holder(fields.Text("account_holder").value_or(""));
  account.set_currency(fields.Text("currency").value_or(""));
  account.set_iban(fields.Text("iban").value_or(""));
  account.set_account_number(fields.Text("account_number").value_or(""));
  account.set_bank_identifier(fields.Text("bank_identifier").value_or(""));
  account.set_bank_identifier_type(fields.Text("bank_identifier_type").value_or(""));
  account.set_correspondent_swift_code(fields.Text("correspondent_swift_code").value_or(""));
  account.set_correspondent_account(fields.Text("correspondent_account").value_or(""));
  account.set_is_default(fields.Bool("is_default").value_or(false));
  account.set_active(true);
  if (const json::value* bank = fields.ObjectOrNull("bank"); bank != nullptr && bank->is_object()) {
    app::Fields part(*bank, fields.PointerTo("bank"), malformed);
    account.set_swift_code(part.Text("swift_code").value_or(""));
    account.mutable_bank()->set_name(part.Text("name").value_or(""));
    account.mutable_bank()->set_country_code(part.Text("country_code").value_or(""));
    account.mutable_bank()->set_address_line_1(part.Text("address_line_1").value_or(""));
    part.RejectOthers();
  } else {
    fields.Malformed("bank", "REQUIRED",
                     "Each needs a bank with name, swift_code, country_code and address_line_1: only BOS knows a "
                     "bank_id.");
  }
}

// The accounts of a body, each handed to `add`.
template <class Add>
void ReadAccountsAtBos(app::Fields& fields, std::vector<Violation>& malformed, Add add) {
  for (const auto& [element, pointer] : fields.Elements("accounts")) {
    app::Fields account(*element, pointer, malformed);
    ReadAccountAtBos(account, malformed, *add());
    account.RejectOthers();
  }
}

void ReadOptionalParts(app::Fields& fields, std::vector<Violation>& malformed,
                       commands::v1::RegisterBeneficiary& command) {
  types::Details& details = *command.mutable_details();
  details.set_email_notification(fields.Bool("email_notification").value_or(false));
  details.set_reference_information(fields.Text("reference_information").value_or(""));
  details.set_reason_for_trade(fields.Text("reason_for_trade").value_or(""));
  details.set_purpose_code(fields.Text("purpose_code").value_or(""));
  if (const json::value* address = fields.ObjectOrNull("address"); address != nullptr && address->is_object()) {
    ReadAddress(*address, fields.PointerTo("address"), malformed, *command.mutable_address());
  }
  if (const json::value* part = fields.ObjectOrNull("regulatory"); part != nullptr && part->is_object()) {
    ReadRegulatory(*part, fields.PointerTo("regulatory"), malformed, *command.mutable_regulatory());
  }
  for (std::string& alias : fields.Texts("aliases").value_or(std::vector<std::string>())) {
    command.add_aliases(std::move(alias));
  }
}

}  // namespace

Body<commands::v1::RegisterBeneficiary> ReadRegisterAtBos(std::string_view text) {
  return ReadObject<commands::v1::RegisterBeneficiary>(text, [](app::Fields& fields, auto& body) {
    commands::v1::RegisterBeneficiary& command = body.command;
    types::Details& details = *command.mutable_details();
    const auto required = [&](std::string_view name) {
      std::optional<std::string> text = fields.Text(name);
      const bool is_missing = text ? text->empty() : !fields.Has(name) || fields.IsNull(name);
      if (is_missing) fields.Malformed(name, "REQUIRED", "This field is required.");
      return std::move(text).value_or("");
    };
    command.set_client_id(required("client_id"));
    details.set_name(required("name"));
    details.set_type(ReadType(fields, "account_type").value_or(types::ENTITY_TYPE_BUSINESS));
    ReadOptionalParts(fields, body.malformed, command);
    for (std::string& email : fields.Texts("emails").value_or(std::vector<std::string>())) {
      command.add_email_addresses(std::move(email));
    }
    ReadAccountsAtBos(fields, body.malformed, [&] { return command.add_bank_accounts(); });
    for (int i = 0; i < command.bank_accounts_size(); ++i) {
      types::BankAccount& account = *command.mutable_bank_accounts(i);
      if (account.account_holder().empty()) account.set_account_holder(details.name());
      account.set_is_default(i == 0);
    }
  });
}

Body<commands::v1::AmendBeneficiary> ReadAmendAtBos(std::string_view text) {
  return ReadObject<commands::v1::AmendBeneficiary>(text, [](app::Fields& fields, auto& body) {
    commands::v1::AmendBeneficiary& command = body.command;
    if (fields.Text("client_id")) {
      fields.Malformed("client_id", "NOT_HERE",
                       "Only BOS can give a beneficiary to another client: route this client's writes to BOS.");
    }
    if (auto name = fields.Text("name")) command.set_name(*std::move(name));
    if (const auto type = ReadType(fields, "account_type")) command.set_type(*type);
    if (const auto flag = fields.Bool("email_notification")) command.set_email_notification(*flag);
    BENEFICIARY_PATCH_TEXT(fields, command, reference_information);
    BENEFICIARY_PATCH_TEXT(fields, command, reason_for_trade);
    BENEFICIARY_PATCH_TEXT(fields, command, purpose_code);
    // For BOS, null is no change.
    if (const json::value* address = fields.ObjectOrNull("address"); address != nullptr && address->is_object()) {
      ReadAddressPatch(*address, fields.PointerTo("address"), body.malformed, *command.mutable_address());
    }
    if (const json::value* part = fields.ObjectOrNull("regulatory"); part != nullptr && part->is_object()) {
      ReadRegulatoryPatch(*part, fields.PointerTo("regulatory"), body.malformed, *command.mutable_regulatory());
    }
    if (auto emails = fields.Texts("emails")) {
      command.mutable_email_addresses()->mutable_email_addresses()->Add(emails->begin(), emails->end());
    }
    if (auto aliases = fields.Texts("aliases")) {
      command.mutable_aliases()->mutable_aliases()->Add(aliases->begin(), aliases->end());
    }
    ReadAccountsAtBos(fields, body.malformed, [&] { return command.add_new_bank_accounts(); });
  });
}

Body<commands::v1::RemoveBeneficiary> ReadRemoveAtBos(std::string_view text) {
  if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return {};
  return ReadObject<commands::v1::RemoveBeneficiary>(text, [](app::Fields&, auto&) {});
}

#undef BENEFICIARY_PATCH_TEXT

}  // namespace beneficiary::compat
