#include "beneficiary/migration/merge/bos_image.h"

#include <google/protobuf/message.h>

#include <algorithm>
#include <array>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "beneficiary/domain/internal/fields.h"
#include "beneficiary/domain/internal/lists.h"
#include "beneficiary/migration/merge/hash.h"
#include "beneficiary/migration/merge/write_notes.h"

namespace beneficiary {

using types::v1::BankAccount;
using types::v1::BosImage;

namespace {

constexpr std::string_view kAccountPrefix = "account ";  // and its key at BOS, or its id here

constexpr auto kDetailsAtBos = std::to_array<std::string_view>(
    {"name", "type", "email_notification", "reference_information", "reason_for_trade", "purpose_code"});

// Write-back compares these parts as a whole, so it would stall at a field that BOS lacks.
static_assert(internal::kAddressFields.size() == 9 && internal::kRegulatoryFields.size() == 6 &&
                  internal::kAccountTextFields.size() == 9 && internal::kBankFields.size() == 3,
              "Give BOS a column for the new field, and capture it (migration/README.md). Then update these counts.");

void TakeAccount(std::string_view key, const BosImage& other, BosImage& image) {
  const auto is_it = [key](const BankAccount& account) { return account.legacy_id() == key || account.id() == key; };
  auto& accounts = *image.mutable_bank_accounts();
  accounts.erase(std::remove_if(accounts.begin(), accounts.end(), is_it), accounts.end());
  const auto taken = std::find_if(other.bank_accounts().begin(), other.bank_accounts().end(), is_it);
  if (taken != other.bank_accounts().end()) *accounts.Add() = *taken;
}

// False: there is no such field.
bool SwapField(const std::string& name, google::protobuf::Message& a, google::protobuf::Message& b) {
  const google::protobuf::FieldDescriptor* const field = a.GetDescriptor()->FindFieldByName(name);
  if (field != nullptr) a.GetReflection()->SwapFields(&a, &b, {field});
  return field != nullptr;
}

}  // namespace

bool IsDetailAtBos(std::string_view field) { return std::ranges::contains(kDetailsAtBos, field); }

BosImage ImageForBos(const state::v1::BeneficiaryState& state) {
  BosImage image = state.bos_image();
  image.set_client_id(state.client_id());
  image.set_updated_at_us(state.updated_at_us());
  types::v1::Details details = state.details();
  for (const std::string_view field : kDetailsAtBos) SwapField(std::string(field), *image.mutable_details(), details);
  image.set_active(state.active());
  image.set_deleted(state.removed());
  image.set_screening_status(state.screening().status());
  image.clear_address();
  if (state.has_address()) *image.mutable_address() = state.address();
  *image.mutable_aliases() = state.aliases();
  *image.mutable_emails() = state.emails();
  *image.mutable_bank_accounts() = state.bank_accounts();
  image.clear_regulatory();
  if (state.has_regulatory()) *image.mutable_regulatory() = state.regulatory();
  if (const std::optional<BosImage> skipped = internal::SkippedRows(state)) {
    for (const auto& row : skipped->aliases()) internal::InsertInOrder(*image.mutable_aliases(), row);
    for (const auto& row : skipped->emails()) internal::InsertInOrder(*image.mutable_emails(), row);
    for (const auto& row : skipped->bank_accounts()) internal::InsertInOrder(*image.mutable_bank_accounts(), row);
  }
  return image;
}

std::int64_t RevisionForBos(const state::v1::BeneficiaryState& state, std::int64_t revision,
                            std::int64_t revision_at_bos) {
  constexpr std::int64_t kCounterMax = std::numeric_limits<std::int64_t>::max() / internal::kTagRange - 1;
  const std::int64_t counter = std::max(revision, revision_at_bos / internal::kTagRange + 1);
  return std::min(counter, kCounterMax) * internal::kTagRange + internal::LastTag(state);
}

bool HasWrite(const state::v1::BeneficiaryState& state, std::int64_t revision, std::int64_t revision_at_bos) {
  return internal::RevisionOfWrite(state, revision_at_bos, revision).has_value();
}

void TakeParts(const google::protobuf::RepeatedPtrField<std::string>& parts, BosImage other, BosImage& image) {
  for (const std::string& part : parts) {
    if (part.starts_with(kAccountPrefix)) {
      TakeAccount(std::string_view(part).substr(kAccountPrefix.size()), other, image);
    } else if (!SwapField(part, image, other)) {
      SwapField(part, *image.mutable_details(), *other.mutable_details());
    }
  }
}

std::string MarkOf(const google::protobuf::RepeatedPtrField<std::string>& parts,
                   const state::v1::BeneficiaryState& state) {
  BosImage image = ImageForBos(state);
  image.clear_updated_at_us();
  image.clear_written_revision();
  image.clear_written_rows();
  image.clear_written_parts();
  if (!parts.empty()) {
    BosImage only;
    TakeParts(parts, std::move(image), only);
    image = std::move(only);
  }
  return std::to_string(internal::HashOf(state.id() + image.SerializeAsString()));
}

}  // namespace beneficiary
