#include "beneficiary/migration/merge/rescreening.h"

#include <algorithm>
#include <string_view>
#include <unordered_set>
#include <variant>

#include "beneficiary/domain/internal/subject_text.h"
#include "beneficiary/domain/screening_rules.h"

namespace beneficiary {
namespace {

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

void AddPendingForImage(const Beneficiary::State& s, const types::v1::BosImage& image, const daybook::Context& context,
                        std::vector<Beneficiary::Event>& events) {
  if (!context.RunsProcess(kScreeningProcess)) return;
  MarkKnownAliases(s, events);
  const auto result = std::ranges::find_if(events, [](const Beneficiary::Event& event) {
    return std::holds_alternative<events::v1::ScreeningResultRecorded>(event);
  });
  if (result == events.end()) return AddPending(s, context, events);
  const types::v1::Screening& after = std::get<events::v1::ScreeningResultRecorded>(*result).screening();
  if (IsManualBlock(after) || WaitsForProvider(after)) return;
  // BOS has cleared its own data, which may lack a change that was made here.
  if (!AnyNeedsScreening(events) && internal::SubjectText(image) == internal::SubjectText(s)) return;
  events.erase(result);
  events.emplace(events.begin(), MadePending(s, context));
}

}  // namespace beneficiary
