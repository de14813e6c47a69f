#include "daybook/process/internal/outbox/outbox_holds.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "daybook/base/internal/check.h"
#include "daybook/base/status.h"

namespace daybook::process::internal {

OutboxHolds::OutboxHolds(OutboxSetup& setup, PartitionId partition, const HeldEvents& stored)
    : setup_(setup), partition_(partition) {
  for (const auto& [key, event] : stored) {
    Hold& hold = aggregates_[key];
    hold.first = event.position;
    hold.is_behind = true;
  }
}

OutboxHolds::~OutboxHolds() {
  for (auto& [key, hold] : aggregates_) {
    if (hold.shown) --setup_.held_aggregates;
    setup_.held.Release(hold.shown);
  }
}

void OutboxHolds::Apply(const OutboxReader::HoldChange& change) {
  Hold& hold = aggregates_[change.key];
  hold.is_behind = !change.failure.ok();
  if (!hold.is_behind) {
    if (hold.shown) --setup_.held_aggregates;
    setup_.held.Release(hold.shown);
    if (hold.open_work == 0) aggregates_.erase(change.key);
    return;
  }
  hold.first = hold.open_work == 0 ? change.position : std::min(hold.first, change.position);
  if (!hold.shown) ++setup_.held_aggregates;
  setup_.hold(hold.shown, {partition_, change.position}, {change.key, "", "", "", ++hold.attempts, {}},
              Annotate(change.failure, absl::StrCat("this aggregate's outbox work waits at position ",
                                                    change.position.value(), " until the program is corrected")));
}

void OutboxHolds::Open(const OutboxWork& work) {
  Hold& hold = aggregates_[work.key];
  if (hold.first == Position() || work.position < hold.first) hold.first = work.position;
  ++hold.open_work;
}

void OutboxHolds::Close(const OutboxWork& work) {
  const auto hold = aggregates_.find(work.key);
  DAYBOOK_CHECK(hold != aggregates_.end() && hold->second.open_work > 0, "resumed work keeps its aggregate listed");
  if (--hold->second.open_work == 0 && !hold->second.is_behind) aggregates_.erase(hold);
}

bool OutboxHolds::IsBehind(const std::string& key) const {
  const auto hold = aggregates_.find(key);
  return hold != aggregates_.end() && hold->second.is_behind;
}

std::set<Position> OutboxHolds::Positions() const {
  std::set<Position> positions;
  for (const auto& [key, hold] : aggregates_) positions.insert(hold.first);
  return positions;
}

}  // namespace daybook::process::internal
