#include "daybook/cluster/internal/replica_range.h"

#include <algorithm>

namespace daybook::cluster {
namespace {

void Widen(PartitionRange& range, const PartitionRange& by) {
  range = {std::min(range.begin, by.begin), std::max(range.end, by.end)};
}

}  // namespace

PartitionRange AssignedTo(std::size_t place, std::size_t members, std::size_t partitions) {
  const std::size_t each = partitions / members;
  const std::size_t more = partitions % members;  // the first ones get one more
  const std::size_t begin = place * each + std::min(place, more);
  return {begin, begin + each + (place < more ? 1 : 0)};
}

PartitionRange ReplicaRangeFor(const PartitionRange& decided, std::size_t partitions, std::size_t copies) {
  PartitionRange kept = decided;
  if (decided.begin == decided.end) return decided;
  for (std::size_t members = 1; members <= partitions + copies; ++members) {
    for (std::size_t place = 0; place < members; ++place) {
      if (AssignedTo(place, members, partitions) != decided) continue;
      for (std::size_t gone = 1; gone < std::min(copies, members); ++gone) {
        for (std::size_t before = 0; before <= std::min(gone, place); ++before) {
          if (gone - before >= members - place) continue;  // there are not so many behind it
          Widen(kept, AssignedTo(place - before, members - gone, partitions));
        }
      }
    }
  }
  return kept;
}

}  // namespace daybook::cluster
