#include "daybook/bus/internal/event_substitute.h"

#include "absl/strings/str_cat.h"
#include "daybook/base/status.h"
#include "daybook/bus/internal/event_record.h"
#include "daybook/codec/internal/envelope.h"

namespace daybook::bus::internal {

std::string_view EventSubstitute::EnvelopeOf(const EventMetadata& metadata) {
  envelope_.clear();
  codec::EncodeEnvelope(metadata, envelope_);
  return envelope_;
}

store::EventView EventSubstitute::Placeholder(store::EventView event, const EventMetadata& metadata) {
  EventMetadata kept;
  kept.event_id = metadata.event_id;
  kept.recorded_at = metadata.recorded_at;
  event.stream = "daybook/omitted";
  event.revision = Revision(event.position.value());
  event.type = kOmittedType;
  event.envelope = EnvelopeOf(kept);
  event.data = "";
  return event;
}

absl::StatusOr<store::EventView> EventSubstitute::PublicEvent(store::EventView event, EventMetadata metadata,
                                                              const PublisherRole& role) {
  if (const absl::Status mapped = role.to_public(event, type_, data_); !mapped.ok()) {
    return Annotate(mapped, absl::StrCat("the public event for position ", event.position.value()));
  }
  if (type_.empty()) return Placeholder(event, metadata);
  if (type_ != event.type) metadata.schema = 1;
  event.type = type_;
  event.envelope = EnvelopeOf(metadata);
  event.data = data_;
  return event;
}

std::string TimelinesBefore(const store::internal::Timelines& all, Position position) {
  store::internal::Timelines before;
  for (const store::internal::Timelines::Start& start : all.starts()) {
    if (start.after < position) before.Fork(start.timeline, start.after);
  }
  return before.ToString();
}

}  // namespace daybook::bus::internal
