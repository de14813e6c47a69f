#include "beneficiary/read_models/directory.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "beneficiary/domain/checks.h"
#include "beneficiary/domain/typed_text.h"
#include "beneficiary/domain/validation.h"
#include "beneficiary/read_models/swift_text.h"
#include "daybook/codec/copy_fields.h"
#include "daybook/core/key.h"

namespace beneficiary {
namespace {

using daybook::Key;
using daybook::codec::CopyFields;
using state::v1::BeneficiaryState;

// A captured time can be outside the years that RFC 3339 has. It becomes the nearest time inside them.
google::protobuf::Timestamp TimestampOf(std::int64_t micros) {
  return google::protobuf::util::TimeUtil::MicrosecondsToTimestamp(std::clamp(micros, kFirstTime, kLastTime));
}

api::v1::Status StatusOf(const BeneficiaryState& state) {
  if (state.removed()) return api::v1::STATUS_DELETED;
  return state.active() ? api::v1::STATUS_ACTIVE : api::v1::STATUS_INACTIVE;
}

void FillAccount(const types::v1::BankAccount& from, api::v1::BankAccount& to) {
  to.mutable_bank();  // the API always has one
  CopyFields(from, to);
  if (!from.correspondent_swift_code().empty() || !from.correspondent_account().empty()) {
    to.mutable_correspondent()->set_swift_code(from.correspondent_swift_code());
    to.mutable_correspondent()->set_account_number(from.correspondent_account());
  }
  to.set_default_(from.is_default());
  to.set_status(from.active() ? api::v1::STATUS_ACTIVE : api::v1::STATUS_INACTIVE);
}

void FillResource(const BeneficiaryState& from, daybook::Revision revision, api::v1::Beneficiary& to) {
  to.set_id(from.id());
  to.set_client_id(from.client_id());
  to.set_version(revision.value());
  to.set_status(StatusOf(from));
  CopyFields(from.details(), to);
  for (const types::v1::Alias& alias : from.aliases()) to.add_aliases(alias.alias());
  for (const types::v1::Email& email : from.emails()) to.add_email_addresses(email.email());
  if (from.has_address()) CopyFields(from.address(), *to.mutable_address());
  for (const types::v1::BankAccount& account : from.bank_accounts()) FillAccount(account, *to.add_bank_accounts());
  if (from.has_regulatory()) CopyFields(from.regulatory(), *to.mutable_regulatory());
  CopyFields(from.origin(), *to.mutable_origin());
  *to.mutable_created_at() = TimestampOf(from.created_at_us());
  *to.mutable_updated_at() = TimestampOf(from.updated_at_us());

  api::v1::Screening& screening = *to.mutable_screening();
  CopyFields(from.screening(), screening);
  if (screening.status() == api::v1::SCREENING_STATUS_UNSPECIFIED)
    screening.set_status(api::v1::SCREENING_STATUS_PENDING);
  if (from.screening().has_checked_at_us())
    *screening.mutable_checked_at() = TimestampOf(from.screening().checked_at_us());
}

rows::v1::Detail DetailOf(const BeneficiaryState& state, daybook::Revision revision) {
  rows::v1::Detail row;
  row.set_id(state.id());
  row.set_client_id(state.client_id());
  row.set_version(revision.value());
  for (const daybook::Violation& violation : Validate(state, ToSwiftX)) {
    api::v1::Violation& warning = *row.mutable_validation()->add_warnings();
    warning.set_pointer(violation.pointer);
    warning.set_code(violation.code);
    warning.set_detail(violation.detail);
  }
  FillResource(state, revision, *row.mutable_beneficiary());
  return row;
}

rows::v1::Review ReviewOf(const rows::v1::Detail& detail) {
  rows::v1::Review row;
  CopyFields(detail, row);
  row.set_queue(Directory::kReviewQueue);
  return row;
}

rows::v1::Listed ListedOf(api::v1::Beneficiary resource) {
  rows::v1::Listed row;
  row.set_id(resource.id());
  row.set_client_id(resource.client_id());
  row.set_version(resource.version());
  row.set_status(resource.status());
  row.set_instance(resource.origin().instance().empty() ? "daybook" : resource.origin().instance());
  for (const api::v1::BankAccount& account : resource.bank_accounts()) {
    row.add_currencies(NormaliseCode(account.currency()));
    row.add_bank_countries(ListedCountry(account.bank().country_code()));
    if (account.status() == api::v1::STATUS_ACTIVE && !account.iban().empty())
      row.add_ibans(NormaliseIban(account.iban()));
  }
  row.add_names(resource.name());
  row.mutable_names()->MergeFrom(resource.aliases());
  for (const std::string& name : row.names()) row.add_joined_names(JoinedName(name));
  *row.mutable_beneficiary() = std::move(resource);
  return row;
}

}  // namespace

void Directory::On(const daybook::projection::Folded<BeneficiaryState>& folded, daybook::ViewWriter& out) {
  const BeneficiaryState& state = folded.state;
  const std::string_view id = folded.stream.key();
  const bool has_rows = state.lifecycle() == BeneficiaryState::LIFECYCLE_REGISTERED;

  rows::v1::Memo before;
  if (!before.ParseFromString(folded.memo)) return out.Fail("the memo is damaged");
  rows::v1::Memo now;
  if (has_rows) now.set_client_id(state.client_id());
  now.set_needs_review(has_rows && !state.removed() && !state.screening().review().empty());
  folded.memo = now.SerializeAsString();

  const bool stays = has_rows && before.client_id() == now.client_id();
  if (before.has_client_id() && !stays) out.Delete(Key(before.client_id(), id));
  if (before.needs_review() && !now.needs_review()) out.Delete(Key("", kReviewQueue, id));
  if (!has_rows) return out.Delete(Key(id));

  // [rows]
  rows::v1::Detail detail = DetailOf(state, folded.revision);
  out.Put(Key(id), detail);
  if (now.needs_review()) out.Put(Key("", kReviewQueue, id), ReviewOf(detail));
  out.Put(Key(state.client_id(), id), ListedOf(std::move(*detail.mutable_beneficiary())));
  // [rows]
}

void Directory::Trim(BeneficiaryState& state) {
  state.clear_bos_image();
  state.clear_changes_here();
  state.clear_write_notes();
  state.clear_screened_revision();
}

std::string JoinedName(std::string_view name) {
  std::string joined = CleanIdentifier(name);
  std::erase_if(joined, [](char c) { return c == ' ' || (c >= '\t' && c <= '\r'); });
  return joined;
}

std::string ListedCountry(std::string_view typed) {
  std::string code = NormaliseCode(typed);
  if (code == "UK") return "GB";
  return code == "EL" ? "GR" : code;
}

}  // namespace beneficiary
