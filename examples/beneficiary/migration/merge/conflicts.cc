#include "beneficiary/migration/merge/conflicts.h"

#include <algorithm>
#include <cstdint>

#include "beneficiary/migration/merge/changes_here.h"

namespace beneficiary::internal {

using types::v1::Side;

namespace {

// How far the clocks of BOS and this service may be apart.
constexpr std::uint64_t kClockUncertaintyUs = 1'000'000;

// Also of times that no clock would give.
std::uint64_t Distance(std::int64_t a, std::int64_t b) {
  return static_cast<std::uint64_t>(std::max(a, b)) - static_cast<std::uint64_t>(std::min(a, b));
}

}  // namespace

Side Conflicts::Owner() const {
  return sync_.source().owner() == "daybook" ? types::v1::SIDE_DAYBOOK : types::v1::SIDE_BOS;
}

// Returns the last change to the field, to a field in it, or to a part that contains it; 0 = unknown.
std::int64_t Conflicts::ChangedAtBos(std::string_view field) const {
  if (sync_.changes().empty()) return sync_.source().time_us();
  std::int64_t last = 0;
  for (const commands::v1::BosChange& change : sync_.changes()) {
    if (!IsIn(change.field(), field) && !IsIn(field, change.field())) continue;
    if (change.time_us() == 0) return 0;
    last = std::max(last, change.time_us());
  }
  return last;
}

Conflicts::Verdict Conflicts::ByTime(std::int64_t at_bos, std::int64_t at_here, Side owner) {
  if (at_bos == 0 || at_here == 0 || Distance(at_bos, at_here) <= kClockUncertaintyUs) {
    return {owner, types::v1::CONFLICT_RULE_OWNER};
  }
  return {at_bos > at_here ? types::v1::SIDE_BOS : types::v1::SIDE_DAYBOOK, types::v1::CONFLICT_RULE_LATER};
}

bool Conflicts::TakesTheirs(std::string_view field, std::string theirs, std::string here) {
  const Verdict verdict = ByTime(ChangedAtBos(field), ChangedAt(ours_, field), Owner());
  Keep(field, std::move(theirs), std::move(here), verdict);
  return verdict.winner == types::v1::SIDE_BOS;
}

bool Conflicts::TakesTheirsOfRemoval(std::string_view field, std::string theirs, std::string here) {
  const Verdict verdict = {Owner(), types::v1::CONFLICT_RULE_REMOVAL};
  Keep(field, std::move(theirs), std::move(here), verdict);
  return verdict.winner == types::v1::SIDE_BOS;
}

bool Conflicts::TakesTheirDefault(std::string_view theirs, std::string_view here) {
  const std::string field_here = AccountPointer(here, "default");
  const std::string field_at_bos = AccountPointer(theirs, "default");
  const Verdict verdict = ByTime(ChangedAtBos(field_at_bos), ChangedAt(ours_, field_here), Owner());
  const bool takes_theirs = verdict.winner == types::v1::SIDE_BOS;
  // The account that is the default no more.
  if (takes_theirs) {
    Keep(field_here, "false", "true", verdict);
  } else {
    Keep(field_at_bos, "true", "false", verdict);
  }
  resolved_.back().set_changed_at_bos_us(ChangedAtBos(field_at_bos));
  return takes_theirs;
}

void Conflicts::KeepBlock(Side blocker, std::string theirs, std::string here) {
  Keep("/screening/status", std::move(theirs), std::move(here), {blocker, types::v1::CONFLICT_RULE_BLOCK});
}

void Conflicts::Keep(std::string_view field, std::string theirs, std::string here, const Verdict& verdict) {
  events::v1::ConflictResolved& e = resolved_.emplace_back();
  e.set_field(std::string(field));
  e.set_value_at_bos(std::move(theirs));
  e.set_value_here(std::move(here));
  e.set_winner(verdict.winner);
  e.set_rule(verdict.rule);
  e.set_client_id(ours_.client_id());
  // A removed row leaves no time of its own.
  const bool is_removed_at_bos = verdict.rule == types::v1::CONFLICT_RULE_REMOVAL && e.value_at_bos().empty();
  e.set_changed_at_bos_us(is_removed_at_bos ? sync_.source().time_us() : ChangedAtBos(field));
  e.set_changed_here_at_us(ChangedAt(ours_, field));
}

}  // namespace beneficiary::internal
