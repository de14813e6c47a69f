#include "daybook/cdc/internal/frontier.h"

#include <cstddef>
#include <utility>

#include "daybook/base/status.h"

namespace daybook::cdc::internal {
namespace {

constexpr std::size_t kGroupBytes = 2;

std::size_t GroupOf(std::string_view key) {
  return std::size_t{static_cast<unsigned char>(key[0])} << 8 | static_cast<unsigned char>(key[1]);
}

}  // namespace

bool Frontier::Covers(std::string_view key) const {
  if (GroupOf(key) >= groups_.size()) return false;
  const std::string& lowest = groups_[GroupOf(key)].lowest_covered;
  return !lowest.empty() && key >= lowest;
}

absl::Status Frontier::TryToCover(std::string_view key) {
  if (GroupOf(key) >= groups_.size()) groups_.resize(GroupOf(key) + 1);
  Group& group = groups_[GroupOf(key)];
  if (Covers(key) || std::exchange(group.was_tried, true)) return absl::OkStatus();
  const std::string_view start = key.substr(0, kGroupBytes);
  for (const std::string_view begin : {key, start}) {
    const std::string end = group.lowest_covered.empty() ? store::PrefixEnd(start) : group.lowest_covered;
    DAYBOOK_ASSIGN_OR_RETURN(const bool has_keys, reader_->Scan(table_, begin, end)->Next());
    if (has_keys) break;
    group.lowest_covered = begin;
  }
  return absl::OkStatus();
}

void Frontier::NextBatch() {
  for (Group& group : groups_) group.was_tried = false;
}

}  // namespace daybook::cdc::internal
