#ifndef DAYBOOK_BUS_INTERNAL_EVENT_SUBSTITUTE_H_
#define DAYBOOK_BUS_INTERNAL_EVENT_SUBSTITUTE_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "daybook/bus/internal/publisher_role.h"
#include "daybook/core/recorded.h"
#include "daybook/store/event_store.h"
#include "daybook/store/internal/history.h"

namespace daybook::bus::internal {

// Builds what is published instead of a stored event. A result is valid until the next call.
//
// Thread safety: one thread at a time.
class EventSubstitute {
 public:
  // Keeps only the event's id, its time and its place in the log.
  store::EventView Placeholder(store::EventView event, const EventMetadata& metadata);
  // Returns a placeholder if the event is private. Fails like PublisherRole::to_public.
  absl::StatusOr<store::EventView> PublicEvent(store::EventView event, EventMetadata metadata,
                                               const PublisherRole& role);

 private:
  std::string_view EnvelopeOf(const EventMetadata& metadata);

  std::string type_;
  std::string envelope_;
  std::string data_;
};

// The timelines that had started before `position`. A later fork does not change the event's record.
std::string TimelinesBefore(const store::internal::Timelines& all, Position position);

}  // namespace daybook::bus::internal

#endif  // DAYBOOK_BUS_INTERNAL_EVENT_SUBSTITUTE_H_
