#include "beneficiary/domain/screening_rules.h"

#include <algorithm>
#include <initializer_list>
#include <variant>

#include "beneficiary/domain/internal/event_here.h"
#include "beneficiary/domain/internal/subject_text.h"

namespace beneficiary {

namespace {

template <class Names>
bool HasAnyOf(const Names& changed, std::initializer_list<std::string_view> wanted) {
  return std::find_first_of(changed.begin(), changed.end(), wanted.begin(), wanted.end()) != changed.end();
}

}  // namespace

bool NeedsScreening(const events::v1::DetailsAmended& e) { return HasAnyOf(e.changed(), {"name", "type"}); }
bool NeedsScreening(const events::v1::AddressChanged& e) { return HasAnyOf(e.changed(), {"country_code"}); }
bool NeedsScreening(const events::v1::BankAccountAmended& e) {
  return HasAnyOf(e.changed(), {"account_holder", "swift_code", "bank.name", "bank.country_code"});
}

bool WaitsForProvider(const types::v1::Screening& screening) {
  return screening.review().empty() && (screening.status() == types::v1::SCREENING_STATUS_PENDING ||
                                        screening.status() == types::v1::SCREENING_STATUS_UNSPECIFIED);
}

bool IsManualBlock(const types::v1::Screening& screening) {
  return screening.status() == types::v1::SCREENING_STATUS_BLOCKED && !screening.blocked_by_provider();
}

std::string SubjectDigest(const Beneficiary::State& s, const daybook::NameBasedIds& ids) {
  return ids.Derive(daybook::Uuid(), internal::WithLengths({s.id()}) + internal::SubjectText(s)).ToString();
}

events::v1::ScreeningResultRecorded MadePending(const Beneficiary::State& s, const daybook::Context& context) {
  auto e = internal::At<events::v1::ScreeningResultRecorded>(context);
  e.mutable_screening()->set_status(types::v1::SCREENING_STATUS_PENDING);
  if (s.screening().has_checked_at_us()) e.mutable_screening()->set_checked_at_us(s.screening().checked_at_us());
  return e;
}

bool AnyNeedsScreening(const std::vector<Beneficiary::Event>& events) {
  return std::ranges::any_of(events, [](const Beneficiary::Event& event) {
    return std::visit([](const auto& e) { return NeedsScreening(e); }, event);
  });
}

void AddPending(const Beneficiary::State& s, const daybook::Context& context, std::vector<Beneficiary::Event>& events) {
  if (!context.RunsProcess(kScreeningProcess) || IsManualBlock(s.screening()) || WaitsForProvider(s.screening()))
    return;
  if (AnyNeedsScreening(events)) events.emplace(events.begin(), MadePending(s, context));
}

}  // namespace beneficiary
