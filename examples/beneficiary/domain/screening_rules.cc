#include "beneficiary/domain/screening_rules.h"

#include <algorithm>
#include <initializer_list>
#include <set>
#include <unordered_set>
#include <variant>

#include "beneficiary/domain/internal/event_here.h"

namespace beneficiary {

namespace {

template <class Names>
bool HasAnyOf(const Names& changed, std::initializer_list<std::string_view> wanted) {
  return std::find_first_of(changed.begin(), changed.end(), wanted.begin(), wanted.end()) != changed.end();
}

std::string WithLengths(std::initializer_list<std::string_view> texts) {
  std::string out;
  for (const std::string_view text : texts) out.append(std::to_string(text.size())).append(":").append(text);
  return out;
}

// Of a state, or of an image from BOS.
template <class Whole>
std::string SubjectText(const Whole& whole) {
  std::set<std::string> rows;
  for (const types::v1::Alias& row : whole.aliases()) rows.insert(WithLengths({"alias", row.alias()}));
  for (const types::v1::BankAccount& row : whole.bank_accounts()) {
    rows.insert(
        WithLengths({"account", row.account_holder(), row.swift_code(), row.bank().name(), row.bank().country_code()}));
  }
  std::string out =
      WithLengths({whole.details().name(), std::to_string(whole.details().type()), whole.address().country_code()});
  for (const std::string& row : rows) out += row;
  return out;
}

// The echo of a write to BOS removes an alias and adds it again with its key.
void MarkKnownAliases(const Beneficiary::State& s, std::vector<Beneficiary::Event>& events) {
  std::unordered_set<std::string_view> known;
  for (const types::v1::Alias& row : s.aliases()) known.insert(row.alias());
  for (Beneficiary::Event& event : events) {
    auto* const added = std::get_if<events::v1::AliasAdded>(&event);
    if (added != nullptr) added->set_known(known.contains(added->alias().alias()));
  }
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
  return ids.Derive(daybook::Uuid(), WithLengths({s.id()}) + SubjectText(s)).ToString();
}

events::v1::ScreeningResultRecorded MadePending(const Beneficiary::State& s, const daybook::Context& context) {
  auto e = internal::At<events::v1::ScreeningResultRecorded>(context);
  e.mutable_screening()->set_status(types::v1::SCREENING_STATUS_PENDING);
  if (s.screening().has_checked_at_us()) e.mutable_screening()->set_checked_at_us(s.screening().checked_at_us());
  return e;
}

void AddPending(const Beneficiary::State& s, const types::v1::BosImage* from_bos, const daybook::Context& context,
                std::vector<Beneficiary::Event>& events) {
  if (!context.RunsProcess(kScreeningProcess)) return;
  if (from_bos != nullptr) MarkKnownAliases(s, events);
  const auto result = std::find_if(events.begin(), events.end(), [](const Beneficiary::Event& event) {
    return std::holds_alternative<events::v1::ScreeningResultRecorded>(event);
  });
  const bool has_result = result != events.end();
  const types::v1::Screening& after =
      has_result ? std::get<events::v1::ScreeningResultRecorded>(*result).screening() : s.screening();
  if (IsManualBlock(after) || WaitsForProvider(after)) return;
  const bool is_changed = std::any_of(events.begin(), events.end(), [](const Beneficiary::Event& event) {
    return std::visit([](const auto& e) { return NeedsScreening(e); }, event);
  });
  // BOS has cleared what it has, which may lack a change that was made here.
  const bool is_about_other = has_result && from_bos != nullptr && SubjectText(*from_bos) != SubjectText(s);
  if (!is_changed && !is_about_other) return;
  if (has_result) events.erase(result);
  events.emplace(events.begin(), MadePending(s, context));  // first, so that no revision shows the change as screened
}

}  // namespace beneficiary
