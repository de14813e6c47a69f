#ifndef BENEFICIARY_SCREENING_SCREENING_H_
#define BENEFICIARY_SCREENING_SCREENING_H_

#include <string_view>
#include <variant>

#include "beneficiary/domain/screening_rules.h"
#include "beneficiary/events/v1/events.pb.h"
#include "beneficiary/screening/v1/screening.pb.h"
#include "beneficiary/state/v1/state.pb.h"
#include "daybook/core/reaction.h"

namespace beneficiary {

// Screens each beneficiary when it is registered, and again after each change that matters: it asks a provider, and
// records the result. If the provider gives none, it asks again, with longer and longer pauses, and in the end leaves
// the decision to people.
//
// A change matters if the provider would be told something new: another name, alias, account holder, bank or country.
// See SubjectOf. What BOS has screened before it came here is not asked about until it changes.
//
// The process lags behind the beneficiary, so the aggregate decides whether each of its commands still applies.
struct Screening {
  static constexpr std::string_view kCategory = kScreeningProcess;
  static constexpr std::string_view kProvider = "provider";  // who is called

  using State = screening::v1::State;
  using Input =
      std::variant<events::v1::BeneficiaryRegistered, events::v1::DetailsAmended, events::v1::AddressChanged,
                   events::v1::AliasAdded, events::v1::BankAccountAdded, events::v1::BankAccountAmended,
                   events::v1::BeneficiaryRestored, events::v1::ScreeningResultRecorded, events::v1::BeneficiaryRemoved,
                   events::v1::BeneficiaryPurged, events::v1::BeneficiaryMasked>;

  // One process for each beneficiary. It never ends: between two screenings it has nothing to do.
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BeneficiaryRegistered>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::DetailsAmended>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::AddressChanged>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::AliasAdded>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BankAccountAdded>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BankAccountAmended>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BeneficiaryRestored>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::ScreeningResultRecorded>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BeneficiaryRemoved>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BeneficiaryPurged>& recorded);
  static daybook::Route RouteOf(const daybook::Recorded<events::v1::BeneficiaryMasked>& recorded);

  // Of the events without a function of their own, RouteOf lets only changes through that matter.
  template <class Change>
  static void React(State& state, const daybook::Recorded<Change>& recorded, daybook::Reaction& out) {
    ScreenAgain(recorded.revision, state, out);
  }
  static void React(State& state, const daybook::Recorded<events::v1::BeneficiaryRegistered>&, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<events::v1::ScreeningResultRecorded>& recorded,
                    daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<events::v1::BeneficiaryRemoved>&, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<events::v1::BeneficiaryPurged>&, daybook::Reaction& out);
  static void React(State& state, const daybook::Recorded<events::v1::BeneficiaryMasked>&, daybook::Reaction& out);
  static void React(State& state, const daybook::DeadlineReached& deadline, daybook::Reaction& out);
  static void React(State& state, const daybook::CallAnswered& answered, daybook::Reaction& out);
  static void React(State& state, const daybook::CommandRefused& refused, daybook::Reaction& out);

 private:
  static void ScreenAgain(daybook::Revision changed, State& state, daybook::Reaction& out);
};
static_assert(daybook::CallingProcess<Screening>);

// What the provider is told about a beneficiary.
screening::v1::Subject SubjectOf(const state::v1::BeneficiaryState& state);

}  // namespace beneficiary

#endif  // BENEFICIARY_SCREENING_SCREENING_H_
