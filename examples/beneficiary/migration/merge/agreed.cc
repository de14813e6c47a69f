#include "beneficiary/migration/merge/agreed.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "beneficiary/domain/internal/lists.h"
#include "beneficiary/migration/merge/changes_here.h"
#include "beneficiary/migration/merge/field_merge.h"
#include "beneficiary/migration/merge/write_notes.h"

namespace beneficiary::internal {

namespace {

using state::v1::BeneficiaryState;
using types::v1::BankAccount;
using types::v1::BosImage;

constexpr std::string_view kAccountPart = "account ";  // and its key at BOS, or its id here

// What BOS was told when the stream was at `revision`.
class Told {
 public:
  Told(const BeneficiaryState& state, std::int64_t revision) : state_(state), revision_(revision) {}

  template <class Value>
  Value Of(std::string_view field, const Value& theirs, const Value& ours, const Value& neither) const {
    switch (HadAt(state_, revision_, field, WordOf(theirs), WordOf(ours))) {
      case Had::kTheirs:
        return theirs;
      case Had::kOurs:
        return ours;
      case Had::kNeither:
        break;
    }
    return neither;
  }

  template <class M, class Fields, class PointerOf>
  void Texts(const Fields& fields, const M& theirs, const M& ours, PointerOf pointer_of, M& out) const {
    static const std::string neither(1, '\x01');
    for (const TextField<M>& field : fields) {
      *(out.*field.edit)() = Of(pointer_of(field.name), (theirs.*field.get)(), (ours.*field.get)(), neither);
    }
  }

