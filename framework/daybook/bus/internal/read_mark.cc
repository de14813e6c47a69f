#include "daybook/bus/internal/read_mark.h"

#include <bit>
#include <cstdint>

#include "daybook/base/hash.h"
#include "daybook/cloudevents/internal/headers.h"

namespace daybook::bus::internal {

// A mirror may add headers, so only the event's id counts among them.
ReadMark MarkOf(const Record& record) {
  const std::uint64_t digest = Hash64(record.value.value_or("")) ^ std::rotl(Hash64(record.key.value_or("")), 1) ^
                               std::rotl(Hash64(cloudevents::FindHeader(record.headers, "ce_id").value_or("")), 2);
  return {.offset = record.offset, .timestamp = record.timestamp, .digest = static_cast<std::uint32_t>(digest)};
}

bool MatchesMark(const Record& record, const ReadMark& mark) {
  if (record.timestamp.millis() != mark.timestamp.millis()) return false;
  return mark.digest == 0 || mark.digest == MarkOf(record).digest;
}

}  // namespace daybook::bus::internal
