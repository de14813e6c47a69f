#ifndef DAYBOOK_PROJECTION_INTERNAL_LOG_SOURCE_H_
#define DAYBOOK_PROJECTION_INTERNAL_LOG_SOURCE_H_

#include <memory>

#include "daybook/projection/internal/event_source.h"
#include "daybook/store/internal/movable_log.h"

namespace daybook::projection::internal {

// The source that a runner makes of a store. The store may read from another instance.
class LogSource final : public StoreEventSource {
 public:
  explicit LogSource(store::EventStore& log) : StoreEventSource(log), log_(log), movable_(store::MovableLog::Of(log)) {}

  // Errors as Open.
  absl::Status Check(const FeedStart& start) const;
  // The filter applies only to events that come from another instance.
  std::unique_ptr<EventFeed> Follow(Position after, store::FeedFilter filter) const;

  // Null if the log is always here.
  store::MovableLog* movable() const { return movable_; }

 private:
  store::EventStore& log_;
  store::MovableLog* const movable_;
};

}  // namespace daybook::projection::internal

#endif  // DAYBOOK_PROJECTION_INTERNAL_LOG_SOURCE_H_
