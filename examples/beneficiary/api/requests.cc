#include "beneficiary/api/requests.h"

#include <google/protobuf/util/field_mask_util.h>
#include <google/protobuf/util/time_util.h>

#include <expected>
#include <utility>

#include "beneficiary/domain/identity.h"
#include "beneficiary/domain/typed_text.h"
#include "beneficiary/read_models/directory.h"
#include "daybook/base/uuid_source.h"
#include "daybook/codec/copy_fields.h"

namespace beneficiary {
namespace {

using daybook::Violation;
using daybook::codec::CopyFields;  // copies the fields that have the same name in both messages
using google::protobuf::util::TimeUtil;

// Returns whether the request's update mask has this path, or a path that contains it.
bool Updates(const auto& request, const char* path) {
  return google::protobuf::util::FieldMaskUtil::IsPathInFieldMask(path, request.update_mask());
}

void FillNewAccount(const api::v1::BankAccount& from, types::v1::BankAccount& to) {
  CopyFields(from, to);
  to.set_correspondent_swift_code(from.correspondent().swift_code());
  to.set_correspondent_account(from.correspondent().account_number());
  to.set_is_default(from.default_());
}

}  // namespace

commands::v1::RegisterBeneficiary ToRegisterBeneficiary(const api::v1::CreateBeneficiaryRequest& request) {
  const api::v1::Beneficiary& from = request.beneficiary();
  commands::v1::RegisterBeneficiary to;
  to.set_client_id(request.client_id());
  CopyFields(from, *to.mutable_details());
  if (from.has_address()) CopyFields(from.address(), *to.mutable_address());
  if (from.has_regulatory()) CopyFields(from.regulatory(), *to.mutable_regulatory());
  *to.mutable_aliases() = from.aliases();
  *to.mutable_email_addresses() = from.email_addresses();
  for (const api::v1::BankAccount& account : from.bank_accounts()) FillNewAccount(account, *to.add_bank_accounts());
  return to;
}

// The mask comes from the caller over gRPC, and from the members of the body over REST.
commands::v1::AmendBeneficiary ToAmendBeneficiary(const api::v1::UpdateBeneficiaryRequest& request) {
  const api::v1::Beneficiary& from = request.beneficiary();
  commands::v1::AmendBeneficiary to;
  CopyFields(from, request.update_mask(), to);
  if (Updates(request, "address") && !from.has_address()) to.mutable_address()->set_remove(true);
  if (Updates(request, "regulatory") && !from.has_regulatory()) to.mutable_regulatory()->set_remove(true);
  if (Updates(request, "email_addresses"))
    *to.mutable_email_addresses()->mutable_email_addresses() = from.email_addresses();
  return to;
}

commands::v1::AddBankAccount ToAddBankAccount(const api::v1::CreateBankAccountRequest& request) {
  commands::v1::AddBankAccount to;
  FillNewAccount(request.bank_account(), *to.mutable_bank_account());
  return to;
}

daybook::CommandOr<commands::v1::AmendBankAccount> ToAmendBankAccount(
    const api::v1::UpdateBankAccountRequest& request) {
  const api::v1::BankAccount& from = request.bank_account();
  commands::v1::AmendBankAccount to;
  to.set_account_id(request.account_id());
  CopyFields(from, request.update_mask(), to);
  if (Updates(request, "bank.name")) to.set_bank_name(from.bank().name());
  if (Updates(request, "bank.country_code")) to.set_bank_country_code(from.bank().country_code());
  if (Updates(request, "bank.address_line_1")) to.set_bank_address_line_1(from.bank().address_line_1());
  const api::v1::Correspondent& via = from.correspondent();
  if (Updates(request, "correspondent.swift_code")) to.set_correspondent_swift_code(via.swift_code());
  if (Updates(request, "correspondent.account_number")) to.set_correspondent_account(via.account_number());
  if (!Updates(request, "status")) return to;
  if (from.status() != api::v1::STATUS_ACTIVE && from.status() != api::v1::STATUS_INACTIVE) {
    return std::unexpected(Violation{"/status", "UNKNOWN_VALUE", "Expected active or inactive."});
  }
  to.set_active(from.status() == api::v1::STATUS_ACTIVE);
  return to;
}

daybook::CommandOr<commands::v1::RecordScreeningResult> ToRecordScreeningResult(
    const api::v1::RecordScreeningResultRequest& request) {
  commands::v1::RecordScreeningResult to;
  CopyFields(request, to);
  to.set_manual(true);
  if (to.status() == types::v1::SCREENING_STATUS_UNSPECIFIED) {
    return std::unexpected(Violation{"/status", "REQUIRED", "Expected clear, blocked or pending."});
  }
  if (request.has_checked_at()) to.set_checked_at_us(TimeUtil::TimestampToMicroseconds(request.checked_at()));
  return to;
}

std::string NewBankAccountId(const daybook::CommandId& command_id) {
  return daybook::NameBasedUuid(kNamespace, CreatedBankAccountName(command_id, 0)).ToString();
}

// The names are fields of the row, which has its codes in the same normal form.
daybook::ListFilters ToListFilters(const api::v1::ListBeneficiariesRequest& request) {
  daybook::ListFilters filters;
  const auto add = [&](const char* name, std::string value) {
    if (!value.empty()) filters.emplace_back(name, std::move(value));
  };
  if (request.status() == api::v1::STATUS_UNSPECIFIED) {
    filters.emplace_back("status.ne", "STATUS_DELETED");
  } else {
    filters.emplace_back("status", api::v1::Status_Name(request.status()));
  }
  add("instance", request.instance());
  add("currencies", NormaliseCode(request.currency()));
  add("bank_countries", ListedCountry(request.bank_country()));
  add("ibans", NormaliseIban(request.iban()));
  add("q", JoinedName(request.query()));  // the word index finds the candidates, and the prefix decides
  add("names.prefix", request.query());
  return filters;
}

daybook::ListFilters ToReviewFilters(const api::v1::ListScreeningReviewsRequest& /*request*/) {
  return {{"queue", Directory::kReviewQueue}};
}

}  // namespace beneficiary
