#include "daybook/store/internal/split_streams.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "daybook/base/hash.h"
#include "daybook/base/status.h"

namespace daybook::store::internal {

bool StartsPlacedStream(const EventView& event) {
  return event.revision == Revision(1) && event.type != "daybook.v1.ProcessDeclared";
}

absl::Status ForEachEvent(EventCursor& cursor, absl::FunctionRef<bool(const EventView&)> each) {
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, cursor.Next());
    if (!more || !each(cursor.event())) return absl::OkStatus();
  }
}

absl::StatusOr<SplitStreams> FindSplitStreams(
    std::size_t partitions, absl::FunctionRef<std::unique_ptr<EventCursor>(std::size_t partition)> read) {
  const auto scan = [&](absl::FunctionRef<void(std::size_t, const EventView&)> each) -> absl::Status {
    for (std::size_t i = 0; i < partitions; ++i) {
      const std::unique_ptr<EventCursor> cursor = read(i);
      if (cursor == nullptr) continue;
      DAYBOOK_RETURN_IF_ERROR(ForEachEvent(*cursor, [&](const EventView& event) {
        each(i, event);
        return true;
      }));
    }
    return absl::OkStatus();
  };
  SplitStreams split;
  if (partitions < 2) return split;
  std::vector<std::uint64_t> hashes;
  DAYBOOK_RETURN_IF_ERROR(scan([&](std::size_t /*partition*/, const EventView& event) {
    if (StartsPlacedStream(event)) hashes.push_back(Hash64(event.stream));
  }));
  std::ranges::sort(hashes);
  if (std::ranges::adjacent_find(hashes) == hashes.end()) return split;
  DAYBOOK_RETURN_IF_ERROR(scan([&](std::size_t partition, const EventView& event) {
    const auto [first, end] = std::equal_range(hashes.begin(), hashes.end(), Hash64(event.stream));
    if (end - first > 1) ++split[std::string(event.stream)][partition];
  }));
  std::erase_if(split, [](const auto& one) { return one.second.size() == 1; });  // only the hashes were equal
  return split;
}

std::string DescribeSplit(const SplitStreams::value_type& split) {
  std::vector<std::string> branches;
  for (const auto& [partition, events] : split.second) {
    branches.push_back(absl::StrCat("partition ", partition, " has ", events, events == 1 ? " event" : " events"));
  }
  return absl::StrCat(split.first, " is split: ", absl::StrJoin(branches, ", "));
}

}  // namespace daybook::store::internal
