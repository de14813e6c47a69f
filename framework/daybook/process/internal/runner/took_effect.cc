#include "daybook/process/internal/runner/took_effect.h"

#include "absl/time/time.h"
#include "daybook/base/clock.h"
#include "daybook/base/status.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::process::internal {
namespace {

// Returns whether the outcomes of all commands that follow from this event are still kept. If so, the command's stream,
// which can be long, need not be read.
absl::StatusOr<bool> IsRemembered(const LogPlace& cause, const OwnProcesses& own, Timestamp now) {
  runtime::Partition& log = *own.logs()[own.logs().size() == 1 ? 0 : cause.partition.value()];
  const auto events = log.store().ReadAll(cause.position);
  DAYBOOK_ASSIGN_OR_RETURN(const bool found, events->Next());
  if (!found) return false;
  DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(events->event().envelope));
  const absl::Duration age = ToAbslTime(now) - ToAbslTime(metadata.recorded_at);
  return age < log.options().outcome_retention / 2;  // clocks may differ
}

}  // namespace

absl::StatusOr<bool> TookEffect(const bus::BusCommand& command, const LogPlace& cause, const OwnProcesses& own,
                                runtime::Partition& partition, Timestamp now) {
  if (!own.MayBeDone(cause)) return false;
  DAYBOOK_ASSIGN_OR_RETURN(const bool is_remembered, IsRemembered(cause, own, now));
  if (is_remembered) return false;
  if (const auto target = partition.PartitionOf(command.stream); target.ok())
    DAYBOOK_RETURN_IF_ERROR(own.missing().Check(*target));
  const Position first = own.logs().size() == 1 ? cause.position : Position();  // positions of two logs do not compare
  const auto events = partition.store().ReadStream(command.stream, Revision(), store::Direction::kBackwards);
  while (true) {
    DAYBOOK_ASSIGN_OR_RETURN(const bool more, events->Next());
    if (!more || events->event().position < first) return false;
    DAYBOOK_ASSIGN_OR_RETURN(const EventMetadata metadata, codec::DecodeEnvelope(events->event().envelope));
    if (metadata.command_id == command.id) return true;
  }
}

}  // namespace daybook::process::internal
