#include "daybook/runtime/internal/last_recorded_at.h"

#include <memory>

#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::runtime {

absl::StatusOr<Timestamp> LastRecordedAt(store::EventStore& log) {
  const Position end = log.DurableWatermark();
  if (end == Position()) return Timestamp();
  const std::unique_ptr<store::EventCursor> cursor = log.ReadAll(end);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, cursor->Next());
  if (!found) return Timestamp();
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(cursor->event().envelope));
  return metadata.recorded_at;
}

}  // namespace daybook::runtime
