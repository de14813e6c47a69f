#include "beneficiary/domain/internal/fields.h"

namespace beneficiary::internal {

namespace {

template <class M, class Fields>
void AppendChanged(const M& a, const M& b, const Fields& fields, std::vector<std::string>& out) {
  for (const TextField<M>& field : fields) {
    if ((a.*field.get)() != (b.*field.get)()) out.emplace_back(field.name);
  }
}

}  // namespace

std::vector<std::string> ChangedFields(const types::v1::Details& a, const types::v1::Details& b) {
  std::vector<std::string> out;
  AppendChanged(a, b, kDetailsTextFields, out);
  if (a.type() != b.type()) out.emplace_back("type");
  if (a.email_notification() != b.email_notification()) out.emplace_back("email_notification");
  return out;
}

std::vector<std::string> ChangedFields(const types::v1::Address& a, const types::v1::Address& b) {
  std::vector<std::string> out;
  AppendChanged(a, b, kAddressFields, out);
  return out;
}

std::vector<std::string> ChangedFields(const types::v1::Regulatory& a, const types::v1::Regulatory& b) {
  std::vector<std::string> out;
  AppendChanged(a, b, kRegulatoryFields, out);
  return out;
}

std::vector<std::string> ChangedFields(const types::v1::BankAccount& a, const types::v1::BankAccount& b) {
  std::vector<std::string> out;
  AppendChanged(a, b, kAccountTextFields, out);
  AppendChanged(a, b, std::array{kSwiftCodeField}, out);
  AppendChanged(a.bank(), b.bank(), kBankFields, out);
  if (a.has_bank() != b.has_bank()) out.emplace_back("bank");
  if (a.is_default() != b.is_default()) out.emplace_back("is_default");
  if (a.active() != b.active()) out.emplace_back("active");
  if (a.legacy_id() != b.legacy_id()) out.emplace_back("legacy_id");
  return out;
}

}  // namespace beneficiary::internal
