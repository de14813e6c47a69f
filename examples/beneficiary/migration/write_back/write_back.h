#ifndef BENEFICIARY_MIGRATION_WRITE_BACK_WRITE_BACK_H_
#define BENEFICIARY_MIGRATION_WRITE_BACK_WRITE_BACK_H_

#include <string_view>
#include <variant>

#include "beneficiary/events/v1/events.pb.h"
#include "beneficiary/write_back/v1/write_back.pb.h"
#include "daybook/core/reaction.h"

namespace beneficiary {

// Writes each beneficiary back to BOS after a change that did not come from there. BOS gets the changes of one
// beneficiary in order, one at a time, and several at once if they were made while it did not answer. What fails is
// tried again, with longer and longer pauses and for ever. A change that BOS keeps rejecting with an error status is
// parked: it is tried again rarely, or when an operator asks. What BOS refuses is set aside until a person decides
// about it or changes it: later changes go on without it.
struct WriteBack {
  static constexpr std::string_view kCategory = "write_back";
  static constexpr std::string_view kBosGateway = "bos-gateway";   // the actor of what comes from BOS
  static constexpr std::string_view kNotBackYet = "NOT_BACK_YET";  // the last change, from BOS: an Answer's reason
  // Who is called.
  static constexpr std::string_view kBos = "bos";
  static constexpr std::string_view kPerson = "person-for-bos";      // asked about what BOS refuses
  static constexpr std::string_view kOperator = "operator-for-bos";  // asked when to retry a parked change

  using State = write_back::v1::State;
  using Input =
      std::variant<events::v1::BeneficiaryRegistered, events::v1::DetailsAmended, events::v1::MovedToClient,
                   events::v1::AddressChanged, events::v1::EmailAddressesChanged, events::v1::RegulatoryDetailsChanged,
                   events::v1::AliasAdded, events::v1::AliasRemoved, events::v1::BankAccountAdded,
                   events::v1::BankAccountAmended, events::v1::BankAccountRemoved, events::v1::BankAccountMadeDefault,
                   events::v1::BeneficiaryActivated, events::v1::BeneficiaryDeactivated,
                   events::v1::ScreeningResultRecorded, events::v1::BeneficiaryRemoved, events::v1::BeneficiaryRestored,
                   events::v1::BeneficiaryPurged, events::v1::ConflictResolved, events::v1::SyncedFromBos,
                   events::v1::BeneficiaryMasked>;

  // One process for each beneficiary. It never ends: between two changes it has nothing to do.
  template <class Change>
  static daybook::Route RouteOf(const daybook::Recorded<Change>& recorded) {
    return RouteOfChange(recorded.stream, recorded.metadata);
  }
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BeneficiaryPurged>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BeneficiaryMasked>& recorded);
  // A value from here that has won against one from BOS goes there, although the event comes from BOS.
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::ConflictResolved>& recorded);
  // So does the `pending` that a change from BOS causes here.
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::ScreeningResultRecorded>& recorded);
  // After a restore, BOS may have a later write that has undone one whose echo this log never got.
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::SyncedFromBos>& recorded);

  template <class Change>
  static void React(State& state, const daybook::Recorded<Change>& recorded, daybook::Reaction& out) {
    Take(state, recorded.metadata.recorded_at, out);
  }
  static void React(State& state, const daybook::Recorded<events::v1::BeneficiaryPurged>&, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<events::v1::BeneficiaryMasked>&, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<events::v1::SyncedFromBos>& recorded, daybook::Reaction& out);
  static void React(State& state, const daybook::DeadlineReached&, daybook::Reaction& out);
  static void React(State& state, const daybook::CallAnswered& answered, daybook::Reaction& out);
  static void React(State& state, const daybook::CommandRefused&, daybook::Reaction& out);

 private:
  static daybook::Route RouteOfChange(const daybook::StreamId& stream, const daybook::EventMetadata& metadata);
  static void Take(State& state, daybook::Timestamp at, daybook::Reaction& out);
  static void TakeDecision(State& state, const daybook::CallAnswered& answered, daybook::Reaction& out);
};
static_assert(daybook::CallingProcess<WriteBack>);

}  // namespace beneficiary

#endif  // BENEFICIARY_MIGRATION_WRITE_BACK_WRITE_BACK_H_
