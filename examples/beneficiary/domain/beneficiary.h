#ifndef BENEFICIARY_DOMAIN_BENEFICIARY_H_
#define BENEFICIARY_DOMAIN_BENEFICIARY_H_

#include <string_view>
#include <variant>

#include "beneficiary/commands/v1/commands.pb.h"
#include "beneficiary/events/v1/events.pb.h"
#include "beneficiary/state/v1/state.pb.h"
#include "daybook/core/aggregate.h"

namespace beneficiary {

// Who a client pays: a payee with its accounts, aliases and e-mails, kept here and at BOS at the same time.
//
//   BeneficiaryState state;                                          // of the stream "beneficiary/<id>"
//   auto decision = Beneficiary::Decide(state, register_command, context);
//   for (const auto& event : decision.events()) std::visit([&](const auto& e) { Beneficiary::Evolve(state, e); },
//   event);
//
// Thread safety: pure functions of their arguments.
//
// What every command keeps to:
//   1. On a stream that was never registered, or was purged: kNotFound NOT_REGISTERED. RegisterBeneficiary and
//      SyncFromBos begin it, or begin it anew; ForgetFromBos is Unchanged.
//   2. On a removed beneficiary: kFailedPrecondition REMOVED, but for RestoreBeneficiary, RemoveBeneficiary and the two
//      of BOS.
//   3. What is so already is Unchanged: a retry is no error.
//   4. The API's commands are refused with kInvalidArgument VALIDATION_FAILED for the violations that they introduce
//      (validation.h): those after the command less those before it. BOS's are accepted.
//   5. `updated_at` is the time of the beneficiary's own row: an API command sets it to `now` when details, client,
//      active, screening or removed change, and not for addresses, e-mails, aliases, accounts or regulatory details.
//   6. Aliases, e-mails and accounts lie in legacy key order, then those added here in the order they were added.
//   7. Unlisted codes do not occur; reasons are ALREADY_REGISTERED, NOT_REGISTERED, REMOVED, VALIDATION_FAILED,
//      BANK_ACCOUNT_NOT_FOUND, NO_ACTIVE_BANK_ACCOUNT, CHANGED_SINCE, SCREENING_OUTDATED.
//   8. While the service runs screening, a change that matters to it makes the screening pending in the same decision.
//      A block of a person or of BOS stays. See screening_rules.h.
struct Beneficiary {
  static constexpr std::string_view kCategory = "beneficiary";

  using Event =
      std::variant<events::v1::BeneficiaryRegistered, events::v1::DetailsAmended, events::v1::MovedToClient,
                   events::v1::AddressChanged, events::v1::EmailAddressesChanged, events::v1::RegulatoryDetailsChanged,
                   events::v1::AliasAdded, events::v1::AliasRemoved, events::v1::BankAccountAdded,
                   events::v1::BankAccountAmended, events::v1::BankAccountRemoved, events::v1::BankAccountMadeDefault,
                   events::v1::BeneficiaryActivated, events::v1::BeneficiaryDeactivated,
                   events::v1::ScreeningResultRecorded, events::v1::BeneficiaryRemoved, events::v1::BeneficiaryRestored,
                   events::v1::SyncedFromBos, events::v1::BeneficiaryPurged, events::v1::ConflictResolved,
                   events::v1::BeneficiaryMasked>;

  using State = state::v1::BeneficiaryState;

  // Total: each accepts every event ever written, in any state.
  static void Evolve(State& s, const events::v1::BeneficiaryRegistered& e);
  static void Evolve(State& s, const events::v1::DetailsAmended& e);
  static void Evolve(State& s, const events::v1::MovedToClient& e);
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
  static void Evolve(State& s, const events::v1::SyncedFromBos& e);
  static void Evolve(State& s, const events::v1::BeneficiaryPurged& e);
  static void Evolve(State& s, const events::v1::ConflictResolved& e);
  static void Evolve(State& s, const events::v1::BeneficiaryMasked& e);

  using Command =
      std::variant<commands::v1::RegisterBeneficiary, commands::v1::AmendBeneficiary, commands::v1::AddAlias,
                   commands::v1::RemoveAlias, commands::v1::AddBankAccount, commands::v1::AmendBankAccount,
                   commands::v1::RemoveBankAccount, commands::v1::MakeBankAccountDefault,
                   commands::v1::ActivateBeneficiary, commands::v1::DeactivateBeneficiary,
                   commands::v1::RecordScreeningResult, commands::v1::RemoveBeneficiary,
                   commands::v1::RestoreBeneficiary, commands::v1::SyncFromBos, commands::v1::ForgetFromBos,
                   commands::v1::RequestScreening, commands::v1::RequestScreeningReview, commands::v1::UndoHere>;

