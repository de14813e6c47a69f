#ifndef BENEFICIARY_DOMAIN_BENEFICIARY_H_
#define BENEFICIARY_DOMAIN_BENEFICIARY_H_

#include <string_view>
#include <variant>

#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/events/v1/events.pb.h"
#include "beneficiary/state/v1/state.pb.h"
#include "daybook/core/aggregate.h"

namespace beneficiary {

// The aggregate: a payee of one client, with its bank accounts, aliases and email addresses. Its functions are pure.
//
// These rules hold for all commands of the API:
//   1. A command for a beneficiary that was never registered, or was purged, is rejected with NOT_REGISTERED.
//   2. A removed beneficiary can only be restored, removed again or erased. Other commands are rejected with REMOVED.
//   3. A command that would change nothing returns Unchanged, so repeating it is not an error.
//   4. A command is rejected with VALIDATION_FAILED only for the violations that it introduces (validation.h). Captured
//      data may break the rules, and must stay editable.
//   5. While the service runs screening, a change that matters to it makes the screening pending in the same decision
//      (screening_rules.h).
//   6. `updated_at` moves when the details, the client, the status or the screening change, and for nothing else.
struct Beneficiary {
  static constexpr std::string_view kCategory = "beneficiary";

  using State = state::v1::BeneficiaryState;
  using Event =
      std::variant<events::v1::BeneficiaryRegistered, events::v1::DetailsAmended, events::v1::MovedToClient,
                   events::v1::AddressChanged, events::v1::EmailAddressesChanged, events::v1::RegulatoryDetailsChanged,
                   events::v1::AliasAdded, events::v1::AliasRemoved, events::v1::BankAccountAdded,
                   events::v1::BankAccountAmended, events::v1::BankAccountRemoved, events::v1::BankAccountMadeDefault,
                   events::v1::BeneficiaryActivated, events::v1::BeneficiaryDeactivated,
                   events::v1::ScreeningResultRecorded, events::v1::BeneficiaryRemoved, events::v1::BeneficiaryRestored,
                   events::v1::SyncedFromBos, events::v1::BeneficiaryPurged, events::v1::ConflictResolved,
                   events::v1::BeneficiaryMasked>;

  using Command =
      std::variant<commands::v1::RegisterBeneficiary, commands::v1::AmendBeneficiary, commands::v1::AddAlias,
                   commands::v1::RemoveAlias, commands::v1::AddBankAccount, commands::v1::AmendBankAccount,
                   commands::v1::RemoveBankAccount, commands::v1::MakeBankAccountDefault,
                   commands::v1::ActivateBeneficiary, commands::v1::DeactivateBeneficiary,
                   commands::v1::RecordScreeningResult, commands::v1::RemoveBeneficiary,
                   commands::v1::RestoreBeneficiary, commands::v1::SyncFromBos, commands::v1::ForgetFromBos,
                   commands::v1::RequestScreening, commands::v1::RequestScreeningReview, commands::v1::UndoHere,
                   commands::v1::EraseBeneficiary>;

  using Decision = daybook::Decision<Event>;
  using Context = daybook::Context;

  // The beneficiary is active if it has a bank account. Of several default accounts, the last one stays the default.
  static Decision Decide(const State& s, const commands::v1::RegisterBeneficiary& c, const Context& context);
  // Changes the fields that are present. A patch creates an address or regulatory details that are absent.
  static Decision Decide(const State& s, const commands::v1::AmendBeneficiary& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::AddAlias& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RemoveAlias& c, const Context& context);

  // Adding an account does not activate the beneficiary, but losing the last active account deactivates it. Removing
  // the default account makes no other one the default.
  static Decision Decide(const State& s, const commands::v1::AddBankAccount& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::AmendBankAccount& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RemoveBankAccount& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::MakeBankAccountDefault& c, const Context& context);

  static Decision Decide(const State& s, const commands::v1::ActivateBeneficiary& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::DeactivateBeneficiary& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RemoveBeneficiary& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RestoreBeneficiary& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::EraseBeneficiary& c, const Context& context);

  // The provider's result applies only while the screening waits for it, and only to the data that it was asked about.
  static Decision Decide(const State& s, const commands::v1::RecordScreeningResult& c, const Context& context);
  // Both make the screening pending, and the second asks for a manual review. Neither lifts a manual block.
  static Decision Decide(const State& s, const commands::v1::RequestScreening& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RequestScreeningReview& c, const Context& context);

  // Each accepts every event that was ever stored, in any state.
  static void Evolve(State& s, const events::v1::BeneficiaryRegistered& e);
  static void Evolve(State& s, const events::v1::DetailsAmended& e);
  static void Evolve(State& s, const events::v1::AddressChanged& e);
  static void Evolve(State& s, const events::v1::EmailAddressesChanged& e);
  static void Evolve(State& s, const events::v1::RegulatoryDetailsChanged& e);
  static void Evolve(State& s, const events::v1::AliasAdded& e);
  static void Evolve(State& s, const events::v1::AliasRemoved& e);
  static void Evolve(State& s, const events::v1::BankAccountAdded& e);
  static void Evolve(State& s, const events::v1::BankAccountAmended& e);
  static void Evolve(State& s, const events::v1::BankAccountRemoved& e);
  static void Evolve(State& s, const events::v1::BankAccountMadeDefault& e);
  static void Evolve(State& s, const events::v1::BeneficiaryActivated& e);
  static void Evolve(State& s, const events::v1::BeneficiaryDeactivated& e);
  static void Evolve(State& s, const events::v1::ScreeningResultRecorded& e);
  static void Evolve(State& s, const events::v1::BeneficiaryRemoved& e);
  static void Evolve(State& s, const events::v1::BeneficiaryRestored& e);
  static void Evolve(State& s, const events::v1::BeneficiaryPurged& e);

  // migration/merge/ defines the rest. A service without a legacy system has none of it.
  static Decision Decide(const State& s, const commands::v1::SyncFromBos& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::ForgetFromBos& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::UndoHere& c, const Context& context);
  static void Evolve(State& s, const events::v1::MovedToClient& e);
  static void Evolve(State& s, const events::v1::SyncedFromBos& e);
  static void Evolve(State& s, const events::v1::ConflictResolved& e);
  static void Evolve(State& s, const events::v1::BeneficiaryMasked& e);

  // Notes a change in the state, so that a later merge knows which side has made it.
  template <class E>
  static void TrackForMerge(State& s, const E& e);
};

static_assert(daybook::Aggregate<Beneficiary>);

}  // namespace beneficiary

#endif  // BENEFICIARY_DOMAIN_BENEFICIARY_H_
