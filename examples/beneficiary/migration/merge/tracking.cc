// The migration's part of Evolve: the notes that a merge needs, and the events that only BOS causes.
#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/migration/merge/changes_here.h"
#include "beneficiary/migration/merge/masking.h"
#include "beneficiary/migration/merge/write_notes.h"

namespace beneficiary {
namespace internal {
namespace {

using State = Beneficiary::State;

// Notes the command of an event. Returns null if BOS has made the change.
template <class E>
const types::v1::ChangedHere* NoteHere(const E& e, State& s) {
  if (!e.has_here()) return nullptr;
  NoteCommand(e.here(), s);
  return &e.here();
}

// This one gets the state after its event, and all others get the state before it.
void Track(State& s, const events::v1::BeneficiaryRegistered& e) {
  if (e.origin().system() != "daybook") return;
  types::v1::ChangedHere creation;
  creation.set_at_us(e.created_at_us());
  creation.set_tagged(true);
  NoteCommand(creation, s);
}

void Track(State& s, const events::v1::DetailsAmended& e) { NoteChanges(e.details(), NoteHere(e, s), s); }

void Track(State& s, const events::v1::AddressChanged& e) {
  NoteChanges(e.has_address() ? &e.address() : nullptr, NoteHere(e, s), s);
}

void Track(State& s, const events::v1::EmailAddressesChanged& e) {
  NoteEmails(NoteHere(e, s), s);
  if (e.has_here()) NoteRemoved(e.emails(), s);
}

void Track(State& s, const events::v1::RegulatoryDetailsChanged& e) {
  NoteChanges(e.has_regulatory() ? &e.regulatory() : nullptr, NoteHere(e, s), s);
}

void Track(State& s, const events::v1::AliasAdded& e) { NoteAliases(NoteHere(e, s), s); }

void Track(State& s, const events::v1::AliasRemoved& e) {
  NoteAliases(NoteHere(e, s), s);
  if (e.has_here()) NoteRemoved(HashOfRow(e.alias()), s);
}

void Track(State& s, const events::v1::BankAccountAdded& e) {
  NoteHere(e, s);
  ForgetChangesOf("/bank_accounts/" + e.bank_account().id(), s);
}

void Track(State& s, const events::v1::BankAccountAmended& e) { NoteChanges(e.bank_account(), NoteHere(e, s), s); }

void Track(State& s, const events::v1::BankAccountRemoved& e) {
  types::v1::BankAccount none;
  none.set_id(e.account_id());
  none.set_legacy_id(e.legacy_id());
  NoteChanges(none, NoteHere(e, s), s);
  if (e.has_here()) NoteRemoved(HashOfRow(none), s);
}

void Track(State& s, const events::v1::BankAccountMadeDefault& e) {
  const types::v1::ChangedHere* const here = NoteHere(e, s);
  for (const types::v1::BankAccount& account : s.bank_accounts()) {
    NoteFlag(AccountPointer(account.id(), "default"), account.is_default(), account.id() == e.account_id(), here, s);
  }
}

void Track(State& s, const events::v1::BeneficiaryActivated& e) {
  NoteFlag("/active", s.active(), true, NoteHere(e, s), s);
}

void Track(State& s, const events::v1::BeneficiaryDeactivated& e) {
  NoteFlag("/active", s.active(), false, NoteHere(e, s), s);
}

void Track(State& s, const events::v1::ScreeningResultRecorded& e) { NoteChanges(e.screening(), NoteHere(e, s), s); }

void Track(State& s, const events::v1::BeneficiaryRemoved& e) {
  NoteFlag("/deleted", s.removed(), true, NoteHere(e, s), s);
}

void Track(State& s, const events::v1::BeneficiaryRestored& e) {
  NoteFlag("/deleted", s.removed(), false, NoteHere(e, s), s);
}

}  // namespace
}  // namespace internal

template <class E>
void Beneficiary::TrackForMerge(State& s, const E& e) {
  internal::Track(s, e);
}

template void Beneficiary::TrackForMerge(State&, const events::v1::BeneficiaryRegistered&);
template void Beneficiary::TrackForMerge(State&, const events::v1::DetailsAmended&);
template void Beneficiary::TrackForMerge(State&, const events::v1::AddressChanged&);
template void Beneficiary::TrackForMerge(State&, const events::v1::EmailAddressesChanged&);
template void Beneficiary::TrackForMerge(State&, const events::v1::RegulatoryDetailsChanged&);
template void Beneficiary::TrackForMerge(State&, const events::v1::AliasAdded&);
template void Beneficiary::TrackForMerge(State&, const events::v1::AliasRemoved&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BankAccountAdded&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BankAccountAmended&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BankAccountRemoved&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BankAccountMadeDefault&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BeneficiaryActivated&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BeneficiaryDeactivated&);
template void Beneficiary::TrackForMerge(State&, const events::v1::ScreeningResultRecorded&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BeneficiaryRemoved&);
template void Beneficiary::TrackForMerge(State&, const events::v1::BeneficiaryRestored&);

void Beneficiary::Evolve(State& s, const events::v1::MovedToClient& e) {
  s.set_client_id(e.client_id());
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

// The other events of its command have the winning value.
void Beneficiary::Evolve(State&, const events::v1::ConflictResolved&) {}

}  // namespace beneficiary
