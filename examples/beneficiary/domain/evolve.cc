// How events change the state. Every overload is total: it takes any event in any state.
#include <string>
#include <utility>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/internal/changes_here.h"
#include "beneficiary/domain/internal/lists.h"
#include "beneficiary/domain/internal/masking.h"
#include "beneficiary/domain/internal/write_notes.h"

namespace beneficiary {

using State = Beneficiary::State;

namespace {

// Notes the command of an event. nullptr: BOS has made the change.
template <class E>
const types::v1::ChangedHere* NoteHere(const E& e, State& s) {
  if (!e.has_here()) return nullptr;
  internal::NoteCommand(e.here(), s);
  return &e.here();
}

}  // namespace

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryRegistered& e) {
  s.Clear();
  s.set_lifecycle(State::LIFECYCLE_REGISTERED);
  s.set_id(e.id());
  s.set_client_id(e.client_id());
  *s.mutable_details() = e.details();
  if (e.has_address()) *s.mutable_address() = e.address();
  *s.mutable_aliases() = e.aliases();
  *s.mutable_emails() = e.emails();
  *s.mutable_bank_accounts() = e.bank_accounts();
  if (e.has_regulatory()) *s.mutable_regulatory() = e.regulatory();
  *s.mutable_screening() = e.screening();
  s.set_active(e.active());
  s.set_removed(e.removed());
  *s.mutable_origin() = e.origin();
  s.set_created_at_us(e.created_at_us());
  s.set_updated_at_us(e.updated_at_us());
  if (e.origin().system() != "daybook") return;
  types::v1::ChangedHere creation;
  creation.set_at_us(e.created_at_us());
  creation.set_tagged(true);
  internal::NoteCommand(creation, s);
}

void Beneficiary::Evolve(State& s, const events::v1::DetailsAmended& e) {
  internal::NoteChanges(e.details(), NoteHere(e, s), s);
  *s.mutable_details() = e.details();
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::MovedToClient& e) {
  s.set_client_id(e.client_id());
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::AddressChanged& e) {
  internal::NoteChanges(e.has_address() ? &e.address() : nullptr, NoteHere(e, s), s);
  if (e.has_address()) {
    *s.mutable_address() = e.address();
  } else {
    s.clear_address();
  }
}

void Beneficiary::Evolve(State& s, const events::v1::EmailAddressesChanged& e) {
  internal::NoteEmails(NoteHere(e, s), s);
  if (e.has_here()) internal::NoteRemoved(e.emails(), s);
  *s.mutable_emails() = e.emails();
}

void Beneficiary::Evolve(State& s, const events::v1::RegulatoryDetailsChanged& e) {
  internal::NoteChanges(e.has_regulatory() ? &e.regulatory() : nullptr, NoteHere(e, s), s);
  if (e.has_regulatory()) {
    *s.mutable_regulatory() = e.regulatory();
  } else {
    s.clear_regulatory();
  }
}

void Beneficiary::Evolve(State& s, const events::v1::AliasAdded& e) {
  internal::NoteAliases(NoteHere(e, s), s);
  internal::InsertInOrder(*s.mutable_aliases(), e.alias());
}

void Beneficiary::Evolve(State& s, const events::v1::AliasRemoved& e) {
  internal::NoteAliases(NoteHere(e, s), s);
  if (e.has_here()) internal::NoteRemoved(internal::HashOfRow(e.alias()), s);
  internal::RemoveAlias(s, e.alias());
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountAdded& e) {
  NoteHere(e, s);
  internal::ForgetChangesOf("/bank_accounts/" + e.bank_account().id(), s);
  internal::AddAccount(s, e.bank_account());
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountAmended& e) {
  internal::NoteChanges(e.bank_account(), NoteHere(e, s), s);
  types::v1::BankAccount* account = internal::FindAccountLike(s, e.bank_account());
  if (account != nullptr && account->legacy_id() == e.bank_account().legacy_id()) {
    *account = e.bank_account();
    return;
  }
  internal::RemoveAccount(s, e.bank_account());
  internal::InsertInOrder(*s.mutable_bank_accounts(), e.bank_account());
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountRemoved& e) {
  types::v1::BankAccount none;
  none.set_id(e.account_id());
  none.set_legacy_id(e.legacy_id());
  internal::NoteChanges(none, NoteHere(e, s), s);
  if (e.has_here()) internal::NoteRemoved(internal::HashOfRow(none), s);
  internal::RemoveAccount(s, none);
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountMadeDefault& e) {
  const types::v1::ChangedHere* const here = NoteHere(e, s);
  for (types::v1::BankAccount& account : *s.mutable_bank_accounts()) {
    const bool is_it = account.id() == e.account_id();
    internal::NoteFlag(internal::AccountPointer(account.id(), "default"), account.is_default(), is_it, here, s);
    account.set_is_default(is_it);
  }
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryActivated& e) {
  internal::NoteFlag("/active", s.active(), true, NoteHere(e, s), s);
  s.set_active(true);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryDeactivated& e) {
  internal::NoteFlag("/active", s.active(), false, NoteHere(e, s), s);
  s.set_active(false);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::ScreeningResultRecorded& e) {
  internal::NoteChanges(e.screening(), NoteHere(e, s), s);
  *s.mutable_screening() = e.screening();
  if (e.has_here() && e.screening().status() != types::v1::SCREENING_STATUS_PENDING) {
    s.set_screened_revision(e.here().after_revision());
  }
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryRemoved& e) {
  internal::NoteFlag("/deleted", s.removed(), true, NoteHere(e, s), s);
  s.set_removed(true);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryRestored& e) {
  internal::NoteFlag("/deleted", s.removed(), false, NoteHere(e, s), s);
  s.set_removed(false);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::SyncedFromBos& e) {
  *s.mutable_bos_image() = e.image();
  internal::ForgetConfirmed(s);
  s.set_created_at_us(e.image().created_at_us());
  s.set_updated_at_us(e.updated_at_us());
  if (e.has_at_bos()) *s.mutable_at_bos() = e.at_bos();
  if (e.image().details().name() != internal::kMask) s.clear_masked();
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryMasked& e) { s = e.state(); }

// What has become of it is in the events beside it.
void Beneficiary::Evolve(State&, const events::v1::ConflictResolved&) {}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryPurged&) {
  const std::string id = s.id();
  s.Clear();
  s.set_lifecycle(State::LIFECYCLE_PURGED);
  s.set_id(id);
}

}  // namespace beneficiary
