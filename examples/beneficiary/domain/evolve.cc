// How events change the state. Each event has the whole new value of the part that it changes, so most are assignments.
#include <string>

#include "beneficiary/domain/beneficiary.h"
#include "beneficiary/domain/internal/lists.h"

namespace beneficiary {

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
  TrackForMerge(s, e);
}

void Beneficiary::Evolve(State& s, const events::v1::DetailsAmended& e) {
  TrackForMerge(s, e);
  *s.mutable_details() = e.details();
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::AddressChanged& e) {
  TrackForMerge(s, e);
  s.clear_address();
  if (e.has_address()) *s.mutable_address() = e.address();
}

void Beneficiary::Evolve(State& s, const events::v1::EmailAddressesChanged& e) {
  TrackForMerge(s, e);
  *s.mutable_emails() = e.emails();
}

void Beneficiary::Evolve(State& s, const events::v1::RegulatoryDetailsChanged& e) {
  TrackForMerge(s, e);
  s.clear_regulatory();
  if (e.has_regulatory()) *s.mutable_regulatory() = e.regulatory();
}

void Beneficiary::Evolve(State& s, const events::v1::AliasAdded& e) {
  TrackForMerge(s, e);
  internal::InsertInOrder(*s.mutable_aliases(), e.alias());
}

void Beneficiary::Evolve(State& s, const events::v1::AliasRemoved& e) {
  TrackForMerge(s, e);
  internal::RemoveAlias(s, e.alias());
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountAdded& e) {
  TrackForMerge(s, e);
  internal::AddAccount(s, e.bank_account());
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountAmended& e) {
  TrackForMerge(s, e);
  internal::ReplaceAccount(s, e.bank_account());
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountRemoved& e) {
  TrackForMerge(s, e);
  internal::RemoveAccount(s, e.account_id(), e.legacy_id());
}

void Beneficiary::Evolve(State& s, const events::v1::BankAccountMadeDefault& e) {
  TrackForMerge(s, e);
  for (types::v1::BankAccount& account : *s.mutable_bank_accounts()) {
    account.set_is_default(account.id() == e.account_id());
  }
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryActivated& e) {
  TrackForMerge(s, e);
  s.set_active(true);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryDeactivated& e) {
  TrackForMerge(s, e);
  s.set_active(false);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::ScreeningResultRecorded& e) {
  TrackForMerge(s, e);
  *s.mutable_screening() = e.screening();
  if (e.has_here() && e.screening().status() != types::v1::SCREENING_STATUS_PENDING) {
    s.set_screened_revision(e.here().after_revision());
  }
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryRemoved& e) {
  TrackForMerge(s, e);
  s.set_removed(true);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryRestored& e) {
  TrackForMerge(s, e);
  s.set_removed(false);
  s.set_updated_at_us(e.updated_at_us());
}

void Beneficiary::Evolve(State& s, const events::v1::BeneficiaryPurged&) {
  const std::string id = s.id();
  s.Clear();
  s.set_lifecycle(State::LIFECYCLE_PURGED);
  s.set_id(id);
}

}  // namespace beneficiary
