#include "daybook/bus/internal/record.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/hash.h"

namespace daybook::bus {

std::string TopicPartition::ToString() const { return absl::StrCat(topic, "/", partition.value()); }

BusPartition PartitionOf(std::string_view key, std::int32_t partitions) {
  return BusPartition(static_cast<std::int32_t>(Murmur2(key) & 0x7fffffffU) % partitions);
}

}  // namespace daybook::bus