  using Decision = daybook::Decision<Event>;
  using Context = daybook::Context;

  // Registers what the API created. Active if it has an account, inactive without. Of several defaults the last one
  // stays; of equal aliases the first. kAlreadyExists ALREADY_REGISTERED on a registered stream, removed or not.
  static Decision Decide(const State& s, const commands::v1::RegisterBeneficiary& c, const Context& context);

  // Changes the given fields. E-mails that keep their place among the legacy ones keep their legacy id; the list
  // reads as it was sent. A patch of an absent address or of absent regulatory details creates them.
  static Decision Decide(const State& s, const commands::v1::AmendBeneficiary& c, const Context& context);

  // Of an alias that it has, or that it does not have: Unchanged, since PUT and DELETE may be repeated.
  static Decision Decide(const State& s, const commands::v1::AddAlias& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RemoveAlias& c, const Context& context);

  // The account is active; its id is UUIDv5 of the command id and 0. Does not activate the beneficiary.
  static Decision Decide(const State& s, const commands::v1::AddBankAccount& c, const Context& context);

  // kNotFound BANK_ACCOUNT_NOT_FOUND for an id it does not have. When the last active account goes (removed, or
  // amended to inactive), an active beneficiary becomes inactive. Removing the default makes no other the default.
  static Decision Decide(const State& s, const commands::v1::AmendBankAccount& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RemoveBankAccount& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::MakeBankAccountDefault& c, const Context& context);

  // Activating needs an active account: kFailedPrecondition NO_ACTIVE_BANK_ACCOUNT.
  static Decision Decide(const State& s, const commands::v1::ActivateBeneficiary& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::DeactivateBeneficiary& c, const Context& context);

  // A result without a time counts as checked now. That of a provider applies only while the screening waits for it,
  // and is otherwise Unchanged. kFailedPrecondition SCREENING_OUTDATED: it is not about the beneficiary as it is now.
  static Decision Decide(const State& s, const commands::v1::RecordScreeningResult& c, const Context& context);

  // Both make the screening pending, and keep the time of the last check. After the second one a person has to decide:
  // until there is a result, or another request. Neither lifts a block of a person or of BOS.
  static Decision Decide(const State& s, const commands::v1::RequestScreening& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RequestScreeningReview& c, const Context& context);

  static Decision Decide(const State& s, const commands::v1::RemoveBeneficiary& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::RestoreBeneficiary& c, const Context& context);

  // Emits what BOS changed since the image in the state, and SyncedFromBos last; Unchanged if the images are equal.
  // What only one side has changed stays. If both have changed the same field, the later commit stays; if the times are
  // unknown or within the clocks' uncertainty, and if one side has removed an account, the address or the regulatory
  // details and the other one has changed them, the owner's does. Each value that goes is in a ConflictResolved.
  // A change of the bank that accounts share does not bring an account back that was removed here.
  // The first image with a change that was written back to BOS undoes nothing that was changed here since. If the
  // beneficiary was created here, it also brings the key that BOS has given it. What another log has written back, such
  // as this service before a restore, is a change of BOS. Rows that an earlier release left out of this log are added,
  // also if the images are equal.
  // With `erase_masked`, masking wins over changes made here, and BeneficiaryMasked comes before SyncedFromBos, also
  // if the images are equal.
  // ForgetFromBos always wins: what was changed here and never came to BOS is in ConflictResolved events, too.
  static Decision Decide(const State& s, const commands::v1::SyncFromBos& c, const Context& context);
  static Decision Decide(const State& s, const commands::v1::ForgetFromBos& c, const Context& context);

  // Gives up what was changed here and BOS has refused. A beneficiary that BOS never had is gone for good.
  // kFailedPrecondition CHANGED_SINCE: the parts have changed since the person saw them.
  static Decision Decide(const State& s, const commands::v1::UndoHere& c, const Context& context);
};
static_assert(daybook::Aggregate<Beneficiary>);

}  // namespace beneficiary

#endif  // BENEFICIARY_DOMAIN_BENEFICIARY_H_
