#include "beneficiary/migration/merge/field_merge.h"

#include <algorithm>

namespace beneficiary::internal {
namespace {

template <class M>
void MergeField(const TextField<M>& field, const M& base, const M& theirs, const TakesTheirs& takes_theirs, M& ours) {
  const std::string& before = (base.*field.get)();
  const std::string& value = (theirs.*field.get)();
  const std::string& mine = (ours.*field.get)();
  if (value == mine || value == before) return;
  if (mine == before || takes_theirs(field.name, value, mine)) *(ours.*field.edit)() = value;
}

template <class M, class Fields>
void MergeFields(const Fields& fields, const M& base, const M& theirs, const TakesTheirs& takes_theirs, M& ours) {
  for (const TextField<M>& field : fields) MergeField(field, base, theirs, takes_theirs, ours);
}

void MergeBank(const types::v1::BankAccount& base, const types::v1::BankAccount& theirs,
               const TakesTheirs& takes_theirs, types::v1::BankAccount& ours) {
  if (base.has_bank() != theirs.has_bank()) {
    ours.clear_bank();
    if (theirs.has_bank()) *ours.mutable_bank() = theirs.bank();
    return;
  }
  const auto differs = [&](const BankField& field) {
    return (base.bank().*field.get)() != (theirs.bank().*field.get)();
  };
  if (std::ranges::any_of(kBankFields, differs))
    MergeFields(kBankFields, base.bank(), theirs.bank(), takes_theirs, *ours.mutable_bank());
}

template <class M, class Fields>
std::string JoinTexts(const M& message, const Fields& fields) {
  std::string out;
  for (const TextField<M>& field : fields) {
    const std::string& text = (message.*field.get)();
    if (text.empty()) continue;
    if (!out.empty()) out.append(", ");
    out.append(text);
  }
  return out;
}

// "clear" for SCREENING_STATUS_CLEAR.
std::string LastWord(std::string_view name) {
  std::string out(name.substr(name.rfind('_') + 1));
  std::transform(out.begin(), out.end(), out.begin(), [](char c) { return static_cast<char>(c | 0x20); });
  return out == "unspecified" ? "" : out;
}

}  // namespace

bool OwnRowDiffers(const types::v1::BankAccount& a, const types::v1::BankAccount& b) {
  return a.is_default() != b.is_default() || a.active() != b.active() || a.legacy_id() != b.legacy_id() ||
         std::any_of(kAccountTextFields.begin(), kAccountTextFields.end(),
                     [&](const AccountField& field) { return (a.*field.get)() != (b.*field.get)(); });
}

void MergeChanged(const types::v1::Address& base, const types::v1::Address& theirs, const TakesTheirs& takes_theirs,
                  types::v1::Address& ours) {
  MergeFields(kAddressFields, base, theirs, takes_theirs, ours);
}

void MergeChanged(const types::v1::Regulatory& base, const types::v1::Regulatory& theirs,
                  const TakesTheirs& takes_theirs, types::v1::Regulatory& ours) {
  MergeFields(kRegulatoryFields, base, theirs, takes_theirs, ours);
}

void MergeChanged(const types::v1::BankAccount& base, const types::v1::BankAccount& theirs,
                  const TakesTheirs& takes_theirs, types::v1::BankAccount& ours) {
  MergeFields(kAccountTextFields, base, theirs, takes_theirs, ours);
  MergeField(kSwiftCodeField, base, theirs, takes_theirs, ours);
  MergeBank(base, theirs, takes_theirs, ours);
  if (theirs.is_default() != base.is_default()) ours.set_is_default(theirs.is_default());
  if (theirs.active() != base.active()) ours.set_active(theirs.active());
  if (theirs.legacy_id() != base.legacy_id()) ours.set_legacy_id(theirs.legacy_id());
}

std::string SummaryOf(const types::v1::Address& address) { return JoinTexts(address, kAddressFields); }
std::string SummaryOf(const types::v1::Regulatory& regulatory) { return JoinTexts(regulatory, kRegulatoryFields); }
std::string SummaryOf(const types::v1::BankAccount& account) { return JoinTexts(account, kAccountTextFields); }

std::string WordOf(types::v1::EntityType type) { return LastWord(types::v1::EntityType_Name(type)); }
std::string WordOf(types::v1::ScreeningStatus status) { return LastWord(types::v1::ScreeningStatus_Name(status)); }

}  // namespace beneficiary::internal
