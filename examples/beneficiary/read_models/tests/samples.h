#ifndef BENEFICIARY_READ_MODELS_TESTS_SAMPLES_H_
#define BENEFICIARY_READ_MODELS_TESTS_SAMPLES_H_

#include <string>
#include <vector>

#include "beneficiary/events/v1/events.pb.h"
#include "beneficiary/read_models/tests/event_writer.h"
#include "daybook/base/uuid_source.h"

namespace beneficiary {

using Ids = std::vector<std::string>;

inline std::string IdOf(int n) {
  return daybook::NameBasedUuid(daybook::kUuidNamespaceDns, std::to_string(n)).ToString();
}

inline types::v1::BankAccount Account(const std::string& id, const std::string& iban) {
  types::v1::BankAccount account;
  account.set_id(id);
  account.set_legacy_id(id);
  account.set_currency("EUR");
  account.set_iban(iban);
  account.mutable_bank()->set_country_code("ES");
  account.set_active(true);
  return account;
}

// A beneficiary of BOS instance "uk" with legacy id n.
inline events::v1::BeneficiaryRegistered Legacy(int n, const std::string& client_id, const std::string& name = "Acme") {
  events::v1::BeneficiaryRegistered e;
  e.set_id(IdOf(n));
  e.set_client_id(client_id);
  e.mutable_details()->set_name(name);
  e.mutable_details()->set_type(types::v1::ENTITY_TYPE_BUSINESS);
  e.set_active(true);
  e.mutable_origin()->set_system("bos");
  e.mutable_origin()->set_instance("uk");
  e.mutable_origin()->set_id(std::to_string(n));
  return e;
}

inline events::v1::BeneficiaryRegistered CreatedHere(int n, const std::string& client_id) {
  events::v1::BeneficiaryRegistered e = Legacy(n, client_id, "Local");
  e.mutable_origin()->set_system("daybook");
  e.mutable_origin()->clear_instance();
  e.mutable_origin()->set_id(e.id());
  e.set_created_at_us(1000 - n);
  return e;
}

inline events::v1::BeneficiaryRegistered Minimal(const std::string& id, const std::string& legacy_id) {
  events::v1::BeneficiaryRegistered e;
  e.set_id(id);
  e.set_client_id("C1");
  e.mutable_details()->set_name("N");
  e.set_active(true);
  e.mutable_origin()->set_system("bos");
  e.mutable_origin()->set_instance("uk");
  e.mutable_origin()->set_id(legacy_id);
  return e;
}

// Appends the events whose rows are in the golden files.
inline void AppendGoldenEvents(EventWriter& log) {
  log.ListClient("uk", "C1");
  const std::string id = "00000000-0000-0000-0000-000000000001";
  events::v1::BankAccountAdded account;
  auto& added = *account.mutable_bank_account();
  added.set_id("00000000-0000-0000-0000-00000000000a");
  added.set_iban("ES9121000418450200051332");
  added.set_currency("EUR");
  added.set_active(true);
  events::v1::AliasAdded alias;
  alias.mutable_alias()->set_alias("Ann");
  events::v1::ScreeningResultRecorded screening;
  screening.mutable_screening()->set_status(types::v1::SCREENING_STATUS_CLEAR);
  screening.mutable_screening()->set_checked_at_us(1'700'000'000'000'000);
  log.Append(id, {Minimal(id, "10"), account, alias, screening});
  const std::string gone = "00000000-0000-0000-0000-000000000002";
  log.Append(gone, {Minimal(gone, "11")});
  log.Append(gone, {events::v1::BeneficiaryRemoved()});
  const std::string reviewed = "00000000-0000-0000-0000-000000000003";
  events::v1::ScreeningResultRecorded review;
  review.mutable_screening()->set_review("UNDECIDED");
  log.Append(reviewed, {Minimal(reviewed, "12"), review});
}

}  // namespace beneficiary

#endif  // BENEFICIARY_READ_MODELS_TESTS_SAMPLES_H_