 private:
  const BeneficiaryState& state_;
  const std::int64_t revision_;
};

// Sets the part if it is one of the beneficiary's own row.
void TellRow(const Told& told, std::string_view part, const BosImage& theirs, const BeneficiaryState& ours,
             BosImage& out) {
  const types::v1::Details& at_bos = theirs.details();
  const types::v1::Details& here = ours.details();
  types::v1::Details& details = *out.mutable_details();
  for (const DetailsField& field : kDetailsTextFields) {
    if (field.name == part) told.Texts(std::array{field}, at_bos, here, Below(""), details);
  }
  if (part == "type") {
    details.set_type(told.Of("/type", at_bos.type(), here.type(), types::v1::ENTITY_TYPE_UNSPECIFIED));
  } else if (part == "email_notification") {
    details.set_email_notification(
        told.Of("/email_notification", at_bos.email_notification(), here.email_notification(), false));
  } else if (part == "client_id") {
    out.set_client_id(ours.client_id());  // only BOS changes it
  } else if (part == "active") {
    out.set_active(told.Of("/active", theirs.active(), ours.active(), false));
  } else if (part == "deleted") {
    out.set_deleted(told.Of("/deleted", theirs.deleted(), ours.removed(), false));
  } else if (part == "screening_status") {
    out.set_screening_status(told.Of("/screening/status", theirs.screening_status(), ours.screening().status(),
                                     types::v1::SCREENING_STATUS_UNSPECIFIED));
  }
}

// If the list has changed here since, `out` stays the last image. It gets the rows that BOS was told and has removed.
template <class Rows>
void TellList(const BeneficiaryState& state, std::int64_t revision, std::string_view field, const Rows& theirs,
              const Rows& ours, Rows& out) {
  if (HadAt(state, revision, field, TextsOf(theirs), TextsOf(ours)) == Had::kOurs) {
    out = ours;
    return;
  }
  for (auto row = PlaceOf(ours, ""); row != ours.end(); ++row) {
    if (!HadRowFromHere(state, revision, field, TextOf(*row))) continue;
    const auto is_same = [&](const auto& other) { return TextOf(other) == TextOf(*row); };
    if (std::none_of(theirs.begin(), theirs.end(), is_same)) *out.Add() = *row;
  }
}

void TellAddress(const Told& told, const BosImage& theirs, const BeneficiaryState& ours, BosImage& out) {
  out.clear_address();
  if (!told.Of("/address", theirs.has_address(), ours.has_address(), true)) return;
  told.Texts(kAddressFields, theirs.address(), ours.address(), Below("/address"), *out.mutable_address());
}

void TellRegulatory(const Told& told, const BosImage& theirs, const BeneficiaryState& ours, BosImage& out) {
  out.clear_regulatory();
  if (!told.Of("/regulatory", theirs.has_regulatory(), ours.has_regulatory(), true)) return;
  told.Texts(kRegulatoryFields, theirs.regulatory(), ours.regulatory(), Below("/regulatory"),
             *out.mutable_regulatory());
}

// nullptr: none of them has this key.
template <class Accounts>
auto* FindByKey(Accounts& accounts, std::string_view key) {
  const auto found = std::find_if(accounts.begin(), accounts.end(), [&](const BankAccount& account) {
    return account.id() == key || (!account.legacy_id().empty() && account.legacy_id() == key);
  });
  return found == accounts.end() ? nullptr : &*found;
}

void TellAccount(const Told& told, std::string_view key, const BosImage& theirs, const BeneficiaryState& ours,
                 BosImage& out) {
  const BankAccount none;
  const BankAccount* const at_bos = FindByKey(theirs.bank_accounts(), key);
  const BankAccount* const here = FindByKey(ours.bank_accounts(), at_bos != nullptr ? at_bos->id() : key);
  if (at_bos == nullptr && here == nullptr) return;
  const BankAccount& a = at_bos != nullptr ? *at_bos : none;
  const BankAccount& b = here != nullptr ? *here : none;
  BankAccount account;
  account.set_id(at_bos != nullptr ? a.id() : b.id());
  account.set_legacy_id(here != nullptr ? b.legacy_id() : a.legacy_id());
  const auto pointer_of = [&](std::string_view name) { return AccountPointer(account.id(), name); };
  told.Texts(kAccountTextFields, a, b, pointer_of, account);
  told.Texts(std::array{kSwiftCodeField}, a, b, pointer_of, account);
  told.Texts(kBankFields, a.bank(), b.bank(), pointer_of, *account.mutable_bank());
  account.set_is_default(told.Of(pointer_of("default"), a.is_default(), b.is_default(), false));
  account.set_active(told.Of(pointer_of("active"), a.active(), b.active(), false));
  BankAccount* const before = FindByKey(*out.mutable_bank_accounts(), account.id());
  (before != nullptr ? *before : *out.add_bank_accounts()) = account;
}

void TellPart(std::int64_t revision, std::string_view part, const BosImage& theirs, const BeneficiaryState& ours,
              BosImage& out) {
  const Told told(ours, revision);
  if (part == "address") {
    TellAddress(told, theirs, ours, out);
  } else if (part == "regulatory") {
    TellRegulatory(told, theirs, ours, out);
  } else if (part == "aliases") {
    TellList(ours, revision, "/aliases", theirs.aliases(), ours.aliases(), *out.mutable_aliases());
  } else if (part == "emails") {
    TellList(ours, revision, "/email_addresses", theirs.emails(), ours.emails(), *out.mutable_emails());
  } else if (part.starts_with(kAccountPart)) {
    TellAccount(told, part.substr(kAccountPart.size()), theirs, ours, out);
  } else {
    TellRow(told, part, theirs, ours, out);
  }
}

// All parts but the accounts.
void TellCreation(std::int64_t revision, const BosImage& theirs, const BeneficiaryState& ours, BosImage& out) {
  for (const DetailsField& field : kDetailsTextFields) TellPart(revision, field.name, theirs, ours, out);
  for (const std::string_view part : {"type", "email_notification", "client_id", "active", "deleted",
                                      "screening_status", "address", "regulatory", "aliases", "emails"}) {
    TellPart(revision, part, theirs, ours, out);
  }
}

// The accounts that were added here, and that BOS has for the first time.
void TellNewAccounts(std::int64_t revision, const BosImage& theirs, const BeneficiaryState& ours, BosImage& out) {
  for (auto here = PlaceOf(ours.bank_accounts(), ""); here != ours.bank_accounts().end(); ++here) {
    if (FindByKey(theirs.bank_accounts(), here->id()) == nullptr) continue;
    if (FindByKey(out.bank_accounts(), here->id()) != nullptr) continue;
    TellAccount(Told(ours, revision), here->id(), theirs, ours, out);
  }
}

template <class Rows>
void LeaveOut(const Rows& skipped, Rows& rows) {
  for (const auto& row : skipped) {
    RemoveRow(rows, row.legacy_id(), [&](const auto& other) { return other.legacy_id() == row.legacy_id(); });
  }
}

}  // namespace

BosImage AgreedOn(const BeneficiaryState& ours, const BosImage& theirs, std::optional<std::int64_t> told) {
  BosImage out = ours.bos_image();
  if (const std::optional<BosImage> skipped = SkippedRows(ours)) {
    LeaveOut(skipped->aliases(), *out.mutable_aliases());
    LeaveOut(skipped->emails(), *out.mutable_emails());
    LeaveOut(skipped->bank_accounts(), *out.mutable_bank_accounts());
  }
  if (theirs.written_revision() <= ours.bos_image().written_revision()) return out;
  if (!ours.has_bos_image()) TellCreation(told.value_or(0), theirs, ours, out);
  if (told) {
    for (const std::string& part : theirs.written_parts()) {
      if (ours.has_bos_image() || part.starts_with(kAccountPart)) TellPart(*told, part, theirs, ours, out);
    }
  }
  TellNewAccounts(told.value_or(0), theirs, ours, out);
  return out;
}

}  // namespace beneficiary::internal
