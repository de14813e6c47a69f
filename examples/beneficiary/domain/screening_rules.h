#ifndef BENEFICIARY_DOMAIN_SCREENING_RULES_H_
#define BENEFICIARY_DOMAIN_SCREENING_RULES_H_

#include <string>
#include <string_view>
#include <vector>

#include "beneficiary/domain/beneficiary.h"

// Which changes need a new screening, and which results still count. The aggregate and the process share them.
//
// Thread safety: pure functions of their arguments.
namespace beneficiary {

// The category of the screening process, which is also the actor of its commands.
inline constexpr std::string_view kScreeningProcess = "screening";
// The reason for refusing a result that is not about the beneficiary as it is now.
inline constexpr std::string_view kScreeningOutdated = "SCREENING_OUTDATED";

// Whether the provider would be told something new after this event.
template <class Event>
bool NeedsScreening(const Event&) {
  return false;
}
bool NeedsScreening(const events::v1::DetailsAmended& e);
bool NeedsScreening(const events::v1::AddressChanged& e);
bool NeedsScreening(const events::v1::BankAccountAmended& e);
inline bool NeedsScreening(const events::v1::AliasAdded& e) { return !e.known(); }
inline bool NeedsScreening(const events::v1::BankAccountAdded&) { return true; }
inline bool NeedsScreening(const events::v1::BeneficiaryRestored&) { return true; }

// Whether it is pending, and no person has to decide. A status that BOS has left empty counts as pending.
bool WaitsForProvider(const types::v1::Screening& screening);

// Whether it is a block of a person or of BOS, which only they can lift. A block of unknown origin counts as one.
bool IsManualBlock(const types::v1::Screening& screening);

// Identifies what the provider is told about the beneficiary, whatever the order of its aliases and accounts.
std::string SubjectDigest(const Beneficiary::State& s, const daybook::NameBasedIds& ids);

// The event that makes the screening pending here. It keeps the time of the last check.
events::v1::ScreeningResultRecorded MadePending(const Beneficiary::State& s, const daybook::Context& context);

bool AnyNeedsScreening(const std::vector<Beneficiary::Event>& events);

// Adds MadePending to a decision's events if they need a new screening, and the service runs screening. It comes first,
// so that no revision shows the change as screened.
void AddPending(const Beneficiary::State& s, const daybook::Context& context, std::vector<Beneficiary::Event>& events);

}  // namespace beneficiary

#endif  // BENEFICIARY_DOMAIN_SCREENING_RULES_H_
