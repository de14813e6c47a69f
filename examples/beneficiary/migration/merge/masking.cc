#include "beneficiary/migration/merge/masking.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "beneficiary/migration/merge/bos_image.h"
#include "daybook/v1/options.pb.h"

namespace beneficiary::internal {

namespace {

bool IsMaskedAccount(const types::v1::BankAccount& account) {
  return account.account_holder() == kMask && account.account_number() == kMask && account.iban().empty();
}

// A client can rename a beneficiary, and that alone must not erase its history. Rows may have been added since.
bool IsMasked(const types::v1::BosImage& image) {
  const auto& accounts = image.bank_accounts();
  return image.details().name() == kMask &&
         (accounts.empty() || std::any_of(accounts.begin(), accounts.end(), IsMaskedAccount));
}

bool IsWhollyMasked(const types::v1::BosImage& image) {
  const auto is_masked_email = [](const types::v1::Email& row) { return row.email() == kMask; };
  return image.details().reference_information().empty() && image.aliases().empty() &&
         (!image.has_address() || image.address().street_name() == kMask) &&
         std::all_of(image.emails().begin(), image.emails().end(), is_masked_email) &&
         std::all_of(image.bank_accounts().begin(), image.bank_accounts().end(), IsMaskedAccount);
}

// BOS cannot mask the personal fields that it lacks.
void ClearPersonalOnlyHere(types::v1::Details& details) {
  const google::protobuf::Descriptor& type = *types::v1::Details::descriptor();
  for (int i = 0; i < type.field_count(); ++i) {
    const google::protobuf::FieldDescriptor* const field = type.field(i);
    if (field->options().GetExtension(daybook::v1::personal) && !IsDetailAtBos(field->name())) {
      types::v1::Details::GetReflection()->ClearField(&details, field);
    }
  }
}

}  // namespace

// BOS's transaction may arrive in parts, and BOS may mask again what was added since.
bool IsNewlyMasked(const Beneficiary::State& s, const types::v1::BosImage& image) {
  return IsMasked(image) && (!s.masked() || (IsWhollyMasked(image) && !IsWhollyMasked(s.bos_image())));
}

types::v1::BosImage BaseForMasking(const Beneficiary::State& s, types::v1::BosImage base) {
  google::protobuf::RepeatedPtrField<std::string> parts;
  for (const char* const part : {"name", "reference_information", "address", "aliases", "emails", "bank_accounts"}) {
    parts.Add(part);
  }
  TakeParts(parts, ImageForBos(s), base);
  return base;
}

events::v1::BeneficiaryMasked MaskedAfter(Beneficiary::State s, const std::vector<Beneficiary::Event>& events) {
  for (const Beneficiary::Event& event : events) std::visit([&s](const auto& e) { Beneficiary::Evolve(s, e); }, event);
  s.set_masked(true);
  s.clear_bos_image();
  ClearPersonalOnlyHere(*s.mutable_details());
  // Hashes of earlier values are personal data, too.
  if (s.has_write_notes()) s.mutable_write_notes()->clear_removed_rows();
  for (state::v1::ChangeHere& change : *s.mutable_changes_here()) {
    if (change.field() == "/active" || change.field() == "/deleted" || change.field() == "/screening/status") continue;
    change.clear_before_hash();
    change.clear_rows_from_here();
  }
  events::v1::BeneficiaryMasked masked;
  *masked.mutable_state() = std::move(s);
  return masked;
}

}  // namespace beneficiary::internal
